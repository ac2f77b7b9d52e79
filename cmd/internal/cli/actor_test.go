package cli

import (
	"bytes"
	"database/sql"
	"strconv"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
)

// runSQL runs a file of statements on the database of kith.yaml: sql FILE
func runSQL(ts *testscript.TestScript, _ bool, args []string) {
	db, err := sql.Open("sqlite", ts.MkAbs("data/kith.db"))
	ts.Check(err)
	defer db.Close()
	_, err = db.Exec(ts.ReadFile(args[0]))
	ts.Check(err)
}

func FuzzActorKeysStayText(f *testing.F) {
	for _, key := range []string{"order-17", "Zürich", "\x1b]0;title\a\x1b[2J", "a\nb\r\tc", "\u009b2J", "\u202egnp", "a (room)", `"a"`, "\x7f", "ÿ\u2028"} {
		f.Add(key)
	}
	f.Fuzz(func(t *testing.T, key string) {
		if key == "" || !utf8.ValidString(key) {
			return
		}
		actors := []httpapi.StoredActorBody{{Kind: "order", Key: key}}
		var out bytes.Buffer
		writeActorTable(&out, actors, true)
		writeActorLines(&out, actors)
		require.NoError(t, printActor(&out, &actors[0]))
		require.Equal(t, 2+1+6, strings.Count(out.String(), "\n"))
		for _, r := range out.String() {
			require.False(t, r != '\n' && unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control), "%U", r)
		}
		if shown := quotedKey(key); shown != key {
			unquoted, err := strconv.Unquote(shown)
			require.NoError(t, err)
			require.Equal(t, key, unquoted)
		}
	})
}
