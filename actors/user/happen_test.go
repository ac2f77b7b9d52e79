package user_test

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

var devices = []model.DeviceID{"phone", "watch", "desk"}

// happen lets one random thing happen to p.
func (s *scene) happen(p *person) {
	other := s.people[s.rng.IntN(len(s.people))]
	switch dice := s.rng.IntN(100); {
	case !p.running && dice < 70:
		s.connect(p)
	case dice < 45:
		s.report(p, s.nextPoint(p, other))
	case dice < 50:
		s.rest(p)
	case dice < 56:
		s.connect(p)
	case dice < 64:
		s.disconnect(p)
	case dice < 68:
		s.setRadius(p)
	case dice < 76:
		s.share(p, other)
	case dice < 80:
		s.shareAll(p)
	case dice < 88:
		s.befriend(p, other)
	case dice < 91:
		s.crash(p)
	case dice < 93:
		s.world.Send(protocol.User(p.id), &protocol.Resync{})
	default:
		s.pass(time.Duration(s.rng.IntN(5000)) * time.Millisecond)
	}
}

// nextPoint is a step of a walk, a visit to somebody, or a place far away.
func (s *scene) nextPoint(p, other *person) geo.Point {
	bearing := s.rng.Float64() * 360
	p, other = s.shown(p, s.now()), s.shown(other, s.now())
	from := p.at
	if !p.located {
		from = geo.Offset(s.centre, s.rng.Float64()*30_000, bearing)
	}
	switch s.rng.IntN(8) {
	case 0:
		if other.located { // right on the edge of what p sees
			return geo.Offset(other.at, float64(p.radius)+s.rng.Float64()*120-30, bearing)
		}
	case 1:
		return geo.Offset(s.centre, s.rng.Float64()*100_000, bearing)
	case 2:
		return geo.Offset(s.centre, s.rng.Float64()*8000, bearing)
	case 3:
		return from
	}
	return geo.Offset(from, s.rng.ExpFloat64()*900, bearing)
}

func (s *scene) connect(p *person) {
	device := devices[s.rng.IntN(len(devices))]
	s.conns++
	radius := float32(0)
	if s.rng.IntN(3) == 0 {
		radius = min(s.someRadius(), s.cfg.MaxRadius)
	}
	p.started(&s.cfg)
	if radius != 0 {
		p.radius = radius
	}
	if old := p.conns[device]; old != nil {
		delete(p.conns, device)
	}
	c := &client{conn: s.conns, owner: p, radius: radius, view: map[presence.PublicID]model.Near{}}
	s.clients[c.conn] = c
	s.world.Start(protocol.User(p.id), &protocol.Attach{Conn: c.conn, Device: device, Radius: radius})
	p.conns[device] = c
	s.endRadius(p)
}

func (s *scene) disconnect(p *person) {
	for _, device := range devices {
		c := p.conns[device]
		if c == nil {
			continue
		}
		delete(p.conns, device)
		s.world.Send(protocol.User(p.id), &protocol.Detach{Conn: c.conn})
		if len(p.conns) > 0 {
			s.endRadius(p)
		} else {
			p.radiusUntil = s.now() + presence.Millis(s.cfg.Grace.Milliseconds())
			p.quit = max(p.quit, s.now()+presence.Millis(s.cfg.Grace.Milliseconds()))
			s.pass(time.Millisecond)
		}
		return
	}
}

// from notes that device reports, and returns its connection.
func (s *scene) from(p *person, device model.DeviceID) model.ConnID {
	if before := p.reports[device]; before != 0 {
		p.pause = max(p.pause, s.now()-before)
	}
	p.reports[device] = s.now()
	conn := model.ConnID(0)
	if c := p.conns[device]; c != nil {
		conn = c.conn
	} else {
		stale := presence.Millis(s.cfg.StaleAfter.Milliseconds())
		p.quit = max(p.quit, s.now()+max(stale, model.LongestLasts)+stale/32)
	}
	return conn
}

func (s *scene) report(p *person, at geo.Point) {
	p.started(&s.cfg)
	device := devices[0] // lead_test.go has fixes of several devices
	since := s.now() - p.reports[device]
	conn := s.from(p, device)
	if len(p.conns) == 0 {
		s.endRadius(p)
	}
	p.seq++
	fix := model.Fix{At: at, Seq: p.seq, TS: s.now(), Sent: s.now(), Accuracy: 10, Speed: 3, Heading: 90, Battery: 0.5, Altitude: presence.Unset()}
	late := false
	if s.rng.IntN(40) == 0 {
		p.approximate = !p.approximate
	}
	if p.approximate {
		fix.Accuracy = []float32{1100, 2000, 5000, 14_000}[s.rng.IntN(4)]
	}
	switch s.rng.IntN(12) {
	case 0:
		fix.Accuracy = 1001 + float32(s.rng.IntN(5000))
	case 1: // from the past; package position tests fixes that are stale on arrival
		fix.TS -= presence.Millis(s.rng.Int64N(s.cfg.StaleAfter.Milliseconds()))
		late = fix.TS < p.last[device] // a higher seq at the same time is newer
	}
	if !late {
		if last := p.last[device]; last != 0 {
			since = max(since, fix.TS-last)
		}
		p.last[device] = fix.TS
		agreesWithin := 2 * float64(fix.Accuracy)
		if p.turned != 0 { // beside an area, the distance is that between the cells
			agreesWithin += 4 * presence.AreaGrid.Reach()
		}
		if p.defers = 0; p.located && geo.Distance(p.at, at) <= agreesWithin {
			p.defers = s.now() + 10*60_000
		}
		if fix.Coarse() {
			outOfReach := func(from geo.Point) bool {
				return from != geo.Point{} && geo.Distance(from, at) > float64(fix.Accuracy)
			}
			if p.leapt = s.cfg.MaxSpeed > 0 && (outOfReach(p.at) || outOfReach(p.coarse) || outOfReach(p.held)); p.leapt {
				p.jumpedAt = s.now()
			}
		}
		heard := p.heard
		s.reported(p, at, fix.Coarse(), since, fix.TS, s.now())
		if s.now()-fix.TS >= model.Ahead {
			p.heard = max(heard, fix.TS)
		}
		if fix.Coarse() {
			p.doubt = float64(fix.Accuracy)
		}
		if !p.jumped && !fix.Coarse() {
			p.fixed = fix.TS
		}
	}
	s.world.Start(protocol.User(p.id), &protocol.Report{Batch: &model.Batch{User: p.id, Device: device, Conn: conn, Fixes: []model.Fix{fix}}})
}

func (s *scene) rest(p *person) {
	p.started(&s.cfg)
	device := devices[s.rng.IntN(len(devices))]
	conn := s.from(p, device)
	if device == devices[0] && s.now()-p.jumpedAt >= 5*60_000 && !p.lastCoarse {
		p.jumped = false
	}
	s.hear(p, s.now())
	s.world.Start(protocol.User(p.id), &protocol.Rest{Device: device, Conn: conn})
}

func (s *scene) someRadius() float32 {
	return float32(100 * (1 + s.rng.IntN(1<<s.rng.IntN(10))))
}

func (s *scene) setRadius(p *person) {
	if p.running && len(p.conns) > 0 {
		p.radius = min(s.someRadius(), s.cfg.MaxRadius)
		for _, c := range p.conns {
			c.radius = p.radius
		}
		s.world.Send(protocol.User(p.id), &protocol.SetRadius{Radius: p.radius})
	}
}

// tell brings a change of settings to an actor: at once, or like one of many
// services would.
func (s *scene) tell(p *person, m actors.Message, now bool) {
	if now {
		s.world.Send(protocol.User(p.id), m)
		return
	}
	s.quiet = false
	s.world.Later(protocol.User(p.id), m)
}

func (s *scene) someShare(p *person, before model.Share) model.Share {
	until := presence.Millis(0)
	if s.rng.IntN(3) == 0 {
		until = s.now() + presence.Millis(1+s.rng.IntN(60_000))
	}
	before = model.Share{Mode: before.At(s.now())}
	share := model.NewShare(presence.Mode(s.rng.IntN(3)), until, nil, before)
	if until != 0 && share.Mode > share.Then {
		p.ends = append(p.ends, until)
	}
	return share
}

func (s *scene) share(p, other *person) {
	pair, side := s.pair(p.id, other.id)
	if p == other || !pair.friends {
		return
	}
	s.rev++
	pair.rev = s.rev
	p.turned = s.now()
	p.replaceShare(&pair.share[side], s.someShare(p, pair.share[side]), s.now())
	s.tell(p, &protocol.ShareChanged{Friend: other.id, Share: pair.share[side], Rev: pair.rev}, s.rng.IntN(2) == 0 && s.quiet)
}

func (s *scene) shareAll(p *person) {
	s.rev++
	p.allRev = s.rev
	p.turned = s.now()
	next := s.someShare(p, p.all)
	if s.rng.IntN(2) == 0 {
		next = model.Share{}
	}
	p.replaceShare(&p.all, next, s.now())
	s.tell(p, &protocol.ShareChanged{Share: p.all, Rev: p.allRev}, s.rng.IntN(2) == 0 && s.quiet)
}

func (s *scene) befriend(p, other *person) {
	if p == other {
		return
	}
	pair, side := s.pair(p.id, other.id)
	s.rev++
	pair.rev = s.rev
	pair.friends = !pair.friends
	p.replaceShare(&pair.share[side], model.Share{}, s.now())
	other.replaceShare(&pair.share[1-side], model.Share{}, s.now())
	now := s.rng.IntN(2) == 0 && s.quiet
	for _, to := range [][2]*person{{p, other}, {other, p}} {
		row, friends := loader{s}.row(to[0].id, to[1].id)
		s.tell(to[0], &protocol.FriendChanged{Friendship: row, Friends: friends, Reason: model.Unfriended}, now)
	}
}

// crash takes an actor away as a panic does. Its clients notice.
func (s *scene) crash(p *person) {
	if p.running {
		s.world.Crash(protocol.User(p.id))
		s.vanish(p)
	}
}

// vanish is an actor's end without a word to friends.
func (s *scene) vanish(p *person) {
	p.running, p.located, p.ghost, p.quit = false, false, max(p.ghost, p.heard), 0
	p.conns = nil
}
