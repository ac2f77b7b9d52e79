package scenarios

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLeadingDevice_SurvivesAChangeOfHomes(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"drain", "kill"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			r := newRoutingTown(t)
			dave := r.as("dave", 0).connect("phone").at(0)
			r.as("alice", 1).connect("tablet").at(100).first("ack")
			r.as("alice", 1).connect("phone").at(800).first("ack")
			dave.sees("alice", 800)
			if fault == "drain" {
				r.drain(1)
			} else {
				r.quiesce()
				require.NoError(t, r.slots[1].Leads.Flush(t.Context()))
				r.kill(1)
			}
			r.as("alice", 2).connect("tablet").at(110).first("ack")
			laptop := r.as("alice", 2).connect("laptop")
			laptop.sees("dave", 800)
		})
	}
}
