package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// Bob hides from cy for a moment, which must change nothing for ann.
func TestPlaces_AHideFromOneFriendCausesNoFalseAlertForAnother(t *testing.T) {
	t.Parallel()
	type report struct {
		metres  float64
		members msg
	}
	const road = school - 400
	for name, c := range map[string]struct {
		hidden float64  // where he is during the hide
		after  []report // 20 s apart
		want   string
	}{
		"he drives past the school":       {road, []report{{school, msg{"vel": 45}}, {school + 400, msg{"vel": 45}}}, ""},
		"his app states no speed":         {road, []report{{school - 100, nil}, {school + 100, nil}, {school + 400, nil}}, ""},
		"he races past, and falls silent": {road, []report{{school, msg{"vel": 90}}}, ""},
		"he stays at the school":          {road, []report{{school, nil}}, "arrived School"},
		"one fix strays from home":        {0, []report{{600, nil}, {0, nil}}, ""},
		"a later fix strays from home":    {0, []report{{0, nil}, {600, nil}, {0, nil}}, ""},
		"he leaves home":                  {0, []report{{400, nil}, {600, nil}}, "left Home"},
	} {
		t.Run(name, func(t *testing.T) {
			onAFamily(t, func(t *testing.T, f *family) {
				f.befriend("bob", "cy")
				share := func(mode presence.Mode) {
					require.NoError(t, f.node.Accounts.Share(t.Context(), f.id("bob"), "cy", mode, 0, nil))
					f.wait(5 * time.Second)
				}
				f.phone.at(c.hidden, nil)
				f.after(2 * time.Minute)
				share(presence.None)
				f.phone.at(c.hidden, nil)
				f.wait(10 * time.Second)
				share(presence.Exact)
				for _, r := range c.after {
					f.phone.at(r.metres, r.members)
					f.wait(19 * time.Second)
				}
				require.Equal(t, c.want, f.after(2*time.Minute))
			})
		})
	}
}
