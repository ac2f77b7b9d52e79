//go:build linux

package main

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// An ordinary hour; see docs/benchmarks.md.
const (
	fixEvery     = 30 * time.Second
	viewLasts    = 5 * time.Minute
	viewEvery    = 10 * viewLasts
	sessionLasts = 30 * time.Minute
	offlineFor   = 45 * time.Second // longer than the grace, so that the next session is a login
	changeEvery  = 24 * time.Hour / 10
	restingShare = 6 // of ten
	sosEvery     = 1000
)

// client is one session with a server.
type client interface {
	fix(kith.Fix)
	rest()
	setBackground(on bool)
	changeAccount()
}

type phone struct {
	person
	crowd  *crowd
	number int
	addr   string
	random *rand.Rand
	meter  meter

	fixedAt atomic.Pointer[time.Time]
	viewAt  time.Time // the start of one of its views
	away    bool      // it rests 500 m from its home
}

// speed is in m/s. Which phones move is independent of their nodes and friends.
func (p *phone) speed() float64 {
	switch kind := p.number % 10; {
	case kind < restingShare:
		return 0
	case kind < 9:
		return 1.4
	}
	return 14
}

func (p *phone) within(d time.Duration) time.Duration {
	return time.Duration(p.random.Int64N(int64(d)))
}

// live runs one session after another, from a random point of the first.
func (p *phone) live(ctx context.Context, started func()) {
	p.viewAt = time.Now().Add(-p.within(viewEvery))
	p.session(ctx, p.within(sessionLasts), true, started)
	for {
		time.Sleep(offlineFor)
		p.session(ctx, sessionLasts, false, started)
	}
}

func (p *phone) background() bool { return time.Since(p.viewAt)%viewEvery >= viewLasts }

func (p *phone) session(ctx context.Context, lasts time.Duration, first bool, started func()) {
	ctx, end := context.WithCancel(context.WithValue(ctx, meterKey{}, &p.meter))
	defer end()
	defer p.meter.attach(nil)
	background := p.background()
	var c client
	if p.crowd.Centrifugo {
		c = dialCentrifugo(ctx, p, background)
	} else {
		c = dialKith(ctx, p, background, first)
	}
	started()
	ends := time.Now().Add(lasts)
	for time.Sleep(p.within(fixEvery)); time.Now().Before(ends); time.Sleep(min(fixEvery, time.Until(ends))) {
		if p.background() != background {
			background = !background
			c.setBackground(background)
		}
		if p.within(changeEvery) < fixEvery {
			c.changeAccount()
		}
		trip := p.speed() == 0 && p.within(changeEvery*restingShare/10) < fixEvery
		moves := trip || p.speed() > 0
		if p.away = p.away != trip; moves {
			c.fix(p.measure())
		} else {
			c.rest()
		}
		p.meter.setAwake(moves || !background)
	}
}

// measure returns a fix on a circle around the phone's home, so that its friends stay in range.
func (p *phone) measure() kith.Fix {
	const metresPerDegree = 111_195
	now, speed := time.Now(), p.speed()
	p.fixedAt.Store(&now)
	radius := min(300*speed, 1500)
	if p.away {
		radius = 500
	}
	angle := float64(p.number) + float64(now.UnixMilli()%86_400_000)/1000*speed/max(radius, 1)
	accuracy, battery := 8.0, 0.8
	round := func(degrees float64) float64 { return math.Round(degrees*1e7) / 1e7 }
	return kith.Fix{
		Lat: round(p.Lat + radius*math.Sin(angle)/metresPerDegree),
		Lng: round(p.Lng + radius*math.Cos(angle)/metresPerDegree/math.Cos(p.Lat*math.Pi/180)),
		TS:  now.UnixMilli(), Accuracy: &accuracy, Speed: &speed, Battery: &battery,
	}
}

func (p *phone) token() string {
	claims := jwt.MapClaims{"sub": p.User, "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(p.crowd.Secret))
	check(err)
	return token
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "phones:", err)
		os.Exit(1)
	}
}
