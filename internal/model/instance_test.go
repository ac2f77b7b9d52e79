package model

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

func TestParseInstance(t *testing.T) {
	tests := []struct {
		in   string
		want Instance
		ok   bool
	}{
		{"n1#17", Instance{"n1", 17}, true},
		{"a.b-c_d~e@f#1", Instance{"a.b-c_d~e@f", 1}, true},
		{"n#18446744073709551615", Instance{"n", 1<<64 - 1}, true},
		{"n#18446744073709551616", Instance{}, false},
		{"n#0", Instance{}, false},
		{"n#017", Instance{}, false},
		{"n#+17", Instance{}, false},
		{"n#-17", Instance{}, false},
		{"n#1_7", Instance{}, false},
		{"n#17 ", Instance{}, false},
		{"n#", Instance{}, false},
		{"#17", Instance{}, false},
		{"n", Instance{}, false},
		{"n17", Instance{}, false},
		{"", Instance{}, false},
		{"#", Instance{}, false},
		{"n#1#7", Instance{}, false},
	}
	for _, tt := range tests {
		got, err := ParseInstance(tt.in)
		if !tt.ok {
			require.ErrorIs(t, err, ErrInstance, tt.in)
			require.Zero(t, got, tt.in)
			continue
		}
		require.NoError(t, err, tt.in)
		require.Equal(t, tt.want, got)
		require.Equal(t, tt.in, got.String())
	}
}

func TestParseRoomID(t *testing.T) {
	for in, ok := range map[string]bool{
		"r1": true, "aZ09._~@-": true, strings.Repeat("x", 64): true,
		"": false, strings.Repeat("x", 65): false, "a/b": false, "a:b": false, "{a}": false, "a b": false, "a\n": false, "김": false, "*": false,
	} {
		room, err := presence.ParseRoomID(in)
		if ok {
			require.NoError(t, err, in)
			require.Equal(t, in, string(room))
		} else {
			require.ErrorIs(t, err, presence.ErrRoomID, in)
			require.Empty(t, room)
		}
	}
	_, err := presence.ParseRoomID("secret value")
	require.NotContains(t, err.Error(), "secret")
}

func TestParseGuestID(t *testing.T) {
	for in, ok := range map[string]bool{
		"auth0|1": true, "guest~a": true, "anna+1@example.com": true, strings.Repeat("x", 128): true,
		"": false, strings.Repeat("x", 129): false, "a b": false, "a/b": false,
	} {
		guest, err := ParseGuestID(in)
		if !ok {
			require.ErrorIs(t, err, ErrGuestID, in)
			continue
		}
		require.NoError(t, err, in)
		require.Equal(t, GuestID(in), guest)
	}
}

func FuzzParseInstance(f *testing.F) {
	for _, seed := range []string{"", "n1#17", "n#0", "n#017", "#1", "n#18446744073709551616", "a#b#1"} {
		f.Add(seed)
	}
	shape := regexp.MustCompile(`\A[^#]+#[1-9][0-9]{0,19}\z`)
	f.Fuzz(func(t *testing.T, s string) {
		x, err := ParseInstance(s)
		if err == nil && (x.String() != s || x.Name == "" || x.Epoch == 0) {
			t.Fatalf("%q became %+v", s, x)
		}
		if err == nil && !shape.MatchString(s) {
			t.Fatalf("%q was read", s)
		}
		if err != nil && x != (Instance{}) {
			t.Fatalf("%q became %+v (%v)", s, x, err)
		}
	})
}

func FuzzInstance_round_trip(f *testing.F) {
	f.Add("n1", uint64(17))
	f.Add("a#b", uint64(1))
	f.Add("", uint64(0))
	f.Fuzz(func(t *testing.T, name string, epoch uint64) {
		x := Instance{Name: name, Epoch: epoch}
		back, err := ParseInstance(x.String())
		sound := name != "" && !strings.Contains(name, "#") && epoch > 0
		if sound != (err == nil && back == x) {
			t.Fatalf("%+v became %+v (%v)", x, back, err)
		}
	})
}

func FuzzParseRoomID(f *testing.F) {
	for _, seed := range []string{"", "r1", "a:b", "a/b", "김", strings.Repeat("x", 65)} {
		f.Add(seed)
	}
	shape := regexp.MustCompile(`\A[A-Za-z0-9._~@-]{1,64}\z`)
	f.Fuzz(func(t *testing.T, s string) {
		id, err := presence.ParseRoomID(s)
		if shape.MatchString(s) != (err == nil) {
			t.Fatalf("%q: %v", s, err)
		}
		if err == nil && string(id) != s {
			t.Fatalf("%q became %q", s, id)
		}
	})
}
