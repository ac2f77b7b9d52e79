package scenarios

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// An app owes no further fix after it has entered a region, and its fix is often just outside.
func TestOwnTracks_EnteringAPlacesRegionStartsTheArrival(t *testing.T) {
	const home, schoolRegion, gym = "kith-0", "kith-1", "kith-2"
	const arrived, edge = "arrived School", school - 150
	event := func(event, rid string, more msg) msg {
		m := msg{"_type": "transition", "t": "c", "event": event, "rid": rid}
		maps.Copy(m, more)
		return m
	}
	enter, location := event("enter", schoolRegion, nil), msg{"inregions": []string{"School"}}
	for name, c := range map[string]struct {
		messages []msg
		want     string
	}{
		"iOS":                    {[]msg{enter}, arrived},
		"Android":                {[]msg{event("enter", "", msg{"wtst": 1_000_000_001})}, arrived},
		"locations follow":       {[]msg{enter, location, location}, arrived},
		"a location precedes":    {[]msg{{}, enter}, arrived},
		"another place is left":  {[]msg{enter, event("leave", home, nil)}, arrived},
		"the neighbouring place": {[]msg{event("enter", gym, nil)}, "arrived Gym"},
		"a distant place":        {[]msg{event("enter", home, nil)}, ""},
		"the user's own region":  {[]msg{event("enter", "1", msg{"wtst": 1_700_000_000, "desc": "School"}), location}, ""},
		"an unknown region":      {[]msg{event("enter", "kith-3", nil), event("enter", "kith--1", nil)}, ""},
		"a precise fix outside":  {[]msg{event("enter", schoolRegion, msg{"acc": 5})}, ""},
		"a cell position":        {[]msg{event("enter", schoolRegion, msg{"acc": 900})}, ""},
		"leave":                  {[]msg{enter, event("leave", schoolRegion, nil)}, ""},
		"leave from just inside": {[]msg{enter, event("leave", schoolRegion, msg{"lat": latNorth(edge + 10)})}, ""},
		"leave with a rough fix": {[]msg{enter, event("leave", schoolRegion, msg{"acc": 900})}, ""},
	} {
		for _, apart := range []time.Duration{0, time.Second} { // the messages may carry the same fix
			t.Run(name+" "+apart.String(), func(t *testing.T) {
				onAFamily(t, func(t *testing.T, f *family) {
					f.place("Gym", edge-125, 100)
					f.phone.at(1800, msg{"vel": 5})
					require.Equal(t, "left Home", f.after(15*time.Minute))
					at := f.now.now()
					for _, members := range c.messages {
						m := msg{"acc": 65, "tst": at.Unix()}
						maps.Copy(m, members)
						f.phone.at(edge-15, m)
						at = at.Add(apart)
					}
					require.Empty(t, f.after(30*time.Second))
					require.Equal(t, c.want, f.after(time.Minute))
				})
			})
		}
	}
}
