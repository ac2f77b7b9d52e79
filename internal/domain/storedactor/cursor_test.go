package storedactor

import (
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func FuzzParseCursor(f *testing.F) {
	for _, c := range []*Cursor{nil, {Kind: "zone", Key: "\x1b[2J é"}, {Part: Rooms, ID: 7}, {Part: Rooms + 1}, {Key: "\x00"}} {
		f.Add(c.Encode())
	}
	f.Add("not a cursor")
	f.Fuzz(func(t *testing.T, text string) {
		c, ok := ParseCursor(text)
		if !ok {
			return
		}
		require.LessOrEqual(t, c.Part, Rooms)
		require.True(t, utf8.ValidString(c.Kind) && utf8.ValidString(c.Key))
		require.NotContains(t, c.Kind+c.Key, "\x00")
		again, ok := ParseCursor(c.Encode())
		require.True(t, ok)
		require.Equal(t, c, again)
	})
}
