package position_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// oneEnd is a restriction that ends at that time.
type oneEnd presence.Millis

func (e oneEnd) LastEndBy(at presence.Millis) presence.Millis {
	if at < presence.Millis(e) {
		return 0
	}
	return presence.Millis(e)
}

// A crash reveals which record was saved last.
func TestWhenTheRecordIsSavedDoesNotDependOnAWithheldMove(t *testing.T) {
	savesAfter := func(withheldFrom float64) (saves []bool) {
		c := newCaller()
		c.fix(tablet, 0)
		c.lead(phone)
		c.drive(phone, withheldFrom, 0)
		c.pass(minute)
		c.Ends = oneEnd(c.Now)
		c.pass(minute)
		c.fix(phone, 0)
		for north := 400.0; north <= 1600; north += 400 {
			c.saved = false
			c.fix(phone, north, driving)
			saves = append(saves, c.saved)
		}
		return saves
	}
	require.Equal(t, savesAfter(0), savesAfter(school))
}
