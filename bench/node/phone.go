//go:build linux

package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/rest"
	"github.com/kith-nearby/kith/internal/work/backoff"
)

// An ordinary hour, as in bench/phones.
const (
	viewLasts    = 5 * time.Minute
	viewEvery    = 10 * viewLasts
	sessionLasts = 30 * time.Minute
	offlineFor   = 45 * time.Second // longer than the grace, so that the next session is a login
	changeEvery  = 24 * time.Hour / 10
	tripEvery    = changeEvery * 6 / 10 // only resting phones have a place
	sosEvery     = 1000
	staleAfter   = 10 * time.Minute
	ackWithin    = 10 * time.Second
)

// phone sends what the SDKs send. Its methods need the crowd's lock.
type phone struct {
	crowd *crowd
	line  *line // nil = it has no connection
	user  int

	inSession, loggedIn bool      // loggedIn: connected, and its first fixes are acknowledged
	began, ends         time.Time // the session; began is its first login, and zero until then
	loginAt             time.Time
	session             uint64
	failures            int           // in a row
	shownGone           bool          // falsely
	pause               time.Duration // that the node asked for; 0 = none

	step                    int
	hiding                  bool // unconfirmed
	away                    bool // it rests 500 m from its home
	fixedAt, saidAt         time.Time
	rested                  time.Duration // before the first login
	unacked                 []fix
	seq, acked              int
	viewAt                  time.Time // the start of one of its views
	viewing, complete, sent bool      // complete: it has a full view; sent: the SOS
	view                    []shown
}

type fix struct {
	seq int
	at  geo.Point
	ts  time.Time
}

// start begins the first session at a random point of it.
func (p *phone) start() {
	age := rand.N(sessionLasts)
	p.viewAt, p.rested = time.Now().Add(-rand.N(viewEvery)), age
	p.begin(sessionLasts - age)
}

func (p *phone) begin(lasts time.Duration) {
	p.inSession, p.began, p.ends, p.failures, p.session = true, time.Time{}, time.Now().Add(lasts), 0, 0
	p.crowd.awaiting++
	p.crowd.dial(p)
}

func (p *phone) end(now time.Time) {
	p.line.write([]byte{0x88, 0x82, 0, 0, 0, 0, 1000 >> 8, 1000 & 0xff})
	p.crowd.hangUp(p.line)
	p.inSession, p.loggedIn, p.complete, p.ends, p.view, p.rested = false, false, false, now, nil, 0
	p.crowd.after(offlineFor, func() { p.begin(sessionLasts) })
}

// lost reconnects as the Go SDK does after a stable connection.
func (p *phone) lost() {
	if p.loggedIn {
		p.crowd.awaiting++
	}
	if p.failures == 0 {
		p.crowd.returning++
	}
	pause := cmp.Or(p.pause, rand.N(backoff.Bound(p.failures)))
	p.loggedIn, p.complete, p.pause = false, false, 0
	p.failures++
	p.crowd.failed++
	p.crowd.after(pause, func() { p.crowd.dial(p) })
}

func token(user int) string {
	claims := jwt.MapClaims{"sub": population.Name(user), "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	return must(jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(secret)))
}

func (p *phone) mapOpen() bool {
	return p.user == celebrity || time.Since(p.viewAt)%viewEvery < viewLasts
}

func (p *phone) connect() {
	if p.viewing = p.mapOpen(); !p.viewing {
		p.view = nil
	}
	p.line.send(`{"type":"connect","token":%q,"device":"phone","rooms":true,"absent_events":true,"ping_s":300,"ack_delay_ms":1000,"view":%t}`, token(p.user), p.viewing)
}

func (p *phone) tick(now time.Time) {
	chance := func(every time.Duration) bool { return rand.N(every) < population.Interval }
	if !p.loggedIn || now.Sub(p.loginAt) < 5*time.Second { // an earlier step would be an impossible jump
		return
	}
	if len(p.unacked) == 0 && now.After(p.ends) && p.user != celebrity {
		p.end(now)
		return
	}
	if p.viewing {
		p.checkView(now)
	}
	if p.mapOpen() != p.viewing {
		p.viewing, p.complete, p.view = !p.viewing, false, nil
		p.line.send(`{"type":"view","id":"v","on":%t}`, p.viewing)
	}
	if p.hiding || chance(changeEvery) && p.user != celebrity {
		p.hide()
	}
	switch {
	case moves(p.user):
		p.step++
		p.report(now)
	case chance(tripEvery):
		p.away, p.rested = !p.away, 0
		p.report(now)
	case now.Sub(p.saidAt)+time.Second >= rest.Interval(p.saidAt.Sub(p.fixedAt)+p.rested, population.Interval, staleAfter):
		p.saidAt = now
		p.line.send(`{"type":"still"}`)
	}
}

// hide is repeated until it is confirmed. After a failure, the node withholds the user's fixes until then.
func (p *phone) hide() {
	p.hiding = true
	p.line.send(`{"type":"share","id":"s","user":%q,"mode":"none"}`, name(p.crowd.absentFriend(p.user, 0)))
}

func (p *phone) at() geo.Point {
	at := p.crowd.people.At(p.user, p.step)
	if p.away {
		at.Lat += 45_000
	}
	return at
}

func (p *phone) report(now time.Time) {
	p.seq++
	p.crowd.fixes++
	p.fixedAt, p.saidAt, p.unacked = now, now, append(p.unacked, fix{p.seq, p.at(), now})
	p.sendFix(p.unacked[len(p.unacked)-1])
}

func (p *phone) sendFix(f fix) {
	lat, lng := f.at.Degrees()
	p.line.send(`{"type":"fix","seq":%d,"lat":%.7f,"lng":%.7f,"ts":%d,"acc":8,"speed":%.1f,"battery":0.8}`, f.seq, lat, lng, f.ts.UnixMilli(), population.Speed(p.user))
}

type message struct {
	Type, ID   string
	Session    uint64
	RetryAfter int `json:"retry_after_ms"`
	Full       bool
	Near, Gone []entry
}

func (p *phone) receive(text []byte) {
	if bytes.Equal(text, []byte(`{"type":"ping"}`)) {
		p.line.send(`{"type":"pong"}`)
		return
	}
	if seq, ok := bytes.CutPrefix(text, []byte(`{"type":"ack","seq":`)); ok {
		p.onAck(time.Now(), must(strconv.Atoi(string(seq[:bytes.IndexAny(seq, ",}")]))))
		return
	}
	var m message
	check(json.Unmarshal(text, &m))
	switch now := time.Now(); m.Type {
	case "connected":
		p.onConnected(now, m.Session)
	case "ok":
		p.hiding = p.hiding && m.ID != "s"
	case "friends":
		p.onFriends(now, &m)
	case "drain":
		p.pause = min(time.Duration(m.RetryAfter)*time.Millisecond+1, time.Minute)
	case "error":
		if p.crowd.errors++; p.crowd.errors == 1 {
			fmt.Fprintf(os.Stderr, "a phone received %s\n", text)
		}
	}
}

func (p *phone) onConnected(now time.Time, session uint64) {
	p.loginAt = now
	for _, f := range p.unacked {
		p.sendFix(f)
	}
	if session != p.session {
		p.session = session
		p.report(now)
	}
	if p.user%sosEvery == sosEvery-1 && !p.sent {
		p.sent = true
		p.line.send(`{"type":"sos","id":"o","on":true}`)
	}
	p.onAck(now, 0)
}

func (p *phone) onAck(now time.Time, seq int) {
	p.unacked = slices.DeleteFunc(p.unacked, func(f fix) bool { return f.seq <= seq })
	if p.acked = max(p.acked, seq); p.loggedIn || len(p.unacked) > 0 {
		return
	}
	p.crowd.returning -= min(p.failures, 1)
	p.loggedIn, p.loginAt, p.failures = true, now, 0
	if p.began.IsZero() {
		p.began = now
	}
	p.crowd.awaiting--
	p.crowd.logins++
}
