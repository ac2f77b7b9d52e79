package cli

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/presence"
)

// tableFlags are the flags of commands that read a CSV file.
type tableFlags struct {
	Separator string `placeholder:"CHAR" help:"Field separator: , ; | tab or space. Detected by default."`
	Skip      uint16 `placeholder:"N" help:"Ignore the first N lines."`
}

func (f tableFlags) separator() (rune, error) {
	switch f.Separator {
	case "":
		return 0, nil
	case ",", ";", "|", "\t", " ":
		return rune(f.Separator[0]), nil
	case "tab", `\t`:
		return '\t', nil
	case "space":
		return ' ', nil
	}
	return 0, usageError{errors.New("--separator must be one of , ; | tab space")}
}

func (f tableFlags) open(r io.Reader, opt table.Options) (in *table.Reader, err error) {
	if opt.Separator, err = f.separator(); err != nil {
		return nil, err
	}
	opt.Skip = int(f.Skip)
	return table.Open(table.Decode(r), opt)
}

// chosenColumns returns the columns that --columns selects, and whether any was selected by name.
func chosenColumns(wanted, header []string) (columns []int, named bool) {
	for _, want := range wanted {
		if n, err := strconv.Atoi(want); err == nil && n > 0 {
			columns = append(columns, n-1)
		} else if i := slices.Index(header, want); i >= 0 { // "Seat #" and "Seat" have the same table.Name
			columns, named = append(columns, i), true
		} else if i := slices.IndexFunc(header, func(h string) bool { return table.Name(h) == table.Name(want) }); i >= 0 {
			columns, named = append(columns, i), true
		}
	}
	return columns, named
}

// fileNotes prints what was assumed about a file. Each kind of note appears once.
type fileNotes struct {
	out       io.Writer
	printed   map[string]bool
	spellings map[string]string // ids in lower case, to the first spelling of each
}

func notesTo(out io.Writer) *fileNotes {
	return &fileNotes{out, map[string]bool{}, map[string]string{}}
}

func (n *fileNotes) add(format string, args ...any) {
	if !n.printed[format] {
		n.printed[format] = true
		fmt.Fprintf(n.out, "kith: %s\n", fmt.Sprintf(format, args...))
	}
}

var formattedNumber = regexp.MustCompile(`^\d+(\.0+|(\.\d{3})+|\.\d+[Ee]\+\d+)$`)

// userInFile reads a user id, and warns if a spreadsheet seems to have damaged it.
func userInFile(field string, line int, notes *fileNotes) (presence.PublicID, error) {
	switch {
	case field == "":
		return "", errors.New("a user id is missing")
	case table.Garbled(field):
		return "", table.ErrEncoding
	case table.Rounded(field):
		notes.add("line %d: the id %s looks like a number that a spreadsheet rounded, which can merge different users; format the column as text and export it again", line, field)
	case field == "NULL", field == "None", field == "NaN", field == "inf":
		notes.add("line %d: %s is read as a user id; remove the row if it is a missing value", line, field)
	case strings.Contains(field, ".") && formattedNumber.MatchString(field):
		notes.add("line %d: an id ends in .0 or has an exponent or thousands separators, as if it had been stored as a number; 7.0 and 7 are different users", line)
	}
	user, err := presence.ParseExistingID(field)
	if err == nil {
		notes.compareSpelling(field, line)
	}
	return user, err
}

// maxSpellings bounds the ids that are remembered. Typing errors occur in small files.
const maxSpellings = 10_000

func (n *fileNotes) compareSpelling(id string, line int) {
	key := strings.ToLower(strings.Trim(id, ".'"))
	switch first, known := n.spellings[key]; {
	case known && first != id:
		n.add("line %d: %q and %q differ only in case or punctuation, but are different users", line, id, first)
	case !known && len(n.spellings) < maxSpellings:
		n.spellings[strings.Clone(key)] = strings.Clone(id)
	}
}
