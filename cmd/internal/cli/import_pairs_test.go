package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// readPairs returns the pairs as "a/b c/d", and the notes.
func readPairs(f pairFormat, text string) (string, string, error) {
	var notes strings.Builder
	var all []string
	for p, err := range f.pairs(strings.NewReader(text), notesTo(&notes)) {
		if err != nil {
			return "", "", err
		}
		all = append(all, string(p.A+"/"+p.B))
	}
	return strings.Join(all, " "), notes.String(), nil
}

func TestPairsOfOrdinaryFiles(t *testing.T) {
	const rows = "mina,joon\nmina,sora\n"
	for _, text := range []string{
		rows, "user_id,friend_id\n" + rows, "source,target\n" + rows, "User A,User B\n" + rows, "user1,user2\n" + rows, "node_1,node_2\n" + rows,
		"# a comment\n" + rows, "My friends\n" + rows, "Export\n\n" + rows, "Friends, May 2026\nfrom,to\n" + rows, "Friends, May 2026\n\n" + rows,
		"Exported by,admin\nRows,2\n\na,b\n" + rows, "Exported,2026-01-31\n\nuser,friend\n" + rows,
		"\ufeffa;b\nmina;joon\n;\nmina;sora\n", "mina\tjoon\t\rmina\tsora\t\r", "sep=;\nmina;joon\nmina;sora",
		"user|friend\nmina|joon\nmina|sora\n", "from to\nmina joon\nmina sora\n", "from,to\nmina,joon\n\ufefffrom,to\nmina,sora\n",
		"id,user_id,user_name,friend_id,since\n1,mina,Mina K,joon,2020\n2,mina,Mina K,sora,\n", ",a,b\n0,mina,joon\n1,mina,sora\n",
	} {
		got, _, err := readPairs(pairFormat{}, text)
		require.NoError(t, err, text)
		require.Equal(t, "mina/joon mina/sora", got, text)
	}
}

func TestPairsThatResembleHeaders(t *testing.T) {
	for _, text := range []string{"user1,user2\nuser3,user4", "user1,user2", "x,y\nx,y\nx,y", "x,y\na,b", "id3,id4\nid1,id2", "a,c\nb,d", "auth0|1,auth0|2", "1,2\n3,4\n5,6", "owner,ann\nowner,bob"} {
		got, notes, err := readPairs(pairFormat{}, text)
		require.NoError(t, err, text)
		require.Equal(t, strings.NewReplacer(",", "/", "\n", " ").Replace(text), got)
		require.Empty(t, notes)
	}
}

func TestPairsOfAmbiguousFilesNeedAFlag(t *testing.T) {
	for _, tt := range []struct {
		text, fault string
		flags       pairFormat
		want        string
	}{
		{"wer,wen\n1,2\n2,3", "pass --header or --no-header", pairFormat{Header: true}, "1/2 2/3"},
		{"source,target\ntarget,x", "pass --header or --no-header", pairFormat{NoHeader: true}, "source/target target/x"},
		{"사용자,친구\nx,y", "pass --header", pairFormat{Header: true}, "x/y"},
		{"Rows,1\nfrom,to\nx,y", "pass --skip 1", pairFormat{tableFlags: tableFlags{Skip: 1}}, "x/y"},
		{"Source,users\nfrom,to\nx,y", "pass --skip 1", pairFormat{tableFlags: tableFlags{Skip: 1}}, "x/y"},
		{"1 2\n2 3", "--separator", pairFormat{tableFlags: tableFlags{Separator: "space"}}, "1/2 2/3"},
		{"1,x,y\n2,y,z", "--columns", pairFormat{Columns: []string{"2", "3"}}, "x/y y/z"},
		{"from,to,status\nx,y,accepted", "some rows are not friendships", pairFormat{Columns: []string{"from", "to"}}, "x/y"},
	} {
		_, _, err := readPairs(pairFormat{}, tt.text)
		require.ErrorContains(t, err, tt.fault)
		got, _, err := readPairs(tt.flags, tt.text)
		require.NoError(t, err, tt.text)
		require.Equal(t, tt.want, got)
	}
}

func TestPairsOfDamagedFiles(t *testing.T) {
	for text, want := range map[string]string{
		"x,y\n#N/A,y": "line 2, column 1: a user id", "ann\nx,y": "line 1 has 1 column", "a,b\nx,": "line 2, column 2: a user id is missing",
		"x,y\ny,josé": "line 2, column 2: a user id", "x,y\n,y,josé": "line 2, column 3: a user id",
		"since,user_id,friend_id\n2020,josé,y": "line 2, column 2: a user id",
		"\"x,y\ny,z\nz,x":                      "line 1 has an unclosed", "x;y\ny,z\nz,x": "line 1 has 1 column",
		"a,b\nx,y,z": "line 2 has 3 columns", "ann,bob\nTotal,1": "line 2 looks like a row of totals",
	} {
		_, _, err := readPairs(pairFormat{}, text)
		require.ErrorContains(t, err, want)
	}
	_, notes, err := readPairs(pairFormat{}, "x,y\n4.91555E+11,Y")
	require.NoError(t, err)
	require.Contains(t, notes, "line 2: the id 4.91555E+11 looks like a number that a spreadsheet rounded")
	require.Contains(t, notes, `"Y" and "y" differ only in case`)
}

func TestPairsInOtherEncodings(t *testing.T) {
	for _, text := range []string{"a,b\nann,bob\xa0", "a\x00,\x00b\x00\n\x00a\x00l\x00,\x00j\x00o\x00", "\x00a\x00l\x00,\x00j\x00o"} {
		_, _, err := readPairs(pairFormat{}, text)
		require.ErrorContains(t, err, "save it as UTF-8", "%q", text)
	}
	got, _, err := readPairs(pairFormat{}, "user_id,friend_id,city\nann,bob,K\xf6ln")
	require.NoError(t, err, "the column is not read")
	require.Equal(t, "ann/bob", got)
}

func FuzzPairs(f *testing.F) {
	f.Add("Title\n\nid;user_id;friend_id\n1;x;y\n", false)
	f.Add("x,y\na,b", true)
	f.Fuzz(func(t *testing.T, text string, header bool) {
		got, _, _ := readPairs(pairFormat{Header: header}, text)
		again, _, err := readPairs(pairFormat{NoHeader: true}, strings.NewReplacer("/", ",", " ", "\n").Replace("x/y "+got+" x/y"))
		require.NoError(t, err)
		require.Contains(t, again, got)
	})
}

func TestPairsBelowAHeaderOfLetters(t *testing.T) {
	for text, want := range map[string]string{"b,a\nmina,joon": "mina/joon", "B;A\n1;2\n2;3": "1/2 2/3", "b,a\na,c": "b/a a/c"} {
		got, _, err := readPairs(pairFormat{}, text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"b,a", "b,a\nx,y", "u,v\nmina,joon", "a,c\n1,2\n2,3"} {
		_, _, err := readPairs(pairFormat{}, text)
		require.ErrorContains(t, err, "pass --header or --no-header", text)
	}
}

func TestPairsWarnOfIDsThatWereSavedAsNumbers(t *testing.T) {
	for id, warns := range map[string]bool{
		"1.001E+03": true, "1001.0": true, "1001.00": true, "20.003": true, "1.020.003": true, "NaN": true, "inf": true, "NULL": true, "None": true,
		"1001": false, "12e45": false, "+491555": false, "10.0.0.1": false, "Nan": false, "v1.0": false,
	} {
		_, notes, err := readPairs(pairFormat{}, "a,b\n1,2\n"+id+",1002")
		require.NoError(t, err)
		require.Equal(t, warns, strings.Contains(notes, "line 3"), "%s: %s", id, notes)
	}
}
