package actorbench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/pprof"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/sys/hugepage"
	"github.com/kith-nearby/kith/presence"
)

// Options configure a run of Kith.
type Options struct {
	For         time.Duration // whole rounds are measured for at least this long
	Collections int           // and until so many garbage collections have ended
	Progress    io.Writer
	Profile     io.Writer // receives a CPU profile of the measurement; nil = none
}

const (
	// loginWindow spreads the logins, and so the users' timers, as on a node that has run
	// for long. It is shorter than the time after which a position is stale.
	loginWindow = 9 * time.Minute
	// burst is how many fixes are sent between two checks of the mailboxes.
	burst = 100
)

// run is a host on a simulated clock, which advances by one fix interval per round.
type run struct {
	people   *population.Population
	host     *hosting.Host
	clock    atomic.Int64 // Unix nanoseconds
	sent     int
	progress io.Writer
	reported time.Time
}

// Kith logs the population in, warms up for one round, measures, and checks the result.
func Kith(ctx context.Context, p *population.Population, o Options) (_ Result, err error) {
	r := &run{people: p, progress: o.Progress, reported: time.Now()}
	r.clock.Store(time.Now().UnixNano())
	metrics, clients, users, cfg := prometheus.NewRegistry(), newClients(p), user.Default(), host.Default()
	// scripts/alternate.sh pauses this process while another one prepares, which can take an hour.
	cfg.Now, cfg.HighWater, cfg.AdmitWait = r.now, 4096, 24*time.Hour
	newUser := func(id uint64, now time.Time) actors.Core {
		return user.New(&users, presence.UserID(id), model.Session(now.UnixMicro()))
	}
	specs := []host.Spec{{Kind: protocol.UserKind, Placement: host.Sharded, New: newUser}}
	r.host, err = hosting.Open(cfg, host.Ports{}, builtin.Ports{Clients: clients, Loader: loader{people: p}}, specs, metrics, nil)
	if err != nil {
		return Result{}, err
	}
	defer func() { err = errors.Join(err, r.host.Close(ctx)) }()
	running, stop := context.WithCancel(ctx)
	defer stop()
	go hugepage.Watch(running)
	empty := liveHeap()
	if err := errors.Join(r.login(ctx), r.round(ctx)); err != nil {
		return Result{}, err
	}
	fmt.Fprintln(o.Progress, "measuring") // scripts/alternate.sh waits for this line
	if o.Profile != nil {
		err = pprof.StartCPUProfile(o.Profile)
	}
	owed := metric(metrics, "kith_deliveries_total", "owed")
	result := Measure(func() (fixes int) {
		began, cycles := time.Now(), memory().NumGC
		for err == nil && (fixes == 0 || time.Since(began) < o.For || int(memory().NumGC-cycles) < o.Collections) {
			err = r.round(ctx)
			fixes += p.Users
		}
		return fixes
	})
	pprof.StopCPUProfile()
	if err != nil {
		return Result{}, err
	}
	live, decided := metric(metrics, "kith_fixes_total", "live"), metric(metrics, "kith_deliveries_total", "")
	if int(live) != r.sent+p.Users || int(decided) != r.sent*population.Degree {
		return Result{}, fmt.Errorf("%.0f of %d fixes were taken, with %.0f of %d friends considered", live, r.sent+p.Users, decided, r.sent*population.Degree)
	}
	result.Messages = (metric(metrics, "kith_deliveries_total", "owed") - owed) / float64(result.Fixes)
	result.BytesPerUser, result.Views = (liveHeap()-empty)/float64(p.Users), len(clients.views)
	result.InView, err = clients.check(p, r.sent/p.Users)
	return result, err
}

func (r *run) now() time.Time { return time.Unix(0, r.clock.Load()) }

func (r *run) login(ctx context.Context) error {
	for i := range r.people.Users {
		r.host.Start(address(i), &protocol.Attach{Conn: model.ConnID(i + 1), Device: model.DeviceID(strings.Clone("phone"))})
		r.report(i, 0)
		if (i+1)%(2*burst) == 0 {
			if err := r.host.Quiesce(ctx); err != nil {
				return err
			}
			r.clock.Add(int64(loginWindow) * 2 * burst / int64(r.people.Users))
			r.show("logins", i+1)
		}
	}
	r.clock.Add(int64(population.Interval / 2))
	return nil
}

// round sends one fix of every user, as fast as the host admits them.
func (r *run) round(ctx context.Context) error {
	for n := range r.people.Users {
		i, step := r.people.Sender(r.sent)
		if n%burst == 0 {
			if err := r.host.Admit(ctx, address(i)); err != nil {
				return err
			}
			r.clock.Add(int64(population.Interval) * burst / int64(r.people.Users))
			r.show("fixes of this round", n)
		}
		r.report(i, step)
		r.sent++
	}
	return r.host.Quiesce(ctx)
}

func (r *run) show(what string, done int) {
	if time.Since(r.reported) > 10*time.Second {
		r.reported = time.Now()
		fmt.Fprintf(r.progress, "%s: %d of %d\n", what, done, r.people.Users)
	}
}

func address(i int) actors.Address { return protocol.User(presence.UserID(i + 1)) }

func (r *run) report(i, step int) {
	now := r.clock.Load()
	m := new(struct {
		report protocol.Report
		batch  model.Batch
		fixes  [1]model.Fix
	})
	m.fixes[0] = model.Fix{
		At: r.people.At(i, step), Seq: uint64(step + 1), TS: presence.Millis(now / 1e6), Sent: presence.Millis(now / 1e6),
		Accuracy: 8, Altitude: presence.Unset(), Speed: population.Speed(i), Heading: float32((i + step) % 360), Battery: 0.8,
	}
	m.batch = model.Batch{User: presence.UserID(i + 1), Device: "phone", Conn: model.ConnID(i + 1), Fixes: m.fixes[:], Received: presence.Micros(now / 1e3)}
	m.report.Batch = &m.batch
	r.host.Send(address(i), &m.report)
}

// loader answers for the store. Nobody shares an area or meets strangers.
type loader struct {
	builtin.Loader
	people *population.Population
}

func (l loader) LoadFriends(_ context.Context, id presence.UserID) *protocol.FriendsLoaded {
	rows := make([]model.Friendship, population.Degree)
	for i, friend := range l.people.Friends(int(id - 1)) {
		rows[i] = model.Friendship{Friend: presence.UserID(friend + 1), Rev: 1}
	}
	return &protocol.FriendsLoaded{Self: presence.PublicID(population.Name(int(id - 1))), Friends: rows, AsOf: 1}
}

func (l loader) LoadFriend(_ context.Context, id, friend presence.UserID) *protocol.FriendLoaded {
	all := l.people.Friends(int(id - 1))
	return &protocol.FriendLoaded{Friendship: model.Friendship{Friend: friend, Rev: 1}, Friends: slices.Contains(all[:], int(friend-1))}
}
