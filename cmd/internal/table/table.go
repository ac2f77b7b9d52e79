// Package table reads CSV files as people and spreadsheets save them, in bounded memory.
// It detects the line ends and the separator, trims fields and skips blank
// rows. Errors name the line and never repeat a field, which may be a position.
package table

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// MaxRow is the size limit of a row in bytes, including quoted line breaks.
const MaxRow = 1 << 20

const (
	sampleLines = 1000
	headerLines = 100 // lines in which a header is looked for
)

// Options describes a file. The zero value detects the separator and finds no header.
type Options struct {
	Separator rune // 0 = detect
	Skip      int  // lines to ignore at the top
	Comments  bool // ignore lines that begin with #
	IsHeader  func(fields []string) bool
	// CommentedHeader accepts a comment as the header, if no other line is one.
	CommentedHeader bool
}

// Row has at least one field that is not empty.
type Row struct {
	Line   int // where the row begins, from 1
	Fields []string
}

// Field returns field i, or "" if there is none.
func (r Row) Field(i int) string {
	if i < 0 || i >= len(r.Fields) {
		return ""
	}
	return r.Fields[i]
}

// Values returns the fields that are not empty.
func (r Row) Values() []string {
	return slices.DeleteFunc(slices.Clone(r.Fields), func(f string) bool { return f == "" })
}

// Shorter reports whether r ends before the last column that header names.
func (r Row) Shorter(header Row) bool { return len(r.Fields) < header.Width() }

// Width is the number of fields without the empty ones at the end.
func (r Row) Width() int {
	n := len(r.Fields)
	for n > 0 && r.Fields[n-1] == "" {
		n--
	}
	return n
}

// Reader reads one table.
type Reader struct {
	// Sample is the first rows, from which the caller decides where the data begins. Each
	// line is parsed on its own, so that a quote in a title does no harm.
	Sample []Row
	// Header is the index in Sample of the first row that Options.IsHeader accepts, or -1.
	Header int
	// Comments counts the comments that Rows has skipped.
	Comments int
	// Unquoted says that the file's writer may not quote values. Rows then splits a line with a
	// misplaced quote at each separator.
	Unquoted bool

	opt   Options
	lines *lines
	head  []string // the lines of Sample, starting at line opt.Skip+1
}

var (
	separatorHint    = regexp.MustCompile(`^"?(?i:sep)=([,;\t| ])"?[,;\s]*$`) // for Excel
	spreadsheetError = regexp.MustCompile(`^#(N/A|NV\b|[A-Z/0]+[!?])`)
)

// Open reads the beginning of a table, from the result of Decode.
func Open(text io.Reader, opt Options) (*Reader, error) {
	r := &Reader{opt: opt, lines: newLines(text)}
	var comments []Row // the last few at the top, each with the line as its only field
	for size := 0; len(r.head) < sampleLines && size < MaxRow; {
		line, err := r.lines.next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
		if m := separatorHint.FindStringSubmatch(line); m != nil && r.lines.number == 1 {
			r.opt.Separator, line = cmp.Or(opt.Separator, rune(m[1][0])), ""
		}
		if opt.CommentedHeader && r.lines.number > opt.Skip && len(r.head) < headerLines && r.isComment(line) && len(line) <= MaxRow/headerLines {
			comments = append(comments[max(0, len(comments)+1-headerLines):], Row{r.lines.number, []string{line}})
		}
		if r.lines.number <= opt.Skip || len(r.head) == 0 && r.ignored(line) {
			r.opt.Skip = r.lines.number
			continue
		}
		r.head, size = append(r.head, line), size+len(line)
	}
	r = r.withHeader(comments)
	if err := r.checkEncoding(); err != nil {
		return nil, err
	}
	return r, nil
}

// withHeader samples the table. If no other line is a header, it tries the comments.
func (r *Reader) withHeader(comments []Row) *Reader {
	plain := r.sampled()
	for _, comment := range comments {
		if plain.Header < 0 && r.opt.Skip-comment.Line < sampleLines {
			if other := r.uncommented(comment.Line, comment.Fields[0]).sampled(); other.Header >= 0 {
				return other
			}
		}
	}
	return plain
}

// checkEncoding refuses a garbled header, in which a column or its unit could go unrecognized.
// If no header was found, the first row may be one.
func (r *Reader) checkEncoding() error {
	if len(r.Sample) == 0 {
		return nil
	}
	if row := r.Sample[max(r.Header, 0)]; slices.ContainsFunc(row.Fields, Garbled) {
		return fmt.Errorf("line %d: %w", row.Line, ErrEncoding)
	}
	return nil
}

// sampled returns a copy of r with a separator, a Sample and a Header.
func (r *Reader) sampled() *Reader {
	r = new(*r)
	if r.opt.Separator == 0 {
		r.opt.Separator = r.detectSeparator()
	}
	r.Sample = r.split(r.opt.Separator, sampleLines)
	r.Header = r.findHeader(r.Sample)
	return r
}

// uncommented returns a copy of r in which a comment is an ordinary line.
func (r *Reader) uncommented(number int, comment string) *Reader {
	r = new(*r)
	skipped := max(0, r.opt.Skip-number+1)
	r.head, r.opt.Skip = slices.Concat(make([]string, skipped), r.head), r.opt.Skip-skipped
	r.head[number-r.opt.Skip-1] = strings.TrimLeft(comment, "# ")
	return r
}

// detectSeparator picks the separator that splits the most lines into equally many
// fields; among those that reveal a header, if any does. Bars and spaces occur inside
// values, so they count only with a header.
func (r *Reader) detectSeparator() rune {
	best, bestScore := ',', 0
	for _, separator := range "\t;,| " {
		rows := r.split(separator, headerLines)
		score, widths := 0, map[int]int{}
		for _, row := range rows {
			if n := len(row.Fields); row.Width() > 1 {
				widths[n]++
				score = max(score, widths[n])
			}
		}
		unusual := separator == '|' || separator == ' '
		if oneColumn := score == 0 && len(rows) > 0; oneColumn && !unusual && len(rows[0].Fields) > 1 {
			score = 1 // its rows end with the separator
		}
		switch header := r.findHeader(rows); {
		case header >= 0 && !unusual:
			score += headerLines
		case unusual && (header < 0 || 2*bestScore >= score):
			continue
		}
		if score > bestScore {
			best, bestScore = separator, score
		}
	}
	return best
}

func (r *Reader) findHeader(rows []Row) int {
	if r.opt.IsHeader == nil {
		return -1
	}
	return slices.IndexFunc(rows[:min(len(rows), headerLines)], func(row Row) bool { return r.opt.IsHeader(row.Fields) })
}

// split parses the head line by line, up to a number of rows.
func (r *Reader) split(separator rune, most int) (rows []Row) {
	for i, line := range r.head {
		if len(rows) == most {
			break
		}
		in := newCSV(strings.NewReader(strings.TrimRight(line, " ")), separator)
		in.LazyQuotes = true
		fields, _ := in.Read() // with lazy quotes only an empty line fails
		if row := newRow(r.opt.Skip+1+i, fields); row.Width() > 0 && !r.ignored(line) {
			rows = append(rows, row)
		}
	}
	return rows
}

// ignored reports whether a line outside quotes is blank or a comment.
func (r *Reader) ignored(line string) bool {
	return trim(line) == "" || r.isComment(line)
}

func (r *Reader) isComment(line string) bool {
	return r.opt.Comments && strings.HasPrefix(line, "#") && !spreadsheetError.MatchString(line)
}

func newCSV(r io.Reader, separator rune) *csv.Reader {
	in := csv.NewReader(r)
	in.Comma, in.FieldsPerRecord = separator, -1
	in.TrimLeadingSpace = separator != '\t' // it would swallow empty fields
	return in
}

func newRow(line int, fields []string) Row {
	for i, f := range fields {
		fields[i] = trim(f)
	}
	return Row{line, fields}
}

func trim(s string) string { return strings.TrimFunc(s, invisible) }

func invisible(c rune) bool {
	zeroWidth := c == '\u200b' || c == '\ufeff'
	padding := c == 0 || c == '\x1a' // of loggers' fields, and of the last block of a DOS file
	return unicode.IsSpace(c) || zeroWidth || padding
}

// ErrQuote completes a sentence that begins with the number of a line.
var ErrQuote = errors.New(`has an unclosed or misplaced quote; enclose the whole field in quotes and write "" for a quote inside it`)

// Rows iterates once over the rows from a line on. After ErrQuote it continues with the next
// line; any other error is the last.
func (r *Reader) Rows(from int) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		source := &feed{table: r, from: from, line: r.opt.Skip}
		in := newCSV(source, r.opt.Separator)
		for {
			source.size, source.taken = 0, source.taken[:0]
			fields, err := in.Read()
			switch {
			case err == io.EOF:
				return
			case errors.Is(err, csv.ErrQuote), errors.Is(err, csv.ErrBareQuote), errors.Is(err, errLongRow):
				if !yield(source.misquoted()) {
					return
				}
				source.rewind()
				in = newCSV(source, r.opt.Separator)
			case err != nil:
				yield(Row{}, err)
				return
			default:
				if row := newRow(source.start, fields); row.Width() > 0 && !yield(row, nil) {
					return
				}
			}
		}
	}
}

// Fits returns an error if row does not line up with header, as when a file was cut
// off or a value contains the separator. A trailing separator is allowed.
func (r *Reader) Fits(header, row Row) error {
	switch n := len(row.Fields); {
	case row.Shorter(header):
		return fmt.Errorf("line %d has %d columns, but the header has %d; complete or remove the row", row.Line, n, header.Width())
	case n != len(header.Fields) && row.Width() > header.Width(), n > len(header.Fields)+1 && r.opt.Separator == ',':
		return fmt.Errorf("line %d has %d columns, but the header has %d; put quotes around values that contain %q", row.Line, n, header.Width(), r.opt.Separator)
	}
	return nil
}

// feed gives encoding/csv one line per Read, so it knows where each row begins and can
// bound its size; encoding/csv would buffer a whole file after an unclosed quote.
type feed struct {
	table       *Reader
	from, line  int
	start, size int      // first line and bytes of the current row
	taken       []string // its lines
	rest        string
}

var errLongRow = errors.New("a quote is not closed within MaxRow")

// misquoted returns what becomes of the current row if its quotes are invalid.
func (f *feed) misquoted() (Row, error) {
	if !f.table.Unquoted {
		return Row{}, fmt.Errorf("line %d %w", f.start, ErrQuote)
	}
	return newRow(f.start, strings.Split(f.taken[0], string(f.table.opt.Separator))), nil
}

// rewind returns to the second line of the current row, which an unclosed quote has swallowed.
func (f *feed) rewind() {
	if len(f.taken) > 1 {
		f.table.head = slices.Concat(f.taken[1:], f.table.head)
	}
	f.line, f.rest = f.start, ""
}

func (f *feed) Read(p []byte) (int, error) {
	for f.rest == "" {
		line, err := f.table.nextLine()
		if err != nil {
			return 0, err
		}
		if f.line++; f.size == 0 {
			if f.line >= f.from && f.table.isComment(line) {
				f.table.Comments++
			}
			if f.line < f.from || f.table.ignored(line) {
				continue
			}
			f.start = f.line
		}
		f.taken = append(f.taken, line)
		if f.size += len(line) + 1; f.size > MaxRow {
			return 0, errLongRow
		}
		f.rest = strings.TrimRight(line, " ") + "\n"
	}
	n := copy(p, f.rest)
	f.rest = f.rest[n:]
	return n, nil
}

func (r *Reader) nextLine() (line string, err error) {
	if len(r.head) == 0 {
		return r.lines.next()
	}
	line, r.head = r.head[0], r.head[1:]
	return line, nil
}
