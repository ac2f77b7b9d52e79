package ledger

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/testkit/scripttest"
	"github.com/kith-nearby/kith/presence"
)

var rewrite = flag.Bool("rewrite", false, "update the scripts with the actual output")

// TestScripts runs testdata/*.txt on the ledger of instance "a". Of the others only "b" is
// reachable. The commands ok, held and failed answer the command that is under way.
func TestScripts(t *testing.T) {
	scripttest.Run(t, *rewrite, func(t *testing.T) func(string) string {
		cfg := registry.Default()
		s := &script{t: t, now: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)}
		s.core = NewShared(&cfg, func(i model.Instance) (mesh.Node, bool) { return 1, i.Name == "b" })
		return s.execute
	})
}

type script struct {
	t    *testing.T
	core *State
	now  time.Time
}

func (s *script) execute(line string) string {
	c := scripttest.ParseCommand(s.t, line)
	s.now = s.now.Add(c.After)
	var out actors.Outbox
	var text strings.Builder
	s.core.Step(s.now, s.message(c), &out)
	for _, e := range out.Effects {
		if _, closes := e.Message.(*protocol.CloseRoom); closes {
			fmt.Fprintln(&text, "send", protocol.AddressText(e.To), "close-room")
		} else if e.Kind != actors.Timer {
			fmt.Fprintln(&text, protocol.EffectText(&e))
		}
	}
	return text.String()
}

func (s *script) message(c scripttest.Command) actors.Message {
	id, key := presence.RoomID(c.Args["room"]), model.RoomKey(max(1, c.Number("key")))
	switch c.Verb {
	case "serving", "lost", "draining", "paused":
		is := registry.Standing{Phase: registry.Paused, Lost: c.Verb == "lost", Draining: c.Verb == "draining"}
		if is.Instance = instance("a"); c.Verb != "paused" {
			is.Phase, is.Until = registry.Serving, s.now.Add(30*time.Second)
		}
		return &protocol.Stood{Standing: is}
	case "find":
		return &protocol.FindRoom{User: presence.UserID(c.Number("user")), Room: id, Key: key}
	case "roll", "stopped":
		m := &protocol.Roll{Room: id, Key: key, Served: c.Verb == "roll"}
		for _, n := range c.Numbers("peers") {
			m.Peers = append(m.Peers, protocol.RollPeer{Peer: model.PeerID(fmt.Sprint("p", n)), Guest: model.GuestID(fmt.Sprint("u", n)), Version: 1})
		}
		return m
	case "tick":
		return &actors.Tick{}
	}
	return s.done(c)
}

func (s *script) done(c scripttest.Command) *protocol.Done {
	m := &protocol.Done{Command: s.core.asked}
	require.NotNil(s.t, m.Command, "nothing to answer with %q", c.Verb)
	switch _, pin := m.Command.(registry.Pin); {
	case c.Verb == "failed":
		m.Err = registry.ErrUnreachable
	case c.Verb == "held":
		m.Reply = registry.Pinned{Code: registry.Held, Owner: instance(c.Args["by"]), Epoch: c.Number("epoch")}
	case c.Verb != "ok":
		s.t.Fatalf("unknown command %q", c.Verb)
	case pin:
		m.Reply = registry.Pinned{Code: registry.OK, Owner: instance("a"), Epoch: c.Number("epoch")}
	default:
		m.Reply = registry.Done{Code: registry.OK}
	}
	return m
}

func instance(name string) model.Instance { return model.Instance{Name: name, Epoch: 1} }
