package nodetest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/kith-nearby/kith/actors"
)

func TestContract_ASaveKeepsItsBytes(t *testing.T) {
	onAll(t, nodeRig, func(_ *testing.T, r *rig) {
		buffer := []byte("saved")
		r.with("reuser", func(_ *probe, now time.Time, out *actors.Outbox) {
			for i, step := range []action{
				save("earlier"), // the next save waits for this commit
				func(_ *probe, _ time.Time, out *actors.Outbox) { out.Call(actors.Save{State: buffer}) },
				func(*probe, time.Time, *actors.Outbox) { copy(buffer, "xx") },
				stop,
			} {
				out.After(fmt.Sprint(i), now, r.do(step))
			}
		})
		r.with("reuser", func(p *probe, _ time.Time, out *actors.Outbox) {
			copy(p.began.State, "yy")
			out.Stop()
		})
		r.with("reuser", nothing)
		r.expect("reuser began", "reuser began saved", "reuser began saved")
	})
}
