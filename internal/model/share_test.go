package model

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/presence"
)

func TestTighter(t *testing.T) {
	modes := []presence.Mode{presence.Exact, presence.Area, presence.None} // from the most to the least revealing
	for i, a := range modes {
		for j, b := range modes {
			require.Equal(t, modes[max(i, j)], Tighter(a, b))
		}
	}
}

func TestNewShare(t *testing.T) {
	var (
		always    = Share{Mode: presence.Exact}
		area      = Share{Mode: presence.Area}
		hidden    = Share{Mode: presence.None}
		ghost     = Share{Mode: presence.None, Then: presence.Area}
		exactTill = Share{Mode: presence.Exact, Until: 500, Then: presence.None}
		ghostTill = Share{Mode: presence.None, Until: 500, Then: presence.Exact}
	)
	tests := []struct {
		name   string
		mode   presence.Mode
		until  presence.Millis
		before Share
		want   Share
	}{
		{"for good", presence.Area, 0, always, Share{Mode: presence.Area}},
		{"for good, forgetting an end", presence.Exact, 0, exactTill, always},
		{"none for good", presence.None, 0, always, hidden},
		{"none for good, remembering the area", presence.None, 0, area, ghost},
		{"none for good, remembering the area for a time", presence.None, 0, Share{presence.Area, 500, presence.None}, ghost},
		{"none for good, said twice", presence.None, 0, ghost, ghost},
		{"none for good inside a time of none", presence.None, 0, Share{presence.None, 500, presence.Area}, ghost},
		{"none for a time after none for good stays none", presence.None, 100, ghost, hiddenTill(100)},
		{"exact for a time", presence.Exact, 100, always, Share{presence.Exact, 100, presence.None}},
		{"exact for a time after none", presence.Exact, 100, hidden, Share{presence.Exact, 100, presence.None}},
		{"area for a time", presence.Area, 100, always, Share{presence.Area, 100, presence.None}},
		{"none for a time returns to exact", presence.None, 100, always, Share{presence.None, 100, presence.Exact}},
		{"none for a time returns to area", presence.None, 100, area, Share{presence.None, 100, presence.Area}},
		{"none for a time stays none", presence.None, 100, hidden, hiddenTill(100)},
		// Exact until 500 must not come back at 100 with no end.
		{"none inside a timed share ends it", presence.None, 100, exactTill, hiddenTill(100)},
		{"none past the end of a timed share", presence.None, 900, exactTill, hiddenTill(900)},
		{"ghost time made shorter", presence.None, 100, ghostTill, Share{presence.None, 100, presence.Exact}},
		{"ghost time made longer", presence.None, 900, ghostTill, Share{presence.None, 900, presence.Exact}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			require.Equal(t, tt.want, NewShare(tt.mode, tt.until, nil, tt.before))
		})
	}
}

func TestNewShare_then_is_what_the_user_says(t *testing.T) {
	area := presence.Area
	require.Equal(t, Share{presence.Exact, 100, presence.Area}, NewShare(presence.Exact, 100, &area, Share{Mode: presence.None}))
	require.Equal(t, Share{presence.None, 100, presence.Area}, NewShare(presence.None, 100, &area, Share{}))
	require.Equal(t, Share{Mode: presence.Exact}, NewShare(presence.Exact, 0, &area, Share{}), "nothing comes after no end")
	require.Equal(t, Share{Mode: presence.None, Then: presence.Area}, NewShare(presence.None, 0, &area, Share{}))
}

func hiddenTill(until presence.Millis) Share {
	return Share{Mode: presence.None, Until: until, Then: presence.None}
}

func TestShare_At(t *testing.T) {
	s := Share{Mode: presence.Area, Until: 100, Then: presence.None}
	require.Equal(t, presence.Area, s.At(0))
	require.Equal(t, presence.Area, s.At(99))
	require.Equal(t, presence.None, s.At(100), "the end belongs to what comes after")
	require.Equal(t, presence.None, s.At(1<<60))

	for _, now := range []presence.Millis{-1, 0, 1, 1 << 60} {
		require.Equal(t, presence.Exact, Share{}.At(now), "the zero Share is exact without end")
		require.Equal(t, presence.None, Share{Mode: presence.None, Then: presence.Exact}.At(now), "without an end, Then never comes")
	}
}

// Whatever a user asks for, one request after the other: once an end has come,
// nobody sees more than was allowed for good.
func TestNewShare_never_shows_more_than_was_meant(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var (
			share Share
			now   presence.Millis
			// lasting is the twin: the mode last asked for without an end, or None
			// once a timed share of exact or area has taken its place.
			lasting presence.Mode
		)
		for range rapid.IntRange(1, 8).Draw(t, "requests") {
			now += presence.Millis(rapid.IntRange(0, 1000).Draw(t, "pause"))
			mode := presence.Mode(rapid.IntRange(0, 2).Draw(t, "mode"))
			var until presence.Millis
			if rapid.Bool().Draw(t, "timed") {
				until = now + presence.Millis(rapid.IntRange(1, 2000).Draw(t, "for"))
			}
			share = NewShare(mode, until, nil, share)
			switch {
			case until == 0:
				lasting = mode
			case mode != presence.None:
				lasting = presence.None
			}
			if got := share.At(now); got != mode {
				t.Fatalf("asked for %v, got %v", mode, got)
			}
			if until != 0 && share.At(until-1) != mode {
				t.Fatal("it ends too early")
			}
			if got := share.At(now + 1<<40); got != lasting {
				t.Fatalf("in the long run %v, meant was %v", got, lasting)
			}
		}
	})
}
