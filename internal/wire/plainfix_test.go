package wire

import (
	"testing"

	"github.com/stretchr/testify/require"
)

var plainFixes = []string{
	`{"type":"fix","lat":47.1234567,"lng":-9.5,"seq":7,"ts":1800000000000,"acc":8.5,"speed":0,"heading":271.5,"battery":0.83}`,
	`{"lat":47.123456789012345678901,"lng":-0.0,"alt":0.00003,"seq":9007199254740991,"type":"fix"}`,
}

func TestPlainFix_TakesUsualFrames(t *testing.T) {
	for _, frame := range plainFixes {
		require.True(t, plainFix([]byte(frame), new(RawFix)), frame)
	}
}

// FuzzPlainFix compares the fast path with the scanner, which trailing space selects.
func FuzzPlainFix(f *testing.F) {
	for _, frame := range plainFixes {
		f.Add(frame)
	}
	for _, rest := range []string{
		`"lat":01}`, `"lat":1.}`, `"lat":.5}`, `"lat":-}`, `"lat":1e2}`, `"lat":1,"lat":2}`, `"type":"fix"}`, `"lat":1,}`,
		`"seq":-1}`, `"seq":1.5}`, `"seq":9007199254740993}`, `"mock":1}`, `"lat":1}}`, `"lat"`, `"lat":1,"id":"a"}`,
	} {
		f.Add(`{"type":"fix",` + rest)
	}
	f.Fuzz(func(t *testing.T, frame string) {
		var got, want Frame
		require.Equal(t, Decode([]byte(frame+" "), &want), Decode([]byte(frame), &got))
		require.Equal(t, []any{want.Type, want.ID, want.has, want.Fix}, []any{got.Type, got.ID, got.has, got.Fix})
	})
}
