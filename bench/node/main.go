//go:build linux

// Command node measures full nodes in an ordinary hour (docs/benchmarks.md), and then their failures.
//
// Each node is a process that runs kith serve with default settings, except that it has no limit on
// connections per second, and the node.drain_within that it would advise. This process plays the phones.
// Their WebSockets share one Unix socket for each node, since a process may not be able to open a file for
// each; -tcp uses real sockets instead. Phones whose turns fall into the same millisecond send together.
// Latency counts from the start of the millisecond in which a fix was due.
//
// After the steady state, a single node loses all connections at once. In a cluster, one node is
// drained and restarted, and then another is killed.
//
// The run fails if a fix is lost, if a view is wrong in the steady state or after a failure has
// been overcome, or if the drain is late or causes a false gone.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"sync"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

var (
	background  = context.Background()
	errUnsteady = errors.New("the steady state had false gones, wrong views, failed connections or errors")
)

type options struct {
	users, offline, nodes int
	settle, period        time.Duration
	tcp, failures         bool
	cache, profile        string
	settings              []string // flags of kith serve
	people                *population.Population
}

type run struct {
	options
	ctx       context.Context
	out       io.Writer
	dir       string
	env       []string
	crowd     *crowd
	started   []*server
	databases []*servers.Process // PostgreSQL and Redis
	faults    []error
}

func main() {
	if len(os.Args) > 1 && os.Args[1] == "serve" {
		serve()
	}
	var o options
	flag.IntVar(&o.users, "users", 250_000, "users, a multiple of 200; each has 40 friends among them")
	flag.IntVar(&o.offline, "offline", 20, "further friends of each user, who stay offline; 360 in the textbook population")
	flag.IntVar(&o.nodes, "nodes", 1, "nodes; one has SQLite, and several have PostgreSQL and Redis")
	flag.DurationVar(&o.settle, "settle", time.Minute, "the wait after the logins, and after each failure")
	flag.DurationVar(&o.period, "for", 5*time.Minute, "how long the steady state is measured")
	flag.BoolVar(&o.tcp, "tcp", false, "use real sockets")
	flag.BoolVar(&o.failures, "failures", true, "run the failures")
	flag.StringVar(&o.cache, "cache", "bin/bench-node", "the directory that keeps filled databases")
	flag.StringVar(&o.profile, "cpuprofile", "", "write a CPU profile of the first node's steady state to this `file`")
	flag.Func("set", "a `key=value` of the nodes; repeatable", func(s string) error {
		o.settings = append(o.settings, "--set", s)
		return nil
	})
	flag.Parse()
	runtime.GOMAXPROCS(1) // the phones share one lock, and should leave the processors to the nodes
	debug.SetGCPercent(300)
	ctx, stop := signal.NotifyContext(background, syscall.SIGINT, syscall.SIGTERM)
	err := measure(ctx, o, os.Stdout)
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "node:", err)
		os.Exit(1)
	}
}

func measure(ctx context.Context, o options, out io.Writer) (err error) {
	if o.people, err = population.New(o.users, 4); err != nil {
		return err
	}
	if o.nodes < 1 || o.nodes == 2 || o.offline < 1 || o.offline > o.users || o.period < time.Second {
		return errors.New("use one node or at least three, from 1 to -users offline friends, and a period of at least 1s")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &run{options: o, ctx: ctx, out: out, dir: must(os.MkdirTemp("", "kith-bench-node-"))}
	r.crowd = &crowd{options: &r.options, phones: make([]phone, o.users), lines: map[uint32]*line{}}
	defer r.stop(&err)
	r.env = r.startDatabases()
	for i := range o.nodes {
		r.startNode(i)
	}
	r.logIn()
	result := r.steadyState()
	r.checkFixes()
	switch first := r.started[0]; {
	case !o.failures:
	case o.nodes == 1:
		r.failure("all connections dropped", func() { r.crowd.drop(first) })
	default:
		r.drain(first)
		r.startNode(0)
		r.failure("kill", func() {
			check(r.started[1].cmd.Process.Kill())
			r.crowd.remove(r.started[1])
			r.crowd.drop(r.started[1])
		})
	}
	if o.failures {
		r.checkFixes()
	}
	fmt.Fprintln(out, result)
	return errors.Join(r.faults...)
}

func (r *run) checkFixes() {
	lost := r.crowd.lostFixes()
	r.expect(lost == 0, "fixes were lost")
	r.say("%d fixes lost", lost)
}

// stop ends all processes, and turns the panic of check into an error.
func (r *run) stop(err *error) {
	r.crowd.locked(func() { r.crowd.ended = true })
	for _, s := range r.started {
		_ = s.cmd.Process.Kill()
		<-s.exited
	}
	for _, p := range r.databases {
		p.Stop()
	}
	_ = os.RemoveAll(r.dir)
	switch v := recover().(type) {
	case nil:
	case runtime.Error:
		panic(v)
	case error:
		*err = v
	}
}

// logIn starts the phones as fast as the nodes take them.
func (r *run) logIn() {
	const atOnce = 1000
	c, start, before, kernel := r.crowd, time.Now(), r.cpu(), kernelMemory()
	for i := range c.phones {
		c.phones[i] = phone{crowd: c, user: i}
	}
	r.say("logging in")
	go c.tick(r.ctx)
	for next := 0; next < r.users; r.sleep(5 * time.Millisecond) {
		c.locked(func() {
			for ; next < r.users && c.awaiting < atOnce; next++ {
				c.phones[next].start()
			}
		})
	}
	r.awaitLogins()
	t := c.take()
	r.say("logins: %.0f s; CPU in ms per login: %v\n\t%v", time.Since(start).Seconds(), r.cpu().since(before, float64(t.logins)/1000), &t)
	if r.tcp {
		r.say("kernel memory: %.0f B per connection, for both ends", (kernelMemory()-kernel)/float64(r.users))
	}
}

// awaitLogins returns when all but a thousandth of the phones are logged in, since some always
// begin a session, and the nodes have read their friendships.
func (r *run) awaitLogins() {
	for limit, awaiting := time.Now().Add(20*time.Minute), r.users; awaiting > r.users/1000; r.sleep(50 * time.Millisecond) {
		if r.crowd.locked(func() { awaiting = r.crowd.awaiting }); time.Now().After(limit) {
			check(fmt.Errorf("%d phones cannot log in", awaiting))
		}
	}
	for r.scrape("kith_loads_queued")[0] > 0 {
		r.sleep(time.Second)
	}
}

// steadyState returns the last line of the output.
func (r *run) steadyState() string {
	const collections, allocated = "go_gc_duration_seconds_count", "go_memstats_alloc_bytes_total"
	r.sleep(r.settle)
	r.crowd.take()
	var profiling sync.WaitGroup
	var profile []byte
	var profileErr error
	if r.profile != "" {
		profiling.Go(func() {
			profile, profileErr = get(r.started[0].admin, fmt.Sprintf("/debug/pprof/profile?seconds=%.0f", r.period.Seconds()), "")
		})
	}
	first, before, start := r.scrape(collections, allocated), r.cpu(), time.Now()
	var online, userHours float64
	for last := start; time.Since(start) < r.period; last = time.Now() {
		r.sleep(min(15*time.Second, r.period-time.Since(start)))
		online = r.scrape("kith_connections")[0]
		userHours += online * time.Since(last).Hours()
	}
	used, steady, last := r.cpu().since(before, userHours/1000), r.crowd.take(), r.scrape(collections, allocated, "process_resident_memory_bytes")
	r.say("steady state: %.0f online, %.0f collections, %.0f kB allocated per user and hour; CPU in ms per user and hour: %v\n\t%v",
		online, last[0]-first[0], (last[1]-first[1])/userHours/1000, used, &steady)
	if profiling.Wait(); r.profile != "" {
		check(errors.Join(profileErr, os.WriteFile(r.profile, profile, 0o600)))
	}

	r.crowd.take()
	start = time.Now()
	for _, s := range r.crowd.servers() {
		for range 2 { // the second collection empties the pools
			must(get(s.admin, "/debug/pprof/heap?gc=1", ""))
			must(get(s.admin, "/metrics", ""))
		}
	}
	live, forced := r.scrape("go_memstats_heap_alloc_bytes", "go_memstats_stack_inuse_bytes"), r.crowd.take()
	r.say("during two collections and scrapes of each node, %.1f s:\n\t%v", time.Since(start).Seconds(), &forced)
	var own runtime.MemStats
	runtime.ReadMemStats(&own)
	r.say("memory per user, B: nodes' live heap %.0f, stacks %.0f, resident %.0f; all of the clients %.0f",
		live[0]/online, live[1]/online, last[2]/online, float64(own.Sys)/online)
	for _, t := range []tally{steady, forced} {
		if t.falseGones+t.wrongViews+t.failed+t.errors > 0 {
			r.faults = append(r.faults, errUnsteady)
		}
	}
	return fmt.Sprintf("users=%d p99_ms=%.1f heap_per_user=%.0f cpu_ms_per_user_hour=%.1f", r.users, steady.ms(0.99), live[0]/online, used.nodes)
}

func (r *run) drain(s *server) {
	t := r.failure("drain", func() {
		start := time.Now()
		r.crowd.remove(s)
		check(s.cmd.Process.Signal(syscall.SIGTERM))
		<-s.exited
		r.say("the node has ended after %.1f s: %v", time.Since(start).Seconds(), s.cmd.ProcessState)
	})
	r.expect(s.cmd.ProcessState.Success() && t.falseGones == 0, "the drain was late, or caused false gones")
}

// failure returns what the phones saw until the nodes had settled. All views must be right after that.
func (r *run) failure(what string, cause func()) tally {
	r.crowd.take()
	start := time.Now()
	r.say("%s: begins", what)
	cause()
	r.awaitLogins()
	back := time.Since(start)
	r.sleep(r.settle * 2 / 3)
	during := r.crowd.take()
	r.sleep(r.settle / 3)
	after := r.crowd.take()
	r.say("%s: 99.9 %% are logged in after %.0f s\n\t%v\n\tafterwards: %v", what, back.Seconds(), &during, &after)
	r.expect(after.falseGones+after.wrongViews == 0, what+": views stayed wrong")
	return during
}

func (r *run) expect(ok bool, fault string) {
	if !ok {
		r.faults = append(r.faults, errors.New(fault))
	}
}

func (r *run) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-r.ctx.Done():
		check(r.ctx.Err())
	}
}

func (r *run) say(format string, args ...any) {
	fmt.Fprintf(r.out, time.Now().Format(time.TimeOnly)+" "+format+"\n", args...)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
