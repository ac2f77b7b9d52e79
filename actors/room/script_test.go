package room

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/scripttest"
	"github.com/kith-nearby/kith/presence"
)

var rewrite = flag.Bool("rewrite", false, "update the scripts with the actual output")

// TestScripts runs testdata/*.txt. User N lives at node N-1, so user 1 is local. Timers
// fire by themselves as time passes. A position is written as one number.
func TestScripts(t *testing.T) {
	scripttest.Run(t, *rewrite, func(t *testing.T) func(string) string {
		s := &script{t: t, cfg: Default(), now: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)}
		s.cfg.Pace, s.cfg.Silence, s.cfg.Absence = 0, 15*time.Second, 10*time.Second
		s.room = &model.Room{Key: 1, ID: "r", Until: presence.Millis(s.now.Add(time.Hour).UnixMilli())}
		s.core = New(&s.cfg, 1)
		return s.execute
	})
}

type script struct {
	t         *testing.T
	cfg       Config
	room      *model.Room
	core      *State
	now, wake time.Time
	saving    *protocol.RoomWish // the latest SaveMessages
	reading   *protocol.RoomWish // the latest ReadRoster or ReadMembers
	output    strings.Builder
}

func (s *script) execute(line string) string {
	c := scripttest.ParseCommand(s.t, line)
	s.output.Reset()
	end := s.now.Add(c.After)
	for !s.wake.IsZero() && !s.wake.After(end) {
		s.now, s.wake = s.wake, time.Time{}
		s.step(&actors.Tick{})
	}
	s.now = end
	switch c.Verb {
	case "wait":
	case "keep":
		s.room.Keep = true
	case "cluster":
		s.cfg.Listed, s.cfg.Shared = true, true
	default:
		s.step(s.message(c))
		if s.core.expiresAt == presence.Millis(s.now.UnixMilli()) { // a state that is due at once
			s.wake = time.Time{}
			s.step(&actors.Tick{})
		}
	}
	return s.output.String()
}

func (s *script) message(c scripttest.Command) actors.Message {
	user, node, visit := presence.UserID(c.Number("user")), mesh.Node(c.Number("user")-1), max(1, c.Number("visit"))
	shown := protocol.Shown{Exact: position(c.Number("at")), Area: position(c.Number("area"))}
	switch c.Verb {
	case "enter":
		stay := model.Stay{Room: 1, ID: "r", User: user, Public: presence.PublicID(fmt.Sprint("u", user)), Role: presence.MemberRole, Visit: visit, Tenure: c.Number("tenure")}
		stay.Keep = s.room.Keep
		return &protocol.Enter{
			Stay: stay, Node: node, Shown: shown, Seq: c.Number("seq"), Behind: has(c, "behind"),
			AbsentEvents: has(c, "events"), NoRefresh: has(c, "events"),
		}
	case "placed":
		return &protocol.Placed{User: user, Node: node, Visit: visit, Shown: shown, Reviews: c.Number("reviews")}
	case "curbs-changed":
		return &protocol.CurbsChanged{User: user}
	case "say":
		return &protocol.Say{Ask: 1, User: user, Node: node, Text: "hello", Key: c.Args["key"]}
	case "offline":
		return &protocol.Part{User: user, Visit: visit, Why: presence.WhyOffline}
	case "resync":
		return &protocol.Resync{}
	case "withdrawn":
		return &protocol.Withdrawn{User: user}
	case "forget":
		return &protocol.Forget{User: presence.PublicID(fmt.Sprint("u", user))}
	case "grant":
		return &protocol.Grant{Room: "r", Key: 1, Until: s.now.Add(time.Duration(c.Number("seconds")) * time.Second), Revoked: has(c, "revoked")}
	}
	return s.consulted(c, user)
}

// consulted is an answer of the store.
func (s *script) consulted(c scripttest.Command, user presence.UserID) actors.Message {
	what, ok := map[string]protocol.Wish{"served": protocol.ServeRoom, "curbs": protocol.ReadCurbs, "roster": protocol.ReadRoster, "noted": protocol.NoteAbsent, "saved": protocol.SaveMessages}[c.Verb]
	if !ok {
		s.t.Fatalf("unknown command %q", c.Verb)
	}
	m := &protocol.Consulted{
		Wish: &protocol.RoomWish{What: what, User: user}, Room: s.room, Tenure: max(1, c.Number("tenure")),
		Gone: has(c, "gone"), Outsider: has(c, "outsider"), Full: has(c, "full"),
		Stay: model.Stay{Hidden: has(c, "hidden"), Visit: c.Number("visit")},
	}
	if what == protocol.SaveMessages {
		m.Wish = s.saving
	} else if what == protocol.ReadRoster && s.reading != nil {
		m.Wish = s.reading
	}
	for _, id := range c.Numbers("absent") {
		stay := model.Stay{User: presence.UserID(id), Public: presence.PublicID(fmt.Sprint("u", id))}
		at := position(c.Number("at"))
		if has(c, "idle") {
			at.State = presence.Idle
		}
		m.Members = append(m.Members, model.RoomMember{Stay: stay, Exact: at})
	}
	for _, n := range c.Numbers("messages") {
		m.Messages = append(m.Messages, &presence.RoomMessage{N: n, User: "u9"})
	}
	if has(c, "failed") {
		m.Err = errors.New("the store is down")
	}
	if has(c, "present") {
		m.Present = map[presence.UserID]uint64{}
	}
	for _, id := range c.Numbers("present") {
		m.Present[presence.UserID(id)] = 1
	}
	for key, mode := range map[string]presence.Mode{"area-to": presence.Area, "none-to": presence.None} {
		for _, to := range c.Numbers(key) {
			m.Curbs = append(m.Curbs, model.Curb{From: user, To: presence.UserID(to), Share: model.Share{Mode: mode}})
		}
	}
	return m
}

func has(c scripttest.Command, key string) bool {
	_, ok := c.Args[key]
	return ok
}

func position(n uint64) *presence.Position {
	if n == 0 {
		return nil
	}
	return &presence.Position{At: geo.Point{Lat: int32(n)}, TS: presence.Millis(n), Speed: presence.Unset()}
}

func (s *script) step(m actors.Message) {
	var out actors.Outbox
	s.core.Step(s.now, m, &out)
	for _, e := range out.Effects {
		if w, ok := e.Value.(*protocol.RoomWish); ok && w.What == protocol.SaveMessages {
			if s.saving = w; !s.room.Keep {
				fmt.Fprintf(&s.output, "store %d messages, delete below %d\n", len(w.Messages), w.Oldest)
				continue
			}
		} else if ok && (w.What == protocol.ReadRoster || w.What == protocol.ReadMembers) {
			s.reading = w
		}
		switch news, isNews := e.Message.(*protocol.News); {
		case e.Kind == actors.Timer:
			s.wake = e.At
		case e.Kind == actors.Reply:
			fmt.Fprintf(&s.output, "reply %+v\n", e.Value)
		case isNews:
			fmt.Fprintf(&s.output, "tell %v %v%s\n", protocol.AddressText(e.To), news.News, positionsIn(news.News))
		default:
			fmt.Fprintln(&s.output, protocol.EffectText(&e))
		}
	}
}

func positionsIn(n *model.RoomNews) (text string) {
	add := func(user presence.PublicID, p *presence.Position) {
		if p != nil {
			text += fmt.Sprintf(" %s=%d", user, p.At.Lat)
			if p.State == presence.Idle {
				text += " idle"
			}
		} else if n.Event == model.PeersMoved {
			text += fmt.Sprintf(" %s=hidden", user)
		}
	}
	for _, p := range n.Positions {
		add(p.User, p.Position)
	}
	if n.Peer != nil {
		add(n.Peer.User, n.Peer.Position)
	}
	if n.State != nil {
		for _, p := range slices.Concat(n.State.Peers, n.State.Absent) {
			add(p.User, p.Position)
		}
	}
	return text
}
