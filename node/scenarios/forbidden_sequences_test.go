package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// These sequences are too rare for the default seeds of TestForbiddenPositions, whose oracle judges them.
func TestForbiddenSequences(t *testing.T) {
	t.Parallel()
	for name, sequence := range map[string]func(d *annsDay, phone *annsDevice, report func()){
		"a viewer of the area lifts a block": func(d *annsDay, phone *annsDevice, report func()) {
			d.share("bob", theCell, 0, 0)
			d.share("fay", theCell, 0, 0)
			d.do(func() { d.block("bob", "ann", true) }, report, func() { d.block("bob", "ann", false) }, report)
			d.do(func() { d.hangUp(phone) }, func() { d.pass(time.Minute) }, d.crash)
		},
		"a coarse fix follows the end of a block": func(d *annsDay, phone *annsDevice, report func()) {
			d.share("", theCell, 0, 0)
			d.do(func() { d.block("rex", "ann", true) }, report, func() { d.block("rex", "ann", false) })
			d.do(func() { d.pass(6 * time.Minute) }, func() { d.take(phone, true); d.upload(phone) }, func() { d.pass(5 * time.Minute) })
		},
		"a coarse fix follows a new link": func(d *annsDay, phone *annsDevice, report func()) {
			d.share("", theCell, 0, 0)
			d.do(report, func() { d.pass(time.Hour) }, d.replaceLink)
			d.do(func() { d.take(phone, true); d.upload(phone) }, func() { d.pass(5 * time.Minute) })
		},
		"a still during a second restriction": func(d *annsDay, phone *annsDevice, report func()) {
			share := func(friend string, mode precision) func() { return func() { d.share(friend, mode, 0, 0) } }
			d.do(report, share("bob", noPosition), report, share("", noPosition), share("bob", thePoint))
			d.do(func() { d.still(phone) }, share("", thePoint))
		},
		"a still after a restore is about a later fix": func(d *annsDay, phone *annsDevice, report func()) {
			d.do(func() { d.take(d.devices[1], false); d.upload(d.devices[1]) }, report, report)
			d.do(func() { d.share("", noPosition, 0, 0) }, report, d.restore, report, d.restore)
			d.do(func() { d.share("", thePoint, 0, 0) }, func() { d.still(phone) })
		},
		"an SOS after a restore finds a replaced fix in history": func(d *annsDay, phone *annsDevice, report func()) {
			d.do(func() { d.take(d.devices[1], false); d.upload(d.devices[1]) }, report, report)
			d.do(func() { d.share("", noPosition, 0, 0) }, report, d.restore, report, d.restore)
			d.do(func() { d.share("", thePoint, 0, 0) }, d.toggleSOS)
		},
		"a new session finds a withheld fix in history": func(d *annsDay, phone *annsDevice, report func()) {
			tablet := d.devices[1]
			d.do(func() { d.connect(tablet); d.take(tablet, false); d.upload(tablet) }, report, report)
			d.attempt(msg{"type": "share", "mode": "none"}, true, phone)
			d.do(func() { d.hangUp(phone); d.hangUp(tablet) }, func() { d.pass(11 * time.Minute) })
			d.do(func() { d.connect(tablet) }, func() { d.still(tablet) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				d := newAnnsDay(tw, 0)
				phone := d.devices[0]
				report := func() { d.take(phone, false); d.upload(phone) }
				d.connect(phone)
				sequence(d, phone, report)
				d.do(d.reconnectWatchers, d.poll, report)
				require.Positive(t, d.shown["far"])
			})
		})
	}
}
