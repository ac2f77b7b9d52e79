package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
)

// inviteeFormat is the flags that describe a table of people. The zero value detects everything.
type inviteeFormat struct {
	Header   bool     `xor:"header" help:"The first row of the table is a header."`
	NoHeader bool     `xor:"header" help:"The first row of the table is a person."`
	Columns  []string `placeholder:"ID[,NAME]" help:"The table's columns of ids and of names, by name or by number from 1."`
	tableFlags
}

func (f *inviteeFormat) given() bool {
	return f.Header || f.NoHeader || f.Columns != nil || f.tableFlags != tableFlags{}
}

// noColumn is the index of a column that a table lacks.
const noColumn = -1

// inviteeLayout says where the people of a file are.
type inviteeLayout struct {
	from     int       // first line of data
	header   table.Row // zero = none
	id, name int       // columns, from 0
	guessed  bool      // neither a flag nor a header says that the column has names
}

// Column names, as inviteeColumn gives them, best first. An address is the last choice for an id,
// because a greeting reveals its sender's id.
var (
	inviteeIDColumns = []*regexp.Regexp{
		regexp.MustCompile(`^(user|benutzer|utilisateur|usuario)(id|name|number|no|nr)?$|^(login|handle|uid)$`),
		regexp.MustCompile(`^(ticket|badge|attendee|participant|guest|member|registration|person|account)(id|number|num|no|nr|nummer|code)$|^(ticket|badge)$`),
		regexp.MustCompile(`^(uu)?id$|^id(number|no|nr)$`),
		addressColumn,
	}
	inviteeNameColumns = []*regexp.Regexp{
		regexp.MustCompile(`^(full|display|attendee|participant|guest|member)?name$|^(nom|nombre|naam)$`),
		regexp.MustCompile(`^(nickname|firstname|givenname|vorname|prénom|prenom)$`),
		personColumn,
	}
	addressColumn = regexp.MustCompile(`^e?mail(address|adresse)?$`)
	personColumn  = regexp.MustCompile(`^(attendee|participant|guest|member|person|teilnehmer)$`) // may have names or numbers
)

// These match a column's name as it is written.
var (
	numberSign  = regexp.MustCompile(`(?i)(#|№|n[°º])\W*$`)
	numberWord  = regexp.MustCompile(`(?i)(\b|_)(id|no|nr|num|number)\W*$`)
	phoneColumn = regexp.MustCompile(`(?i)phone|mobile|\b(tel|cell|fax|contact)`)
)

// inviteeColumn is table.Name, except that "Attendee #" equals "Attendee number" instead of "Attendee".
func inviteeColumn(field string) string {
	return table.Name(numberSign.ReplaceAllString(field, "number"))
}

// mayHoldIDs reports whether the name of a column announces numbers that may identify people.
func mayHoldIDs(field string) bool {
	numbers := numberSign.MatchString(field) || numberWord.MatchString(field)
	return numbers && !phoneColumn.MatchString(field)
}

// bestColumns returns the columns that match the first pattern that any column matches.
func bestColumns(header []string, patterns []*regexp.Regexp) (columns []int) {
	for _, pattern := range patterns {
		for i, field := range header {
			if !strings.Contains(field, "@") && pattern.MatchString(inviteeColumn(field)) {
				columns = append(columns, i)
			}
		}
		if len(columns) > 0 {
			break
		}
	}
	return columns
}

// isHeader accepts a row that names a column of ids or of names, or the columns of --columns.
func (f *inviteeFormat) isHeader(fields []string) bool {
	if f.NoHeader {
		return false
	}
	if columns, named := chosenColumns(f.Columns, fields); named {
		return len(columns) == len(f.Columns)
	}
	// The other names of columns, such as Guest, are also names of people.
	return len(bestColumns(fields, inviteeIDColumns)) > 0 || len(bestColumns(fields, inviteeNameColumns[:2])) > 0
}

func (f *inviteeFormat) layout(in *table.Reader, notes *fileNotes) (l inviteeLayout, err error) {
	if len(in.Sample) == 0 {
		return l, nil
	}
	start, err := firstInviteeRow(in)
	if err != nil {
		return l, err
	}
	first := in.Sample[start]
	if start > 0 {
		notes.add("skipped the title above line %d", first.Line)
	}
	l = inviteeLayout{from: first.Line, id: 0, name: 1, guessed: true}
	if f.Header || in.Header == start {
		l.header, l.from = first, first.Line+1
	}
	if err := f.selectColumns(&l, first); err != nil {
		return l, err
	}
	switch {
	case l.header.Line > 0 && l.name == noColumn:
		notes.add("took the ids from the column %.40q, and no names", first.Field(l.id))
	case l.header.Line > 0:
		notes.add("took the ids from the column %.40q, and the names from %.40q", first.Field(l.id), first.Field(l.name))
	case !f.NoHeader && unlikeTheRest(in.Sample[start:], l.id):
		return l, fmt.Errorf("line %d could be a header or a person; pass --header or --no-header, or --skip %[1]d if it is a title", first.Line)
	}
	return l, nil
}

// selectColumns sets the columns from --columns, or else from the header, if there is one.
func (f *inviteeFormat) selectColumns(l *inviteeLayout, first table.Row) error {
	if f.Columns != nil {
		columns, _ := chosenColumns(f.Columns, first.Fields)
		allFound := len(columns) == len(f.Columns) && slices.Max(columns) < max(2, len(first.Fields))
		if !allFound || len(columns) > 2 {
			return usageError{fmt.Errorf("--columns must select one or two columns of line %d, by name or by number: the ids, and then the names", first.Line)}
		}
		columns = append(columns, noColumn)
		l.id, l.name, l.guessed = columns[0], columns[1], false
		return nil
	}
	if l.header.Line == 0 {
		return nil
	}
	ids, names := bestColumns(first.Fields, inviteeIDColumns), bestColumns(first.Fields, inviteeNameColumns)
	unknownHeader := len(ids) == 0 && len(names) == 0
	switch {
	case unknownHeader && len(first.Values()) <= 2: // with --header; the columns are those of a file without one
		return nil
	case len(ids) != 1 || len(names) > 1:
		return fmt.Errorf("the header in line %d does not name one column of ids and at most one of names; choose them with --columns ID,NAME", first.Line)
	}
	names = append(names, noColumn)
	l.id, l.name = ids[0], names[0]
	l.guessed = personColumn.MatchString(inviteeColumn(first.Field(l.name)))
	byAddress := addressColumn.MatchString(inviteeColumn(first.Field(l.id)))
	if i := slices.IndexFunc(first.Fields, mayHoldIDs); byAddress && i >= 0 {
		return fmt.Errorf("the ids could be in the column %.40q or %.40q of line %d; choose them with --columns ID,NAME", first.Field(i), first.Field(l.id), first.Line)
	}
	return nil
}

// firstInviteeRow returns the index in the sample of the first row below any title.
func firstInviteeRow(in *table.Reader) (int, error) {
	rows := in.Sample
	if h := in.Header; h >= 0 {
		if slices.ContainsFunc(rows[:h], mayBePerson) {
			return 0, fmt.Errorf("line %d looks like a header, but there are people above it; pass --skip %d to ignore them, or --no-header", rows[h].Line, rows[h].Line-1)
		}
		return h, nil
	}
	// Without a header, a row with an invalid id is a title only if an empty row follows.
	for i := 1; i < len(rows) && !mayBePerson(rows[i-1]); i++ {
		if setApart := rows[i].Line > rows[i-1].Line+1; setApart {
			return i, nil
		}
	}
	return 0, nil
}

// mayBePerson reports whether a row at the top of a file may be data instead of a title.
func mayBePerson(row table.Row) bool {
	values := row.Values()
	if len(values) == 1 { // a title of one word is a valid id too
		return isID(values[0]) && isGeneratedID(values[0])
	}
	return isID(values[0]) && !captionLabel.MatchString(values[0])
}

// isGeneratedID reports whether an id has a digit or is an address, which the name of a column rarely does.
func isGeneratedID(id string) bool { return strings.ContainsAny(id, "0123456789@") }

// unlikeTheRest reports whether only the first row has a word where all others have generated ids.
// As a person, an unknown header would get an account; as a header, a person would get no link.
func unlikeTheRest(rows []table.Row, column int) bool {
	isWord := func(row table.Row) bool { return !isGeneratedID(row.Field(column)) }
	return len(rows) > 1 && isWord(rows[0]) && !slices.ContainsFunc(rows[1:], isWord)
}
