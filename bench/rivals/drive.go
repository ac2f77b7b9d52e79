package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/kith-nearby/kith/bench/internal/actorbench"
	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
)

// rival is a system in which every fix reaches its user's handler and those of all friends.
type rival interface {
	send(ctx context.Context, fixes []fix) error
	// handled counts the messages that handlers have finished.
	handled() (int, error)
	// frames returns the concatenated frames of a sampled user. The rival must be idle.
	frames(user int) ([]byte, error)
}

const (
	messagesPerFix = 1 + population.Degree
	// window is the number of fixes in flight. Small windows slow Erlang down, because a
	// process then wakes for every message.
	window = 8192
)

// sampled is the number of users, counted from 0, whose frames are kept and checked. It is
// small because keeping frames costs the rival time and memory.
func sampled(p *population.Population) int { return min(max(p.Users/500, 20), 1000) }

// driver is a closed-loop source of fixes.
type driver struct {
	rival
	people   *population.Population
	sent     int
	progress io.Writer
	reported time.Time
}

// drive warms up for one round, measures whole rounds, and checks the result. pids are the
// rival's other processes.
func drive(ctx context.Context, p *population.Population, o actorbench.Options, r rival, pids ...int) (actorbench.Result, error) {
	d := &driver{rival: r, people: p, progress: o.Progress, reported: time.Now()}
	err := d.round(ctx)
	result := actorbench.Measure(func() (fixes int) {
		for began := time.Now(); err == nil && (fixes == 0 || time.Since(began) < o.For); fixes += p.Users {
			err = d.round(ctx)
		}
		return fixes
	}, pids...)
	for ; err == nil && result.Views < sampled(p); result.Views++ {
		var frames []byte
		if frames, err = r.frames(result.Views); err == nil {
			err = actorbench.CheckFrames(p, result.Views, d.sent/p.Users, frames, geo.Course)
		}
	}
	return result, err
}

// round sends one fix of every user and waits until all are handled.
func (d *driver) round(ctx context.Context) error {
	for end := d.sent + d.people.Users; d.sent < end; {
		fixes, now := make([]fix, min(window/4, end-d.sent)), time.Now()
		for i := range fixes {
			user, step := d.people.Sender(d.sent + i)
			fixes[i] = fix{int32(user), d.people.At(user, step), now.UnixMilli(), population.Speed(user), float32((user + step) % 360)}
		}
		if err := d.await(ctx, window-len(fixes)); err != nil {
			return err
		}
		if err := d.send(ctx, fixes); err != nil {
			return err
		}
		d.sent += len(fixes)
		if now.Sub(d.reported) > 10*time.Second {
			d.reported = now
			fmt.Fprintf(d.progress, "round %d: %d fixes left\n", end/d.people.Users, end-d.sent)
		}
	}
	return d.await(ctx, 0)
}

// await returns when at most inFlight fixes are unfinished.
func (d *driver) await(ctx context.Context, inFlight int) error {
	for began := time.Now(); ctx.Err() == nil; time.Sleep(time.Millisecond + time.Since(began)/4) {
		handled, err := d.handled()
		switch left := d.sent*messagesPerFix - handled; {
		case err != nil:
			return err
		case left >= 0 && left <= inFlight*messagesPerFix:
			return nil
		case left < 0 || time.Since(began) > 2*time.Minute:
			return fmt.Errorf("%d messages were handled, want %d", handled, d.sent*messagesPerFix)
		}
	}
	return context.Cause(ctx)
}
