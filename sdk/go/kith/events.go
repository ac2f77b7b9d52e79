package kith

import (
	"context"
	"errors"
	"time"
)

// invoke calls a handler of Options, unless it is nil.
func invoke[T any](handler func(T), event T) {
	if handler != nil {
		handler(event)
	}
}

// onConnected begins: all that is not acknowledged goes out again.
func (s *socket) onConnected(text []byte) error {
	var m Connected
	if err := decode(text, func(got Connected) { m = got }); err != nil || s.worked {
		return err
	}
	if err := decode(text, func(o farOffer) { m.Far = o.Config.Far }); err != nil {
		return err
	}
	c := s.client
	c.mu.Lock()
	if c.user != "" && c.user != m.User {
		c.mu.Unlock()
		return ErrUser
	}
	c.setClock(m.Now, s.asked)
	c.remind = c.user != "" && c.vouches()
	// A session without a position sends no view, and the old one may show a friend who has hidden since.
	losesView := m.Session != c.session && !c.remind && len(c.view) > 0
	if losesView {
		clear(c.view)
	}
	c.user, c.ownToken, c.fallback.sos = m.User, c.token, false
	c.fallback.end()
	c.connected, c.session, c.stale = true, m.Session, int64(m.Config.StaleS*1000)
	c.share, c.drop = m.Share, s.drop
	c.noteEnd(&m.Share)
	c.awaitAnswer()
	c.strangers = nil // the server tells at once if there are any
	c.sos = nil       // likewise
	if c.background != c.helloBackground {
		_, _ = c.enqueue(queued{}, viewFrame(c.background), func(answer) {}) // it is the first, so there is room
	}
	c.rejoin(&m)
	c.stats.Connections++
	c.pending.rewind()
	c.mu.Unlock()
	c.resumeFar(m.Far)
	s.worked = true
	s.maxFrame = m.Config.MaxFrameBytes
	if ping := time.Duration(m.Config.PingS * float64(time.Second)); ping > 0 {
		s.ping, s.silence = ping, ping+min(ping, defaultPing)+dialTimeout
	}
	if !c.opt.NoStills {
		s.every = time.Duration(m.Config.FixS * float64(time.Second))
	}
	close(s.ready)
	invoke(c.opt.OnConnected, m)
	if losesView {
		invoke(c.opt.OnFriends, Friends{Full: true})
	}
	return nil
}

// onPing answers with a still if one is due before the next ping, which saves waking the radio for it.
func (s *socket) onPing(ctx context.Context) {
	if s.every > 0 {
		if _, said := s.client.rest(s.every, s.ping); said {
			s.client.nudge()
			return
		}
	}
	if len(s.urgent) == 0 { // any frame answers it
		s.put(ctx, encode(map[string]any{"type": "pong"}))
	}
}

func (s *socket) onFriends(text []byte) error {
	return decode(text, func(m Friends) {
		if m.V <= s.v {
			return
		}
		s.v = m.V
		c := s.client
		c.mu.Lock()
		if m.Full {
			c.view = make(map[string]Friend, len(m.Near))
		}
		for _, g := range m.Gone {
			delete(c.view, g.User)
		}
		for _, f := range m.Near {
			c.view[f.User] = f
		}
		c.mu.Unlock()
		invoke(c.opt.OnFriends, m)
	})
}

func (s *socket) onMe(text []byte) error {
	return decode(text, func(m Me) {
		c := s.client
		c.mu.Lock()
		if c.noteEnd(m.Share); m.Share != nil {
			c.share = *m.Share
		}
		for _, friend := range m.Friends {
			if c.noteEnd(friend.Share); friend.Removed {
				delete(c.sos, friend.User)
			}
		}
		c.mu.Unlock()
		invoke(c.opt.OnMe, m)
	})
}

func (s *socket) onAck(text []byte) error {
	return decode(text, func(m Ack) {
		c := s.client
		c.settle(func(c *Client) {
			before, known := len(c.pending.fixes), c.pending.newest.Seq
			c.pending.acked(m.Seq)
			if n := before - len(c.pending.fixes); n > 0 {
				c.stats.Acked += uint64(n)
				c.delivered = true
				if taken := c.pending.newest.TS - c.ahead; c.pending.newest.Seq != known && taken > c.now()-c.stale {
					c.toldIn, c.toldAt = c.session, max(c.toldAt, taken)
				}
			}
		})
		invoke(c.opt.OnAck, m)
	})
}

// onError ends the command or the fix that it is about. A fix that the server
// cannot take at the moment goes out again a little later.
func (s *socket) onError(text []byte) error {
	again := false
	err := decode(text, func(m ServerError) {
		c := s.client
		asked := m.ID != "" && c.answered(m.ID, answer{err: &m})
		if m.Seq != nil {
			c.settle(func(c *Client) {
				found, reconnect := c.pending.refused(*m.Seq, m.Temporary)
				if found && !m.Temporary {
					c.stats.Refused++
				}
				again = reconnect
			})
			if m.Temporary {
				c.nudge() // the sender sets its clock for the repetition
			}
		}
		if !asked && c.opt.OnError != nil {
			c.opt.OnError(&m)
		}
	})
	if err == nil && again {
		err = errAgain
	}
	return err
}

// errAgain ends a connection on which a fix was refused for the moment that may
// be stored already: an ack of a later one would cover it.
var errAgain = errors.New("a resent fix was temporarily refused")

// settle changes what is pending and wakes who waits for it in Flush.
func (c *Client) settle(change func(*Client)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(c)
	c.wakeWaiters()
	if c.still || c.remind { // it may have waited for this
		c.nudge()
	}
}

// wakeWaiters makes Flush and SignOut look again. The caller holds c.mu.
func (c *Client) wakeWaiters() {
	close(c.changed)
	c.changed = make(chan struct{})
}

// onExpiring sends a fresh token, if there is one; without it the server closes.
func (s *socket) onExpiring(ctx context.Context) error {
	token, err := s.client.fetchToken(ctx)
	switch {
	case errors.Is(err, ErrUser):
		return err
	case err != nil:
		return nil
	}
	s.client.mu.Lock()
	s.client.token = token
	s.client.mu.Unlock()
	s.put(ctx, encode(map[string]any{"type": "token", "token": token}))
	return nil
}

func (s *socket) onNotice(text []byte, op string) error {
	return decode(text, func(n Notice) {
		if op != "" {
			n.Op = op
		}
		if n.Op == "removed" {
			s.client.dropSOS(n.User)
		}
		invoke(s.client.opt.OnNotice, n)
	})
}
