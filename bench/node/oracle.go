//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
)

const (
	// tolerance is how long a view may lag behind a fix or a login.
	tolerance  = 3 * time.Second
	grace      = 30 * time.Second
	exitRadius = population.Radius * 1.05
	explained  = 3 // faults of each kind in a phase
)

// entry is a friend in a `friends` frame.
type entry struct {
	User, Reason string
	TS           int64
}

type shown struct {
	user int
	ts   int64
}

func (c *crowd) phoneOf(e entry) *phone { return &c.phones[must(strconv.Atoi(e.User[1:]))-100_000_000] }

func (p *phone) find(user int) int {
	return slices.IndexFunc(p.view, func(s shown) bool { return s.user == user })
}

// present reports whether nobody may see the user go offline, even while the phone reconnects.
func (p *phone) present(now time.Time) bool {
	return p.inSession && !p.began.IsZero() && now.Sub(p.began) > tolerance
}

// onFriends times the new positions. A friend in range who is present, and leaves the view or is
// missing from the next full one, is a false gone.
func (p *phone) onFriends(now time.Time, m *message) {
	c, before := p.crowd, []shown(nil)
	if !p.viewing {
		return
	}
	if m.Full {
		before, p.view, p.complete = p.view, nil, true
	}
	for _, e := range m.Near {
		friend := c.phoneOf(e)
		i := p.find(friend.user)
		if i < 0 {
			p.view = append(p.view, shown{friend.user, e.TS})
			continue
		}
		// A fix that a later one has overtaken counts too. One that was resent after a reconnect does not.
		if e.TS != p.view[i].ts && friend.loggedIn && e.TS >= max(friend.loginAt.UnixMilli(), p.loginAt.UnixMilli()) {
			c.latencies = append(c.latencies, now.Sub(time.UnixMilli(e.TS)))
		}
		p.view[i].ts = e.TS
	}
	for _, e := range m.Gone {
		if i := p.find(c.phoneOf(e).user); i >= 0 {
			if e.Reason != "away" {
				before = append(before, p.view[i])
			}
			p.view = slices.Delete(p.view, i, i+1)
		}
	}
	for _, s := range before {
		if friend := &c.phones[s.user]; p.find(s.user) < 0 && friend.present(now) && geo.Distance(p.at(), friend.at()) < population.Radius {
			friend.shownGone = true
			if c.falseGones++; c.falseGones <= explained {
				p.explain(fmt.Sprintf("is falsely gone (full: %t, gone: %v)", m.Full, m.Gone), friend, now)
			}
		}
	}
}

// checkView compares an open map with where the user's friends are.
func (p *phone) checkView(now time.Time) {
	c, right := p.crowd, p.complete
	for _, user := range c.friends(p.user) {
		friend, i := &c.phones[user], p.find(user)
		switch distance := geo.Distance(p.at(), friend.at()); {
		case !friend.inSession && now.Sub(friend.ends) > grace+tolerance:
			right = right && i < 0
		case !friend.loggedIn || now.Sub(friend.loginAt) < tolerance || now.Sub(friend.fixedAt) < tolerance:
		case i >= 0:
			right = right && distance < exitRadius+1 && p.view[i].ts == friend.fixedAt.UnixMilli()
		default:
			right = right && distance > population.Radius-1
		}
		if !right && c.wrongViews < explained {
			p.explain(fmt.Sprintf("is wrong (shown: %t)", i >= 0), friend, now)
			break
		}
	}
	if c.views++; !right {
		c.wrongViews++
	}
}

// explain describes a fault.
func (p *phone) explain(fault string, friend *phone, now time.Time) {
	age := func(t time.Time) time.Duration { return now.Sub(t).Round(time.Second) }
	fmt.Fprintf(os.Stderr, "in the view of user %d (login %v ago, complete: %t), user %d %s: %.0f m away, online: %t, login %v, fix %v and report %v ago\n",
		p.user, age(p.loginAt), p.complete, friend.user, fault, geo.Distance(p.at(), friend.at()), friend.loggedIn, age(friend.loginAt), age(friend.fixedAt), age(friend.saidAt))
}

// lostFixes counts the fixes that have waited too long for an acknowledgement, and the acknowledged
// ones that the history of a sample of users lacks.
func (c *crowd) lostFixes() (lost int) {
	c.locked(func() {
		for i := range c.phones {
			if p := &c.phones[i]; len(p.unacked) > 0 && time.Since(p.unacked[0].ts) > ackWithin {
				lost += len(p.unacked)
			}
		}
	})
	for user, s := 0, c.servers()[0]; user < c.users; user += c.users/200 + 1 {
		var acked int
		c.locked(func() { acked = c.phones[user].acked })
		var history struct{ Fixes []struct{} }
		check(json.Unmarshal(must(get(s.public, "/v1/history", token(user))), &history))
		lost += max(0, acked-len(history.Fixes))
	}
	return lost
}

// ms returns a quantile of the latencies.
func (t *tally) ms(q float64) float64 {
	if len(t.latencies) == 0 {
		return 0
	}
	return t.latencies[int(q*float64(len(t.latencies)-1))].Seconds() * 1000
}

func (t *tally) String() string {
	return fmt.Sprintf("%d fixes, %d logins, %d failed connections, %d errors; %d pushes, p50 %.1f ms, p99 %.1f ms, max %.0f ms; %d false gones, %d of %d views wrong",
		t.fixes, t.logins, t.failed, t.errors, len(t.latencies), t.ms(0.5), t.ms(0.99), t.ms(1), t.falseGones, t.wrongViews, t.views)
}
