package cli

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
)

// listInvitees returns the people of a table as "id/name id/name".
func listInvitees(format inviteeFormat, text string) (string, error) {
	people, err := format.readInvitees(strings.NewReader(text), notesTo(io.Discard))
	var all []string
	for _, person := range people {
		all = append(all, fmt.Sprint(person.user, "/", person.name))
	}
	return strings.Join(all, " "), err
}

func TestInvitees_AreReadAsPeopleSaveThem(t *testing.T) {
	for name, text := range map[string]string{
		"plain":                  "t1,Zoë\nt2,Lee\n",
		"header":                 "user,name\nt1,Zoë\nt2,Lee\n",
		"other order":            "Full name,Email,Ticket number\nZoë,z@example.org,t1\nLee,l@example.org,t2\n",
		"semicolons":             "ID;Vorname\r\nt1;Zoë\r\nt2;Lee\r\n",
		"unread Latin-1":         "G\xe4ste\nid,name,city\nt1,Zoë,K\xf6ln\nt2,Lee,\n",
		"concatenated marks":     "\ufeffname,id\nZoë,t1\n\ufeffname,id\nLee,t2\n",
		"tabs":                   "\ufeffticket\tname\nt1\tZoë\nt2\tLee",
		"UTF-16":                 "\xff\xfet\x001\x00,\x00Z\x00o\x00\xeb\x00\n\x00t\x002\x00,\x00L\x00e\x00e\x00",
		"title":                  "Attendees of the fair,\nExported,2027-01-04\nid,name\nt1,Zoë\nt2,Lee\n",
		"title without a header": "Attendees\n\nt1,Zoë\nt2,Lee\n",
		"empty rows":             "\n,\nuser,name\n\nt1,Zoë\n,\n t2 , Lee \n\n",
		"concatenated":           "user,name\nt1,Zoë\nuser,name\nt2,Lee\n",
		"own output":             "user,name,link\nt1,Zoë,https://kith.example.com/#signin=a\nt2,Lee,https://kith.example.com/#signin=b\n",
		"gzip":                   gzipped("t1,Zoë\nt2,Lee\n"),
	} {
		got, err := listInvitees(inviteeFormat{}, text)
		assert.NoError(t, err, name)
		assert.Equal(t, "t1/Zoë t2/Lee", got, name)
	}
}

func TestInvitees_ANumberIsTheID(t *testing.T) {
	for _, column := range []string{"Attendee #", "Attendee#", "Guest №", "Participant N°", "Member No.", "Ticket #", "User #", "ID #", "Registration Num"} {
		got, err := listInvitees(inviteeFormat{}, column+",Email\n1041,k@example.org\n1042,l@example.org")
		assert.NoError(t, err, column)
		assert.Equal(t, "1041/ 1042/", got, column)
	}
	got, err := listInvitees(inviteeFormat{}, "Attendee,Attendee #,Email\nKim,1041,k@example.org")
	assert.NoError(t, err)
	assert.Equal(t, "1041/Kim", got)

	got, err = listInvitees(inviteeFormat{}, "Attendee,Email,Phone number\nKim,k@example.org,5550100")
	assert.NoError(t, err)
	assert.Equal(t, "k@example.org/Kim", got, "a telephone number is no id")
}

func TestInvitees_NoCellOfTheOutputIsAFormula(t *testing.T) {
	for name, want := range map[string]string{
		"=1+1": "'=1+1", "A;=1+1;": "A;'=1+1;", "A; @B;-1": "A;' @B;'-1", "A;'+1": "A;''+1", "A;B": "A;B", "Jean-Luc": "Jean-Luc",
	} {
		var out strings.Builder
		require.NoError(t, writeLinks(&out, []invitee{{user: "t1", name: name}}, []httpapi.SignInLinkBody{{URL: "link"}}))
		assert.Equal(t, "user,name,link\nt1,"+want+",link\n", out.String())
		again, err := listInvitees(inviteeFormat{}, out.String())
		assert.NoError(t, err, name)
		assert.Equal(t, "t1/"+name, again)
	}
}

func TestInvitees_NamesAreOptional(t *testing.T) {
	for _, text := range []string{"t1\nt2", "ticket\nt1\nt2", "ticket;\nt1;\nt2;", "t1;\nt2;", "id,name\nt1\nt2,", "id,company\nt1,Acme\nt2,Acme"} {
		got, err := listInvitees(inviteeFormat{}, text)
		assert.NoError(t, err, text)
		assert.Equal(t, "t1/ t2/", got, text)
	}
}

func TestInvitees_FlagsSettleDoubts(t *testing.T) {
	for _, c := range []struct {
		text, doubt, want string
		format            inviteeFormat
	}{
		{"Kennung,Wer\nt1,Kim", "--header or --no-header", "t1/Kim", inviteeFormat{Header: true}},
		{"admin,Ada\nt1,Kim", "--header or --no-header", "admin/Ada t1/Kim", inviteeFormat{NoHeader: true}},
		{"Kim,k@example.org", "--columns", "k@example.org/Kim", inviteeFormat{Columns: []string{"2", "1"}}},
		{"Kim,t1", "--columns", "t1/Kim", inviteeFormat{Columns: []string{"2", "1"}}},
		{"t1,Kim,Acme", "--columns", "t1/Kim", inviteeFormat{Columns: []string{"1", "2"}}},
		{"seat,name\nt1,Kim", "--columns", "t1/Kim", inviteeFormat{Columns: []string{"Seat", "name"}}},
		{"ticket,badge\nt1,b1", "--columns", "b1/", inviteeFormat{Columns: []string{"badge"}}},
		{"Attendee,Email\n1041,k@example.org", "--columns", "1041/", inviteeFormat{Columns: []string{"Attendee"}}},
		{"Order #,Name,Email\n77,Kim,k@example.org", "--columns", "77/Kim", inviteeFormat{Columns: []string{"Order #", "Name"}}},
		{"Seat,Seat #,Email\nKim,7,k@example.org", "--columns", "7/Kim", inviteeFormat{Columns: []string{"Seat #", "Seat"}}},
		{"t0,Ada\nid,name\nt1,Kim", "--skip 1", "t1/Kim", inviteeFormat{tableFlags: tableFlags{Skip: 1}}},
	} {
		_, err := listInvitees(inviteeFormat{}, c.text)
		assert.ErrorContains(t, err, c.doubt, c.text)
		got, err := listInvitees(c.format, c.text)
		assert.NoError(t, err, c.text)
		assert.Equal(t, c.want, got, c.text)
	}
}

func TestInvitees_FaultyRowsAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"id,name\nt1,Kim\nt 2,Lee\n,Max":                "(?s)line 3, column 1: a user id has.*line 4, column 1: a user id is missing",
		"id,name\nt1,Kim\nt1,Lee":                       "line 3 has the same id as line 2",
		"id,name\nt1,Okafor, Lee":                       "line 2 has 3 columns",
		"id,name\nt1,\"Kim\nLee\"":                      "line 2, column 2: a name must be a single line",
		"id,name\nt1,Kim\nTotal,1":                      "line 3 looks like a row of totals",
		"id,name\n-,\nt1,Kim":                           "line 2, column 1: a user id is missing",
		"id,name\nguest~1,Kim":                          "line 2, column 1",
		"id,name\nt1,\"Kim":                             "line 2 has an unclosed",
		"id,name\nt1," + strings.Repeat("long ", 20):    "line 2, column 2",
		"id,name,mail\nt1,Kim,k@example.org\nt2,Le":     "line 3 has 2 columns",
		"id,name\n":                                     "lists nobody",
		"":                                              "lists nobody",
		"id\n" + strings.Repeat("no id\n", 1000) + "t1": "line 11, column 1: [^\n]*$",
	} {
		got, err := listInvitees(inviteeFormat{}, text)
		require.Error(t, err, text)
		assert.Regexp(t, want, err.Error())
		assert.Empty(t, got)
	}
}

func TestInvitees_OtherEncodingsAreRefused(t *testing.T) {
	for text, line := range map[string]string{
		"id,name\nt1,Lee\nt2,Zo\xeb":     "line 3",
		"\ufeffid,name\nt1,Zo\xeb":       "line 2",
		"id,name\nt1,Zo\ufffd":           "line 2",
		"id,name\nt1\xa0,Lee":            "line 2",
		"id,Pr\xe9nom\nt1,Lee":           "line 1",
		"t\x001\x00,\x00L\x00i\x00":      "line 1",
		"PK\x03\x04\x14\x00\x06\x00\x08": "line 1",
	} {
		got, err := listInvitees(inviteeFormat{}, text)
		require.Error(t, err, text)
		assert.Regexp(t, line+".*save it as UTF-8", err.Error())
		assert.Empty(t, got)
	}
}

// FuzzInvitees checks that the output has no formula, and names the same people when it is read again.
func FuzzInvitees(f *testing.F) {
	f.Add("Title\n\nid;name\n+4915;=1+1\n'-x;@Kim\n'a;''=b", "")
	f.Add("t1,Kim,x", "2")
	f.Add("id,name\nt1,A;=1+1;\nt2,\"B;\"\"=1\"\"\"", "")
	f.Fuzz(func(t *testing.T, text, column string) {
		format := inviteeFormat{}
		if column != "" {
			format.Columns = []string{column}
		}
		people, err := format.readInvitees(strings.NewReader(text), notesTo(io.Discard))
		if err != nil {
			return
		}
		var out strings.Builder
		require.NoError(t, writeLinks(&out, people, make([]httpapi.SignInLinkBody, len(people))))
		for _, person := range people {
			require.NotRegexp(t, `^[=+@\t\r-]`, asCellText(person.name))
		}
		require.NotRegexp(t, `(?m)(^|;)[ "]*[=+@-]`, out.String())

		again, err := (&inviteeFormat{tableFlags: tableFlags{Separator: ","}}).readInvitees(strings.NewReader(out.String()), notesTo(io.Discard))
		require.NoError(t, err)
		require.Len(t, again, len(people))
		for i := range people {
			require.Equal(t, people[i].user, again[i].user)
		}
	})
}
