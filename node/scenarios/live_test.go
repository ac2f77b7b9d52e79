package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/live"
	"github.com/kith-nearby/kith/presence"
)

// TestLive_HistoryGetsABacklogWholeAfterTheActor knows of it: a client that is told that
// its fixes are durable may ask for its view at once.
func TestLive_HistoryGetsABacklogWholeAfterTheActor(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		node := tw.start().node
		id, _, err := node.Accounts.Login(t.Context(), "alice")
		require.NoError(t, err)

		now := time.Now()
		b := &model.Batch{User: id, Device: "phone", Received: presence.Micros(now.UnixMicro())}
		for i := range uint64(1000) {
			fix := model.Fix{Seq: i, TS: presence.Millis(now.UnixMilli()) - 999 + presence.Millis(i)}
			fix.At.Lat = 1
			b.Fixes = append(b.Fixes, fix)
		}
		var recorded []*model.Batch
		record := func(b *model.Batch) {
			recorded = append(recorded, b)
			got, err := node.Host.Ask(t.Context(), protocol.User(id), func(a actors.Ask) actors.Message {
				return &protocol.Inspect{Ask: a, Closely: true}
			})
			require.NoError(t, err)
			require.Equal(t, b.Fixes[999].TS, got.(user.Snapshot).Devices[0].Last)
		}
		live.Users{Host: node.Host, Record: record, Leave: node.Leave, Track: node.Trackers.Note, Holds: node.Holds}.Report(b)
		require.Len(t, recorded, 1)
		require.Same(t, b, recorded[0])
		require.Len(t, b.Fixes, 1000)
	})
}
