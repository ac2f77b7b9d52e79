package user_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// placeCase is an input of placeWorld.play, with the events of the following day.
type placeCase struct {
	radius      float32 // of Home; 0 = 150 m
	other       [2]float32
	input, want string
}

// playCases runs each case. other is the distance north of Home and the radius of a second place.
func playCases(t *testing.T, cases map[string]placeCase) {
	for name, c := range cases {
		w := newPlaceWorld()
		if c.radius != 0 {
			w.list.Fences[0].Radius = c.radius
		}
		if c.other[1] != 0 {
			w.list.Fences = append(w.list.Fences, model.Fence{ID: "other", At: geo.Offset(placeCentre, float64(c.other[0]), 0), Radius: c.other[1], Rev: 1})
		}
		w.Start(protocol.User(1), &protocol.Attach{Conn: 1, Device: "page"}) // keeps the session
		w.play(c.input).RunFor(24 * time.Hour)
		assert.Equal(t, c.want, strings.Join(w.events, ", "), name)
	}
}

// every returns fixes 30 s apart, which take turns.
func every(from, to int, fixes ...string) (input string) {
	for i := 0; from+30*i <= to; i++ {
		input += fmt.Sprintf(" %d:%s", from+30*i, fixes[i%len(fixes)])
	}
	return input + " "
}

func TestPlaces_AnUndecidedFixNeitherStartsNorCancelsAWait(t *testing.T) {
	playCases(t, map[string]placeCase{
		"vague fixes during a stay":       {input: "0:900:20" + every(300, 960, "0:20", "5:20", "0:20", "5:20", "170:190"), want: "arrived 300 at 480"},
		"the same in a larger place":      {other: [2]float32{500, 3000}, input: "0:900:20" + every(300, 960, "0:20", "170:190"), want: "arrived 300 at 480"},
		"vague fixes during a departure":  {input: "0:0:20" + every(300, 600, "300:20:1.3", "130:190"), want: "left 300 at 420"},
		"vague fixes beside a place":      {input: "0:300:20" + every(300, 900, "130:190")},
		"one vague fix, then silence":     {input: "0:400:20 300:0:20 330:170:190", want: "arrived 300 at 480"},
		"a stay near the edge":            {input: "0:900:20" + every(300, 960, "120:65", "170:65"), want: "arrived 300 at 480"},
		"a stop just outside":             {input: "0:900:20 300:100:10 330:170:65 900"},
		"a good fix just outside cancels": {input: "0:900:20 300:100:10 330:170:10 360:100:10", want: "arrived 360 at 540"},
	})
}

func TestPlaces_ALoneFixThatCannotBeAStay(t *testing.T) {
	near, far := [2]float32{420, 150}, [2]float32{30_000, 150}
	playCases(t, map[string]placeCase{
		"420 m in 10 s":          {other: near, input: "0:0:20 600:5:20 610:420:20"},
		"with a speed of 0":      {other: near, input: "0:0:20 600:5:20 610:420:65:0"},
		"30 km in 20 s":          {other: far, input: "0:0:20 600:5:20 620:30000:20"},
		"outside every place":    {input: "0:0:20 600:5:20 610:420:20"},
		"from outside any place": {input: "0:2000:20 600:2000:20 610:0:20"},
		"at motorway speed":      {input: "0:900:10:30 30:0:10:30"},
		"twice at that speed":    {input: "0:900:10:30 27:90:10:30 33:-90:10:30"},
		"it dates no later stay": {input: "0:2000:20 600:2000:20 610:0:20 9000:5:20", want: "arrived 9000 at 9180"},

		"420 m in a minute":            {other: near, input: "0:0:20 600:5:20 660:420:20 1500:5:20"},
		"after a wrong cell position":  {input: "0:900:20 300:140:10:5 330:90000:900 360:0:20", want: "arrived 360 at 540"},
		"a second fix confirms it":     {other: near, input: "0:0:20 600:5:20 610:420:20 640:425:20", want: "left 610 at 730, arrived other 610 at 790"},
		"so does a later heartbeat":    {other: near, input: "0:0:20 600:5:20 610:420:20 640 940", want: "left 610 at 940, arrived other 610 at 940"},
		"a fast drive through a town":  {radius: 5000, input: "0:5500:10:20" + every(30, 240, "4900:10:20", "4300:10:20"), want: "arrived 30 at 210"},
		"a walk to the next place":     {other: near, input: "0:0:20 600:5:20 960:420:20", want: "left 960 at 1140, arrived other 960 at 1140"},
		"a departure at its own speed": {input: "0:0:20 600:5:20 610:420:20:42", want: "left 610 at 730"},
	})
}

func TestPlaces_ARoughFixCountsIfItsCircleIsOnOneSide(t *testing.T) {
	playCases(t, map[string]placeCase{
		"in a large place":       {radius: 3000, input: "0:9000:20" + every(900, 1200, "0:300", "50:300"), want: "arrived 900 at 1080"},
		"on its edge":            {radius: 3000, input: "0:9000:20" + every(900, 1200, "2950:300")},
		"far from a place":       {input: "0:0:20 300:1000:600 600:4000:600 900:8000:600 1200:12000:600", want: "left 600 at 900"},
		"a coarse one":           {input: "0:0:20" + every(900, 1200, "12000:2000", "12500:2000"), want: "left 900 at 1020"},
		"one between good fixes": {input: "0:0:20 900:4000:600 1800:5:20"},
		"around a place":         {input: "0:0:20" + every(300, 1200, "900:600")},
	})
}

func TestPlaces_TheAppsOwnRegions(t *testing.T) {
	playCases(t, map[string]placeCase{
		"it has left its region":       {input: "0:0:20 600:170:65/left", want: "left 600 at 720"},
		"the same fix is in another":   {input: "0:0:20 600:170:65/left 600:170:65/in"},
		"the next fix is in another":   {input: "0:0:20 600:170:65/left 601:175:65/in"},
		"it is far off, and in a town": {input: "0:0:20 600:400:20:5/left 600:400:20:5/in", want: "left 600 at 720"},
	})
}

func TestPlaces_ThePlaceNextDoor(t *testing.T) {
	const both = "left 600 at 720, arrived other 600 at 780"
	playCases(t, map[string]placeCase{
		"a stay there":          {other: [2]float32{300, 150}, input: "0:0:65" + every(600, 900, "270:65", "260:65"), want: both},
		"the circles overlap":   {other: [2]float32{200, 150}, input: "0:0:65" + every(600, 900, "200:65", "210:65"), want: both},
		"small places":          {radius: 50, other: [2]float32{110, 50}, input: "0:0:20" + every(600, 900, "110:65", "100:65"), want: both},
		"one fix strays there":  {radius: 50, other: [2]float32{110, 50}, input: "0:0:20 600:110:65" + every(630, 900, "0:65", "10:65")},
		"a stay in the overlap": {other: [2]float32{200, 150}, input: "0:0:20" + every(600, 900, "100:30") + every(930, 1500, "170:65"), want: "arrived other 600 at 780"},
	})
}

// The share with everyone becomes exact, at revision 5, while the wait is under way.
func TestPlaces_AnUndecidedFixRevealsNoEarlierCrossing(t *testing.T) {
	for _, input := range [][2]string{{"0:900:10 300:0:10 310:5:10", "330:170:190"}, {"0:0:10 300:400:10:5", "330:130:190"}} {
		w := newPlaceWorld().play(input[0])
		w.Send(protocol.User(1), &protocol.ShareChanged{Share: model.Share{Mode: presence.Exact}, Rev: 5})
		w.play(input[1]).told()
		require.Len(t, w.crossed, 1, input)
		require.EqualValues(t, 1, w.crossed[0].Shares, input)
	}
}
