package kith

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// connectMuted connects to a server that answers no command by itself.
func (f *fake) connectMuted() {
	f.run(f.t.Context())
	f.mute.Store(true)
}

func TestL6_AWaitingSOSHoldsBackNoFix(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.connectMuted()
		f.setSOS(true)
		sos := f.one()
		fix(t, f.Client, Fix{})
		require.Equal(t, "fix", f.one()["type"], "before the answer")

		f.refuse(sos, true)
		fix(t, f.Client, Fix{})
		f.Still()
		require.Equal(t, []any{"fix", "still"}, column(f.take(), "type"), "during the pause")
		require.Equal(t, []any{sos["key"]}, column(f.takeAfter(time.Second), "key"))

		f.setSOS(false)
		f.refuse(f.one(), true)
		fix(t, f.Client, Fix{})
		require.Equal(t, "fix", f.one()["type"], "after an end that has failed")
	})
}

func TestL6_NoFixOvertakesAHideBesideAnSOS(t *testing.T) {
	for _, order := range [][]string{{"sos", "share"}, {"share", "sos"}} {
		inBubble(t, Options{}, func(t *testing.T, f *fake) {
			f.connectMuted()
			for _, kind := range order {
				if kind == "sos" {
					f.setSOS(true)
				} else {
					f.share(t.Context(), "carl", "none")
				}
			}
			fix(t, f.Client, Fix{})
			f.refuse(f.one(), true)
			time.Sleep(time.Second)
			f.confirm(f.one())
			sent := f.take()
			if order[0] == "share" {
				require.Equal(t, []any{"sos", "fix"}, column(sent, "type"))
				return
			}
			require.Equal(t, []any{"share"}, column(sent, "type"))
			f.confirm(sent[0])
			require.Equal(t, "fix", f.one()["type"])
		})
	}
}

func TestL6_AFixFollowsAWiderShareUnlessTheSOSBeforeItFails(t *testing.T) {
	for fails, want := range map[bool][]any{false: {"share", "fix"}, true: {"fix"}} {
		inBubble(t, Options{}, func(t *testing.T, f *fake) {
			f.connectMuted()
			f.setSOS(true)
			f.share(t.Context(), "", "exact")
			fix(t, f.Client, Fix{})
			if sos := f.one(); fails {
				f.refuse(sos, true)
			} else {
				f.confirm(sos)
			}
			require.Equal(t, want, column(f.take(), "type"))
		})
	}
}

func TestFallback_EachAttemptOfAnSOSTakesTheNewestFix(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.refuseSockets(slices.Repeat([]http.HandlerFunc{answering(503, "")}, 4)...)
		_, _ = f.SetSOS(t.Context(), true)
		_, _ = f.Fix(Fix{Lat: 1})
		require.Equal(t, []any{1.0, nil}, column(f.takeAfter(2*time.Second), "lat"))
		_, _ = f.Fix(Fix{Lat: 2})
		require.Equal(t, []any{2.0, nil}, column(f.takeAfter(time.Second), "lat"))
		require.Len(t, f.Choices(), 1)
	})
}
