package user

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// recovery runs the Cores of two friends, 1 and 2, and delivers their messages one at a time.
type recovery struct {
	now     time.Time
	cores   [3]*State
	inboxes [3][]actors.Message
	lead    *model.Lead // of user 1
	views   []int       // the sizes of user 1's full views
	story   []string
}

func (r *recovery) step(id presence.UserID, m actors.Message) (reply any) {
	var out actors.Outbox
	r.story = append(r.story, fmt.Sprintf("%s %d %T", r.now.Format("04:05.0"), id, m))
	r.cores[id].Step(r.now, m, &out)
	for _, e := range out.Effects {
		switch other := 3 - id; e.Kind {
		case actors.Send:
			r.inboxes[other] = append(r.inboxes[other], e.Message)
		case protocol.LoadFriendsEffect:
			loaded := &protocol.FriendsLoaded{Self: presence.PublicID(fmt.Sprint("u", id)), AsOf: 1, Friends: []model.Friendship{{Friend: other, Public: "other", Rev: 1}}}
			if id == 1 {
				loaded.Lead = r.lead
			}
			r.inboxes[id] = append(r.inboxes[id], loaded)
		case protocol.LoadFriendEffect:
			r.inboxes[id] = append(r.inboxes[id], &protocol.FriendLoaded{Friends: true, Friendship: model.Friendship{Friend: other, Rev: 1}})
		case protocol.LocateEffect:
			r.inboxes[id] = append(r.inboxes[id], &protocol.Located{Online: []presence.UserID{other}})
		case protocol.PushEffect:
			if id == 1 && protocol.ArgsOf(&e).Change.Full {
				r.views = append(r.views, len(protocol.ArgsOf(&e).Change.Near))
			}
		case actors.Reply:
			reply = e.Value
		}
		if lead, ok := e.Value.(*model.Lead); ok && id == 1 {
			r.lead = lead
		}
	}
	return reply
}

func (r *recovery) deliver(id presence.UserID) bool {
	if len(r.inboxes[id]) == 0 {
		return false
	}
	m := r.inboxes[id][0]
	r.inboxes[id] = r.inboxes[id][1:]
	r.step(id, m)
	return true
}

func (r *recovery) deliverAll() {
	for r.deliver(1) || r.deliver(2) {
	}
}

// After a crash, clients keep their view until the next full one, which must therefore be complete.
func TestResume_NoOrderOfEventsGivesAnIncompleteView(t *testing.T) {
	cfg := Default()
	cfg.Cached, cfg.Routed, cfg.Published = true, true, true
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := &recovery{lead: new(model.Lead), now: time.UnixMilli(1_800_000_000_000), cores: [3]*State{1: New(&cfg, 1, 1), 2: New(&cfg, 2, 1)}}
		devices := []model.DeviceID{"phone", "tablet"}[:1+random.IntN(2)]
		fix := model.Fix{At: geo.Point{Lat: 1e7}, Accuracy: presence.Unset(), Speed: presence.Unset()}
		advance := func(d time.Duration) {
			r.now = r.now.Add(d)
			fix.Seq, fix.TS, fix.At = fix.Seq+1, presence.Millis(r.now.UnixMilli()), geo.Offset(fix.At, 15*d.Seconds(), 0)
			fix.Sent = fix.TS
		}
		report := func(id presence.UserID, d int) {
			conn := model.ConnID(d + 1)
			r.step(id, &protocol.Attach{Conn: conn, Device: devices[d]})
			r.step(id, &protocol.Report{Batch: &model.Batch{User: id, Conn: conn, Device: devices[d], Fixes: []model.Fix{fix}}})
		}
		var cached, stored model.Fix // either may lack the last fix
		for i := range 3 {
			advance(30 * time.Second)
			report(2, 0)
			for d := range devices {
				report(1, d)
			}
			r.deliverAll()
			if i < 2 || random.IntN(2) == 0 {
				cached = fix
			}
			if i < 2 || random.IntN(2) == 0 {
				stored = fix
			}
		}
		var record []model.LeadDevice // as it is stored, without positions
		text, err := json.Marshal(r.lead.Devices)
		require.NoError(t, errors.Join(err, json.Unmarshal(text, &record)))
		if r.lead.Devices = record; random.IntN(4) > 0 {
			record[0].Last = &stored
		}
		resume := func(c *protocol.Checkpoint) {
			session := r.cores[1].session + 1e6
			r.cores[1] = New(&cfg, 1, 1)
			r.inboxes[1] = slices.DeleteFunc(r.inboxes[1], func(m actors.Message) bool { // a friend's messages may follow
				_, told := m.(*protocol.Told)
				return !told || random.IntN(2) == 0
			})
			r.step(1, &protocol.Claimed{User: "u1", Session: session, Resume: c})
		}
		r.now, r.views, r.story = r.now.Add(8*time.Second), nil, nil
		resume(&protocol.Checkpoint{Fixes: []model.Fix{cached}, Heard: cached.TS, Until: fix.TS + 60_000, CutOff: true})
		for end := r.now.Add(25 * time.Second); r.now.Before(end) && len(r.story) < 30; {
			switch random.IntN(11) {
			case 0, 1:
				report(1, random.IntN(len(devices)))
			case 2, 3:
				advance(3 * time.Second)
				r.step(1, &actors.Tick{})
			case 4:
				if r.step(1, &protocol.Offer{Ask: 1, Device: "phone"}) == protocol.MoveNow || random.IntN(4) == 0 {
					resume(r.step(1, &protocol.HandOver{Ask: 1, Session: r.cores[1].session + 1e6}).(*protocol.Checkpoint))
				}
			case 5:
				r.step(1, &protocol.Attach{Conn: 1, Device: "phone"})
			case 6:
				r.step(1, &protocol.Rest{Conn: 1, Device: "phone"})
			case 7:
				report(2, 0)
			default:
				r.deliver(presence.UserID(1 + random.IntN(2)))
			}
		}
		report(1, 0)
		r.deliverAll()
		require.NotEmpty(t, r.views, "seed %d: %v", seed, r.story)
		require.NotContains(t, r.views, 0, "seed %d: %v", seed, r.story)
	}
}
