package cli

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxInvitees     = 100_000
	maxInviteeBytes = 64 << 20
	maxNamedFaults  = 10 // rows that one error names
)

// invitee is a row of the table of kith invite --from.
type invitee struct {
	line int
	user presence.PublicID
	name string // "" = none
}

// readInvitees returns all people of a table, or an error that names the faulty rows.
func (f *inviteeFormat) readInvitees(r io.Reader, notes *fileNotes) ([]invitee, error) {
	text := &counter{Reader: io.LimitReader(table.Decompress(r), maxInviteeBytes+1)}
	people, err := f.readRows(text, notes)
	switch {
	case text.n > maxInviteeBytes:
		return nil, errors.New("the file is larger than the limit of 64 MiB; remove the other columns, or split it")
	case err != nil:
		return nil, err
	case len(people) == 0:
		return nil, errors.New("the file lists nobody; write one person per line, such as t1042,Kim")
	}
	if slices.ContainsFunc(people, func(p invitee) bool { return looksLikeEmail(string(p.user)) }) {
		notes.add("warning: the ids look like e-mail addresses, and a greeting reveals its sender's id; prefer ticket numbers")
	}
	return people, nil
}

func (f *inviteeFormat) readRows(r io.Reader, notes *fileNotes) (people []invitee, err error) {
	in, err := f.open(r, table.Options{Comments: true, IsHeader: f.isHeader})
	if err != nil {
		return nil, err
	}
	layout, err := f.layout(in, notes)
	if err != nil {
		return nil, err
	}
	var faults []string
	lineOf := map[presence.PublicID]int{}
	for row, err := range in.Rows(layout.from) {
		if err == nil && slices.Equal(row.Fields, layout.header.Fields) {
			continue // files were concatenated
		}
		var person invitee
		if err == nil {
			person, err = layout.invitee(in, row, notes)
		}
		// Two people with one id would be signed in to each other's account.
		if first, repeated := lineOf[person.user]; err == nil && repeated {
			err = fmt.Errorf("line %d has the same id as line %d; remove one row, or give each person an id", row.Line, first)
		}
		if err != nil {
			if faults = append(faults, err.Error()); len(faults) == maxNamedFaults {
				break
			}
			continue
		}
		if len(people) == maxInvitees {
			return nil, errors.New("the file lists more than the limit of 100,000 people; split it")
		}
		lineOf[person.user], people = row.Line, append(people, person)
	}
	if len(faults) > 0 {
		return nil, errors.New(strings.Join(faults, "\n"))
	}
	if in.Comments > 0 { // a ticket number may begin with #
		notes.add("skipped %s beginning with #", plural(in.Comments, "line"))
	}
	return people, nil
}

func (l *inviteeLayout) invitee(in *table.Reader, row table.Row, notes *fileNotes) (invitee, error) {
	if err := l.check(in, row); err != nil {
		return invitee{}, err
	}
	id := fromCellText(row.Field(l.id))
	if table.IsTotal(id) {
		return invitee{}, fmt.Errorf("line %d looks like a row of totals; remove it", row.Line)
	}
	if strings.Trim(id, "-") == "" { // a dash marks an empty cell, but is also a valid id
		id = ""
	}
	user, err := userInFile(id, row.Line, notes)
	if err == nil && user.Reserved() {
		err = presence.ErrPublicID
	}
	if err != nil {
		return invitee{}, fmt.Errorf("line %d, column %d: %w", row.Line, l.id+1, err)
	}
	if table.Garbled(row.Field(l.name)) {
		return invitee{}, fmt.Errorf("line %d, column %d: %w", row.Line, l.name+1, table.ErrEncoding)
	}
	name, err := model.ParseName(fromCellText(row.Field(l.name)))
	if err != nil {
		return invitee{}, fmt.Errorf("line %d, column %d: %w", row.Line, l.name+1, err)
	}
	// Friends see the name, so an address or a ticket number must not become one by mistake.
	if l.guessed && isID(name) && isGeneratedID(name) {
		return invitee{}, fmt.Errorf("line %d seems to have an id or an address where a name is expected; choose the columns with --columns ID,NAME", row.Line)
	}
	return invitee{row.Line, user, name}, nil
}

// check returns an error if the columns of a row may be shifted.
func (l *inviteeLayout) check(in *table.Reader, row table.Row) error {
	switch {
	case l.header.Line == 0 && l.guessed && len(row.Values()) > 2:
		return fmt.Errorf("line %d has %d columns; choose the id and the name with --columns, such as --columns 1,2", row.Line, len(row.Values()))
	case l.header.Line == 0:
		return nil
	case len(l.header.Values()) <= 2 && row.Shorter(l.header):
		return nil // the name is optional, and so is the separator before it
	}
	return in.Fits(l.header, row)
}

func looksLikeEmail(s string) bool {
	local, domain, found := strings.Cut(s, "@")
	return found && local != "" && strings.Contains(domain, ".")
}

// formulaStart matches where a spreadsheet may begin a formula. One that separates cells by
// semicolons also does so within a field, whether or not that is quoted.
var (
	formulaStart   = regexp.MustCompile(`(^|;)(['" ]*[-=+@])`)
	guardedFormula = regexp.MustCompile(`(^|;)'(['" ]*[-=+@])`)
)

// asCellText inserts the apostrophes that keep a spreadsheet from evaluating s.
func asCellText(s string) string { return formulaStart.ReplaceAllString(s, "$1'$2") }

// fromCellText undoes asCellText, so that the command's output names the same users when it is read again.
func fromCellText(s string) string { return guardedFormula.ReplaceAllString(s, "$1$2") }
