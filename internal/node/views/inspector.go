package views

import (
	"cmp"
	"context"
	"runtime"
	"slices"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/presence"
)

// Inspector implements ports.Inspector by asking the users' actors, and the
// store for names.
type Inspector struct {
	*Views
	Store store.Friendships
}

// Sample asks some users for their state.
func (i Inspector) Sample(ctx context.Context, n int) (out ports.Sample, err error) {
	ids, err := i.host.Sample(ctx, n)
	if err != nil {
		return out, err
	}
	states := make([]presence.State, len(ids))
	err = spread.Do(len(ids), Askers, func(k int) error {
		s, here, err := i.local(ctx, ids[k], protocol.Inspect{})
		if states[k] = s.State; !here {
			states[k] = presence.Offline // stopped meanwhile
		}
		return err
	})
	for _, s := range states {
		switch s {
		case presence.Live:
			out.Live++
		case presence.Idle:
			out.Idle++
		case presence.Stale:
			out.Stale++
		}
	}
	out.Of = out.Live + out.Idle + out.Stale
	return out, err
}

// Look describes one user. Without the store it still works, and leaves out the names
// of friends.
func (i Inspector) Look(ctx context.Context, public presence.PublicID) (ports.UserLook, error) {
	ids, err := i.names.Resolve(ctx, []presence.PublicID{public})
	if err != nil {
		return ports.UserLook{}, account.GatewayError(err)
	}
	if ids[0] == 0 {
		return ports.UserLook{}, ports.ErrNotFound
	}
	s, here, err := i.local(ctx, ids[0], protocol.Inspect{Closely: true})
	if err != nil {
		return ports.UserLook{}, err
	}
	var look ports.UserLook
	if !here {
		found, silent := i.others.remote(ctx, ids, true)
		look.Partial = silent
		if r, there := found[ids[0]]; there {
			s, here, look.Home = r.Snapshot, true, i.others.route(r.Home)
		}
	}
	look.Online = len(s.Friends)
	if here {
		look.Session, look.State, look.Heard, look.Radius = s.Session, s.State, s.Heard, s.Radius
	}
	for _, d := range s.Devices {
		look.Devices = append(look.Devices, ports.DeviceLook(d))
	}
	r, err := i.Store.Friends(ctx, ids[0])
	if err != nil {
		look.Unnamed = true
		return look, nil
	}
	look.Friends = friendLooks(s.Friends, r.Friends)
	look.Offline = max(0, len(r.Friends)-len(s.Friends))
	return look, nil
}

// friendLooks lists the online friends with their names, sorted by standing.
func friendLooks(online []user.FriendState, rows []model.Friendship) []ports.FriendLook {
	named := make(map[presence.UserID]presence.PublicID, len(rows))
	for _, row := range rows {
		named[row.Friend] = row.Public
	}
	online = slices.DeleteFunc(slices.Clone(online), func(f user.FriendState) bool { return named[f.User] == "" })
	slices.SortFunc(online, func(a, b user.FriendState) int {
		return cmp.Or(cmp.Compare(a.Standing, b.Standing), cmp.Compare(named[a.User], named[b.User]))
	})
	online = online[:min(len(online), ports.MostFriendLooks)]
	looks := make([]ports.FriendLook, len(online))
	for k, f := range online {
		looks[k] = ports.FriendLook{
			User: named[f.User], Standing: f.Standing.String(), Distance: f.Distance, Share: f.Mine, Heard: f.Heard,
		}
	}
	return looks
}

// Queues lists the queues of a node with their bounds, for the operator's page.
func Queues() []admin.Queue {
	h, w, api := host.Default(), store.DefaultWriterConfig(), httpapi.DefaultHTTPConfig()
	return []admin.Queue{
		{
			Name: "messages between users", Depth: []string{"kith_shard_queue"}, Bound: h.HighWater * runtime.GOMAXPROCS(0),
			Drops: []string{"kith_admit_timeouts_total"}, Full: "sockets are read more slowly; waits that time out are counted",
		},
		{
			Name: "fixes not on disk", Depth: []string{"kith_history_queued_rows"}, Bound: w.QueueRows,
			Drops: []string{"kith_history_dropped_rows_total"}, Full: "no ack is sent; clients resend the fixes",
		},
		{
			Name: "reads of friendships", Depth: []string{"kith_loads_queued"}, Bound: h.LoadQueue,
			Drops: []string{"kith_loads_refused_total"}, Full: "they are retried later",
		},
		{Name: "requests to user actors", Depth: []string{"kith_asks_pending"}, Bound: h.Asks, Full: "calls get 503"},
		{
			Name: "HTTP calls, public port", Depth: []string{"kith_http_busy", "port", "public"}, Bound: api.InFlight,
			Drops: []string{"kith_http_refused_full_total", "port", "public"}, Full: "further calls get 503",
		},
		{Name: "HTTP calls waiting for the disk", Depth: []string{"kith_waiters"}, Bound: api.InFlight, Full: "as above"},
		{Name: "batches without an ack", Depth: []string{"kith_waiting_acks"}, Full: "bounded by the fixes not on disk"},
		{
			Name: "sockets being written to", Depth: []string{"kith_flushing_connections"}, Drops: []string{"kith_slow_closes_total"},
			Full: "a client that reads nothing for 10 s is closed with 4101",
		},
	}
}
