package scenarios

import (
	"maps"
	"slices"

	"github.com/stretchr/testify/require"
)

// guest connects with an invite to a room.
func (c *caller) guest(invite any, name string) *rawClient {
	c.tw.t.Helper()
	p := c.dial(msg{"invite": invite, "name": name})
	p.hello = p.await("connected", nil)
	p.event("state")
	return p
}

// anonymous returns a caller without a credential.
func (tw *town) anonymous() *caller { return tw.holder("", anyNode) }

// event awaits an event of any room.
func (s *rawClient) event(name string) msg {
	s.t.Helper()
	return s.await("room", func(m msg) bool { return m["event"] == name })
}

// call sends an operation on a room, and returns the answer.
func (s *rawClient) call(op string, fields msg) msg {
	s.t.Helper()
	m := msg{"type": "room", "op": op}
	maps.Copy(m, fields)
	return s.request(m)
}

// do is call for an operation that must succeed.
func (s *rawClient) do(op string, fields msg) msg {
	s.t.Helper()
	m := s.call(op, fields)
	require.Equal(s.t, "ok", m["type"], "%s: %v", op, m)
	return m
}

// refused is call for an operation that must fail.
func (s *rawClient) refused(code, op string, fields msg) msg {
	s.t.Helper()
	m := s.call(op, fields)
	require.Equal(s.t, code, m["code"], "%s: %v", op, m)
	return m
}

// seesPeer awaits positions that have a peer at a latitude; 0 = hidden.
func (s *rawClient) seesPeer(user string, lat float64) {
	s.t.Helper()
	s.await("room", func(m msg) bool {
		return m["event"] == "positions" && slices.ContainsFunc(m["peers"].([]any), func(peer any) bool {
			o := peer.(map[string]any)
			return o["user"] == user && (o["lat"] == lat || lat == 0 && o["hidden"] == true)
		})
	})
}

// peers are the users in a state, by id.
func peers(state msg) map[string]msg {
	all := map[string]msg{}
	for _, p := range state["peers"].([]any) {
		p := msg(p.(map[string]any))
		all[p["user"].(string)] = p
	}
	return all
}
