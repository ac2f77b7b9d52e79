package socket

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// stageSOS answers the nth ActiveSOS, counted from 0, with read.
type stageSOS struct {
	ports.SOS
	mu      sync.Mutex
	reads   int
	read    func(n int) ([]model.Alert, error)
	changes []bool
	failure error
}

func (f *stageSOS) PressSOS(context.Context, presence.UserID, model.DeviceID, ...model.Fix) (friends, reachable int, err error) {
	friends, err = f.set(true)
	return friends, 2, err
}

func (f *stageSOS) EndSOS(context.Context, presence.UserID) (int, error) { return f.set(false) }

func (f *stageSOS) set(on bool) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.changes = append(f.changes, on)
	return 3, f.failure
}

func (f *stageSOS) ActiveSOS(context.Context, presence.UserID) ([]model.Alert, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.read == nil {
		return nil, nil
	}
	f.reads++
	return f.read(f.reads - 1)
}

func newSOSStage(t *testing.T, sos *stageSOS, more ...func(*SocketPorts)) *stage {
	s := newStageWith(t, nil, func(p *SocketPorts) {
		p.SOS = sos
		for _, change := range more {
			change(p)
		}
	})
	s.freeze()
	return s
}

func sosOf(user presence.PublicID, ts int) model.Alert {
	return model.Alert{Kind: model.SOSAlert, User: user, On: true, Since: 1, TS: presence.Millis(ts)}
}

// caughtUp returns the sos frames that precede the answer to a first message.
func (c *client) caughtUp() (frames []string) {
	c.send(`{"type":"radius","radius_m":1000}`)
	for m := c.read(); m["type"] != "ok"; m = c.read() {
		if m["type"] == "sos" {
			frames = append(frames, fmt.Sprint(m["user"], " ", m["on"]))
		}
	}
	return frames
}

func TestSOS_StartsAreLimitedAndEndsAreNot(t *testing.T) {
	sos := &stageSOS{}
	s := newSOSStage(t, sos)
	c := s.connected("ann")
	set := func(on bool) message {
		c.send(`{"type":"sos","id":"s","on":%t}`, on)
		return c.read()
	}
	started, ended := message{"type": "ok", "id": "s", "friends": 3., "reachable": 2.}, message{"type": "ok", "id": "s", "friends": 3.}
	for range edge.SOSStarts.Burst {
		require.Equal(t, started, set(true))
	}
	require.Equal(t, "too_many", set(true)["code"])
	require.Equal(t, ended, set(false))
	s.pass(6 * time.Second)
	require.Equal(t, started, set(true))

	sos.mu.Lock()
	require.Equal(t, []bool{true, false, true}, sos.changes[edge.SOSStarts.Burst-1:])
	sos.failure = ports.ErrUnavailable
	sos.mu.Unlock()
	require.Subset(t, set(false), message{"code": "unavailable", "id": "s", "temporary": true})
}

func TestSOS_WithoutThePort(t *testing.T) {
	c := newStage(t, nil).connected("ann")
	c.send(`{"type":"sos","on":true}`)
	require.Subset(t, c.read(), message{"code": "unavailable", "temporary": false})
}

type guestRooms struct{ ports.Rooms }

func (guestRooms) Guest(context.Context, string, string, string) (ports.Guest, error) {
	return ports.Guest{ID: presence.FirstGuest, User: "guest~1", Room: "r"}, nil
}

func (guestRooms) Attached(context.Context, presence.UserID, model.ConnID) error { return nil }

func TestSOS_GuestsAreForbidden(t *testing.T) {
	c := newSOSStage(t, &stageSOS{}, func(p *SocketPorts) { p.Rooms = guestRooms{} }).dial()
	c.send(`{"type":"connect","invite":"i","name":"Sam"}`)
	require.Equal(t, "connected", c.read()["type"])
	c.send(`{"type":"sos","on":true}`)
	require.Equal(t, "forbidden", c.read()["code"])
}

func TestSOS_PeoplePrecedeAlerts(t *testing.T) {
	s := newSOSStage(t, &stageSOS{read: func(int) ([]model.Alert, error) { return []model.Alert{sosOf("eve", 1)}, nil }})
	s.people.cards = map[presence.PublicID]presence.Card{"bob": {Name: "Bob"}, "ann": {Name: "Ann"}, "eve": {Name: "Eve"}}
	c := s.connected("ann")
	expect := func(kind, user string) {
		require.Equal(t, user, c.read()["people"].([]any)[0].(message)["user"])
		require.Subset(t, c.read(), message{"type": kind, "user": user})
	}
	expect("sos", "eve")
	for _, a := range []model.Alert{{Kind: model.PlaceAlert, User: "bob", Place: "gym"}, sosOf("ann", 1)} {
		s.hub.Notify(s.connID(), model.Notice{Kind: model.Alerted, User: a.User, Alert: &a})
		expect(a.Kind.String(), string(a.User))
	}
}

func TestGW21_SOSCatchUp(t *testing.T) {
	type list = []model.Alert
	bob, eve := sosOf("bob", 1), sosOf("eve", 1)
	for name, c := range map[string]struct {
		reads []list // the last one repeats
		want  []string
	}{
		"none":     {[]list{nil}, nil},
		"stable":   {[]list{{bob, eve}}, []string{"bob true", "eve true"}},
		"ends":     {[]list{{bob, eve}, {eve}}, []string{"bob true", "eve true", "bob false"}},
		"restarts": {[]list{{bob}, nil, {bob}}, []string{"bob true", "bob false", "bob true"}},
		"moves":    {[]list{{bob}, {sosOf("bob", 2)}, {sosOf("bob", 3)}, {sosOf("bob", 4)}}, []string{"bob true", "bob true", "bob true"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSOSStage(t, &stageSOS{read: func(n int) (list, error) { return c.reads[min(n, len(c.reads)-1)], nil }})
			require.Equal(t, c.want, s.connected("ann").caughtUp())
		})
	}
}

type noRequests struct{ ports.SocketAccounts }

func (noRequests) Attached(context.Context, presence.UserID, ports.Self) error {
	return ports.ErrUnavailable
}

func TestGW21_SOSCatchUpSurvivesFailures(t *testing.T) {
	s := newSOSStage(t, &stageSOS{read: func(n int) ([]model.Alert, error) {
		if n == 0 {
			return nil, ports.ErrUnavailable
		}
		return []model.Alert{sosOf("bob", 1)}, nil
	}}, func(p *SocketPorts) { p.Accounts = noRequests{p.Accounts} })
	require.Equal(t, []string{"bob true"}, s.connected("ann").caughtUp())
}

func TestGW21_SOSThatCannotBeKnownCloses(t *testing.T) {
	for name, read := range map[string]func(int) ([]model.Alert, error){
		"fails":         func(int) ([]model.Alert, error) { return nil, ports.ErrUnavailable },
		"never settles": func(n int) ([]model.Alert, error) { return []model.Alert{sosOf("bob", 1)}[n%2:], nil },
	} {
		t.Run(name, func(t *testing.T) {
			code, _ := newSOSStage(t, &stageSOS{read: read}).connected("ann").closed()
			require.EqualValues(t, model.Overloaded, code)
		})
	}
}
