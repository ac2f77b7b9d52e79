package presence

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParsePublicID(t *testing.T) {
	tests := []struct {
		name, in string
		ok       bool
	}{
		{"one letter", "a", true},
		{"every kind of character", "aZ09._~@|+:='-", true},
		{"of an identity provider", "auth0|5f7c8ec7c33c6c004bbafe82", true},
		{"a mail address with a plus", "anna+1@example.com", true},
		{"a name with an apostrophe", "o'neil", true},
		{"of a directory", "urn:oid:2.5=x", true},
		{"a mail address", "kim.lee@example.org", true},
		{"a digit", "7", true},
		{"128 characters", strings.Repeat("x", 128), true},
		{"almost a guest", "guests~a", true},
		{"almost a stranger", "ss~a", true},
		{"empty", "", false},
		{"129 characters", strings.Repeat("x", 129), false},
		{"a guest", "guest~a", false},
		{"a stranger", "s~a", false},
		{"only what a stranger begins with", "s~", false},
		{"space", "a b", false},
		{"leading space", " a", false},
		{"slash, which separates paths", "a/b", false},
		{"braces, which are a hash tag", "{a}", false},
		{"quotation mark", `a"b`, false},
		{"percent", "a%20b", false},
		{"ampersand", "a&b", false},
		{"less than", "a<b", false},
		{"newline", "a\n", false},
		{"zero byte", "a\x00", false},
		{"delete", "a\x7f", false},
		{"letters beyond ASCII", "김", false},
		{"broken UTF-8", "a\xff", false},
		{"star", "*", false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := ParsePublicID(tt.in)
			if !tt.ok {
				require.ErrorIs(t, err, ErrPublicID)
				require.Empty(t, got)
				return
			}
			require.NoError(t, err)
			require.Equal(t, PublicID(tt.in), got)
		})
	}
}

func FuzzParsePublicID(f *testing.F) {
	for _, seed := range []string{"", "a", "a:b", "김", strings.Repeat("x", 129), "kim.lee@example.org", "auth0|1", "guest~1", "s~1"} {
		f.Add(seed)
	}
	shape := regexp.MustCompile(`\A[A-Za-z0-9._~@|+:='-]{1,128}\z`)
	reserved := regexp.MustCompile(`\A(guest|s)~`)
	f.Fuzz(func(t *testing.T, s string) {
		id, err := ParsePublicID(s)
		if (shape.MatchString(s) && !reserved.MatchString(s)) != (err == nil) {
			t.Fatalf("%q: %v", s, err)
		}
		if err == nil && string(id) != s {
			t.Fatalf("%q became %q", s, id)
		}
	})
}
