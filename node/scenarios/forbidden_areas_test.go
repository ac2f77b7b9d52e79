package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// do runs steps two seconds apart.
func (d *annsDay) do(steps ...func()) {
	for _, step := range steps {
		step()
		d.pass(2 * time.Second)
	}
}

// Rex may see the new fix, and bob the old cell. The room's actor may see neither.
func TestARoomActorGetsNoAreaFromTheTimeOfABlock(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		d := newAnnsDay(tw, 0)
		phone := d.devices[0]
		report := func() { d.take(phone, false); d.upload(phone) }
		d.connect(phone)
		d.share("bob", theCell, 0, 0)
		d.do(func() { d.block("rex", "ann", true) }, report, func() { d.block("rex", "ann", false) }, report)
		require.Zero(t, d.shown["room actors"])
		for range 3 {
			d.pass(5 * time.Minute)
			d.do(report)
		}
		require.Positive(t, d.shown["room actors"])
	})
}

// The user's actor has only a fix from a hide, because the later one has been withheld.
func TestAnSOSShowsTheAreaOfItsOwnFix(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		d := newAnnsDay(tw, 0)
		phone := d.devices[0]
		d.connect(phone)
		d.share("", noPosition, 0, 0)
		d.do(func() { d.take(phone, false); d.upload(phone) }, func() { d.share("", theCell, 0, 0) })
		d.attempt(msg{"type": "strangers", "on": false}, false, phone)
		d.pass(6 * time.Minute)
		d.do(d.toggleSOS)
		require.Positive(t, d.shown["SOS"])
	})
}
