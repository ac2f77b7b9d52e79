package cli

import (
	"fmt"
	"io"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// pairFormat is the flags that describe a file of friendships. The zero value detects everything.
type pairFormat struct {
	Header   bool     `xor:"header" help:"The first row is a header."`
	NoHeader bool     `xor:"header" help:"The first row is a pair."`
	Columns  []string `placeholder:"A,B" help:"The two columns with ids, by name or by number from 1."`
	tableFlags
}

// Column names, as table.Name gives them.
var (
	idColumn = regexp.MustCompile(`^(?:[abc]|(?:[ab]?(?:(?:user|friend|person|member|account|contact|buddy|owner|node|source|target|src|dst|destination|from|to|` +
		`left|right|first|second|other|one|two|follow(?:er|ee|ed|ing)|requester|addressee|sender|receiver|recipient|name|login|email|u{0,2}id|column|col|` +
		`benutzer|freund|utilisateur|usuario|amigo)s?[ab012]?)+))$`)
	stateColumn  = regexp.MustCompile(`status|state|accepted|confirmed|approved|pending|blocked|deleted|removed|active`)
	captionLabel = regexp.MustCompile(`^(?i:exported|generated|created|date|title|report)$|:$`)
)

func namesID(field string) bool {
	return !strings.Contains(field, "@") && idColumn.MatchString(table.Name(field)) || strings.HasSuffix(strings.ToLower(field), "_id")
}

// idColumns returns the columns of a header that may hold the two ids. Among more than
// two, user_id is preferred to user_name, and both to the row's own id.
func idColumns(header []string) []int {
	var all, notKey, ids []int
	for i, field := range header {
		if !namesID(field) {
			continue
		}
		all = append(all, i)
		if name := table.Name(field); name != "id" && name != "friendshipid" {
			notKey = append(notKey, i)
			if strings.HasSuffix(name, "id") {
				ids = append(ids, i)
			}
		}
	}
	switch {
	case len(notKey) == 2 && len(ids) != 1:
		return notKey
	case len(ids) == 2:
		return ids
	}
	return all
}

func (f *pairFormat) isHeader(fields []string) bool {
	columns, named := chosenColumns(f.Columns, fields)
	return !f.NoHeader && (named && len(columns) == 2 || len(idColumns(fields)) >= 2)
}

// pairs reads friendships, and stops after an error.
func (f *pairFormat) pairs(r io.Reader, notes *fileNotes) iter.Seq2[store.Pair, error] {
	return func(yield func(store.Pair, error) bool) {
		if err := f.read(r, notes, func(p store.Pair) bool { return yield(p, nil) }); err != nil {
			yield(store.Pair{}, err)
		}
	}
}

func (f *pairFormat) read(r io.Reader, notes *fileNotes, yield func(store.Pair) bool) error {
	in, err := f.open(r, table.Options{Comments: true, IsHeader: f.isHeader})
	if err != nil {
		return err
	}
	layout, err := f.layout(in, notes)
	if err != nil {
		return err
	}
	var last table.Row
	totals := 0
	for row, err := range in.Rows(layout.from) {
		if err != nil {
			return err
		}
		if slices.Equal(row.Fields, layout.header.Fields) && !couldBeUsers(row) {
			continue // files were concatenated
		}
		pair, err := layout.pair(in, row, notes)
		if err != nil {
			return err
		}
		if last = row; table.IsTotal(string(pair.A)) || table.IsTotal(string(pair.B)) {
			totals++
		}
		if !yield(pair) {
			return nil
		}
	}
	if _, err := table.Number(last.Field(1), false); err == nil && totals == 1 && table.IsTotal(last.Field(0)) {
		return fmt.Errorf("line %d looks like a row of totals; remove it, or swap its ids if it is a pair", last.Line)
	}
	return nil
}

// pairLayout says where the ids of a file are.
type pairLayout struct {
	from    int       // first line of data
	header  table.Row // zero = none
	columns []int     // nil = each row has exactly two values
}

func (l *pairLayout) pair(in *table.Reader, row table.Row, notes *fileNotes) (store.Pair, error) {
	if l.header.Line > 0 {
		if err := in.Fits(l.header, row); err != nil {
			return store.Pair{}, err
		}
	}
	columns := l.columns
	if columns == nil {
		columns = filledColumns(row)
	}
	if len(columns) != 2 {
		return store.Pair{}, notTwoColumns(row)
	}
	var users [2]presence.PublicID
	for i, column := range columns {
		user, err := userInFile(row.Field(column), row.Line, notes)
		if err != nil {
			return store.Pair{}, fmt.Errorf("line %d, column %d: %w", row.Line, column+1, err)
		}
		users[i] = user
	}
	return store.Pair{A: users[0], B: users[1]}, nil
}

// filledColumns returns the indexes of a row's values.
func filledColumns(row table.Row) []int {
	columns := make([]int, 0, 2)
	for i, field := range row.Fields {
		if field != "" {
			columns = append(columns, i)
		}
	}
	return columns
}

func notTwoColumns(row table.Row) error {
	if n := len(row.Values()); n > 1 {
		return fmt.Errorf("line %d has %d columns and needs two: a,b; choose them with --columns", row.Line, n)
	}
	return fmt.Errorf("line %d has 1 column and needs two: a,b; complete the row, or use --separator or --skip", row.Line)
}

func (f *pairFormat) layout(in *table.Reader, notes *fileNotes) (l pairLayout, err error) {
	if len(in.Sample) == 0 {
		return l, nil
	}
	start, err := firstRow(in)
	if err != nil {
		return l, err
	}
	first := in.Sample[start]
	if l.from = first.Line; start > 0 {
		notes.add("skipped the title above line %d", first.Line)
	}
	var named bool
	if l.columns, named = chosenColumns(f.Columns, first.Fields); f.Columns != nil && (len(l.columns) != 2 || l.columns[0] == l.columns[1]) {
		return l, usageError{fmt.Errorf("--columns must select two different columns of line %d, by name or by number", first.Line)}
	}
	header := f.Header || named
	if !header && !f.NoHeader {
		if header, err = guessHeader(first, in.Sample[start+1:], l.columns); err != nil {
			return l, err
		}
	}
	if !header {
		return l, nil
	}
	for _, row := range in.Sample[start+1:] {
		if !f.Header && !slices.Equal(row.Fields, first.Fields) && f.isHeader(row.Fields) && !slices.ContainsFunc(row.Values(), isTestID) {
			return l, fmt.Errorf("lines %d and %d both look like a header; pass --skip %d to start at the second, or --header if it is a pair", first.Line, row.Line, row.Line-1)
		}
	}
	l.header, l.from = first, first.Line+1
	notes.add("skipped the header in line %d", first.Line)
	if l.columns != nil {
		return l, nil
	}
	columns, wide := idColumns(first.Fields), len(first.Values()) > 2
	if len(columns) == 2 {
		l.columns = columns
	} else if wide {
		return l, notTwoColumns(first)
	}
	for _, name := range first.Fields {
		if wide && stateColumn.MatchString(table.Name(name)) {
			return l, fmt.Errorf("the column %.40q suggests that some rows are not friendships; remove those rows, then confirm with --columns %d,%d", name, columns[0]+1, columns[1]+1)
		}
	}
	return l, nil
}

// firstRow returns the index in the sample of the first row below any title.
func firstRow(in *table.Reader) (int, error) {
	rows := in.Sample
	setApart := func(i int) bool { return rows[i].Line > rows[i-1].Line+1 }
	if h := in.Header; h >= 0 {
		above := rows[:h]
		switch {
		case !slices.ContainsFunc(above, isPair), setApart(h) && slices.ContainsFunc(above, isCaption):
			return h, nil
		case !couldBeUsers(rows[h]):
			return 0, fmt.Errorf("line %d looks like a header, but there are pairs above it; pass --skip %d to ignore them, or --no-header to import every row", rows[h].Line, rows[h].Line-1)
		}
	}
	if len(rows) > 1 && setApart(1) && isPair(rows[1]) && strings.Contains(strings.Join(rows[0].Fields, ""), " ") {
		return 1, nil // a title that contains the separator
	}
	// Without a header, a lone id may be a damaged pair; it is a title only if set apart.
	i := slices.IndexFunc(rows, func(r table.Row) bool { return len(r.Values()) > 1 })
	loneID := func(r table.Row) bool { return isID(r.Values()[0]) && !namesID(r.Values()[0]) }
	if i <= 0 || slices.ContainsFunc(rows[:i], isUnsplitPair) || !setApart(i) && (i > 1 || loneID(rows[0])) {
		return 0, nil
	}
	return i, nil
}

func isID(field string) bool {
	_, err := presence.ParseExistingID(field)
	return err == nil
}

func isPair(row table.Row) bool {
	v := row.Values()
	return len(v) == 2 && isID(v[0]) && isID(v[1])
}

// isUnsplitPair reports whether a row's only value is a pair with a stray quote or
// another separator.
func isUnsplitPair(row table.Row) bool {
	value := row.Values()[0]
	ids := strings.FieldsFunc(value, func(c rune) bool { return strings.ContainsRune(",;\t \"", c) })
	return strings.ContainsAny(value, ",;\t") && isPair(table.Row{Fields: ids})
}

// isCaption reports whether a row describes the file, like "Exported,2026-01-31".
func isCaption(row table.Row) bool {
	return !isPair(row) || captionLabel.MatchString(row.Values()[0])
}

// couldBeUsers reports whether a row of column names is also usual as test data, like
// a,b or user1,user2.
func couldBeUsers(row table.Row) bool {
	return isPair(row) && slices.ContainsFunc(row.Values(), isTestID)
}

func isTestID(field string) bool {
	name := table.Name(field)
	return name == "" || !strings.HasSuffix(name[:len(name)-1], "userid") && strings.ContainsAny(name[len(name)-1:], "abc012")
}

func isLetter(id string) bool { return len(id) == 1 && unicode.IsLetter(rune(id[0])) }

// guessHeader decides whether the first row is a header, from its words and from the
// rows below. A header read as a pair would create two users, and the reverse would lose
// a friendship, so a doubtful case is an error.
func guessHeader(first table.Row, rest []table.Row, columns []int) (bool, error) {
	values := func(r table.Row) []string {
		if columns == nil {
			return r.Values()
		}
		return []string{r.Field(columns[0]), r.Field(columns[1])}
	}
	names := values(first)
	known := len(idColumns(names))
	if len(names) != 2 {
		return known >= 2, nil
	}
	stem := func(id string) string { return strings.TrimRight(id, "0123456789") }
	technical := func(id string) bool { return strings.ContainsAny(id, "0123456789@") }
	rest = slices.DeleteFunc(slices.Clone(rest), func(r table.Row) bool { return slices.Equal(r.Fields, first.Fields) })
	letters := false // some id below is one letter
	recurs, unlike := false, len(rest) > 1 && !slices.ContainsFunc(names, technical)
	for _, row := range rest {
		for _, id := range values(row) {
			recurs = recurs || slices.ContainsFunc(names, func(name string) bool { return id == name || stem(name) != name && stem(id) == stem(name) })
			unlike, letters = unlike && technical(id), letters || isLetter(id)
		}
	}
	swapped := strings.EqualFold(names[0], "b") && strings.EqualFold(names[1], "a")
	errDoubt := fmt.Errorf("line %d could be a header or a pair of users; pass --header or --no-header", first.Line)
	switch {
	case strings.EqualFold(names[0], "a") && strings.EqualFold(names[1], "b"), swapped && len(rest) > 0 && !letters:
		return true, nil
	case !recurs && (swapped || isLetter(names[0]) && isLetter(names[1]) && len(rest) > 0 && !letters):
		return false, errDoubt
	case recurs && (known < 2 || couldBeUsers(first)), couldBeUsers(first) && (len(rest) == 0 || len(names[0]) == 1):
		return false, nil
	case known == 2 && !recurs:
		return true, nil
	case !isID(names[0]) || !isID(names[1]):
		return false, fmt.Errorf("line %d: %w; pass --header if the line is a header, or --skip if it is a title", first.Line, presence.ErrPublicID)
	case known > 0 && !couldBeUsers(first), unlike:
		return false, errDoubt
	}
	return false, nil
}
