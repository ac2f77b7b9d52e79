//go:build linux

// Command node measures full nodes in an ordinary hour (docs/benchmarks.md), and then their failures.
//
// Each node is a process that runs kith serve with default settings; a large cluster needs
// -set node.drain_within. This process plays the phones.
// Their WebSockets share one Unix socket for each node, since a process may not be able to open a file for
// each; -tcp uses real sockets instead. Phones whose turns fall into the same millisecond send together.
// Latency counts from the start of the millisecond in which a fix was due.
//
// The failures are drop (all connections end at once), drain (in a cluster, the node is then restarted)
// and kill. The CPU time of a login or reconnect includes refusals and the ordinary load meanwhile.
//
// The run fails, after printing all figures, if a fix is lost, if a view is wrong in the steady state or
// after a failure has been overcome, if a drop or drain causes a false gone, or if a drain is late.
// In a cluster, a drain must also hand over all users, without an error to a client.
// It also fails if 1 % of a killed node's returning users are shown as gone, or the others stay for a minute.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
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
	users, near, offline     int
	nodes, backlog           int
	settle, period, patience time.Duration
	tcp                      bool
	failures, cache, profile string
	settings                 []string // flags of kith serve
	people                   *population.Population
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
	flag.IntVar(&o.near, "near", 4, "how many of those 40 are in range, an even number; 40 is a festival")
	flag.IntVar(&o.offline, "offline", 20, "further friends of each user, who stay offline; 360 in the textbook population")
	flag.IntVar(&o.nodes, "nodes", 1, "nodes; one has SQLite, and several have PostgreSQL and Redis")
	flag.DurationVar(&o.settle, "settle", time.Minute, "the wait after the logins, and after each failure")
	flag.DurationVar(&o.period, "for", 5*time.Minute, "how long the steady state is measured; 0 skips it")
	flag.DurationVar(&o.patience, "patience", 20*time.Minute, "how long the phones may take to log in or return")
	flag.IntVar(&o.backlog, "backlog", 4096, "connections that may wait to be accepted, like net.core.somaxconn; further ones fail")
	flag.BoolVar(&o.tcp, "tcp", false, "use real sockets")
	flag.StringVar(&o.failures, "failures", "", "a `list` of drop, drain and kill, or none; by default drop for one node, and drain,kill for a cluster")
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
	if o.people, err = population.New(o.users, o.near); err != nil {
		return err
	}
	usual, possible := "drop", `^(none|false|drop|drain|drop,drain)$`
	if o.nodes > 1 {
		usual, possible = "drain,kill", `^(none|false|(drop,|drain,)*(drop|drain|kill))$`
	}
	if o.failures = cmp.Or(o.failures, usual); !regexp.MustCompile(possible).MatchString(o.failures) {
		return fmt.Errorf("with -nodes %d, -failures must match %s", o.nodes, possible)
	}
	if o.nodes < 1 || o.nodes == 2 || o.offline < 1 || o.offline > o.users || o.period != 0 && o.period < time.Second || o.backlog < 1 || o.backlog > maxBacklog {
		return errors.New("use one node or at least three, from 1 to -users offline friends, a period of 0 or at least 1s, and a backlog from 1 to 65535")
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
	if r.sleep(r.settle); r.period > 0 {
		defer fmt.Fprintln(out, r.steadyState())
	}
	r.checkFixes()
	for name := range strings.SplitSeq(o.failures, ",") {
		if fail := map[string]func(){"drop": r.drop, "drain": r.drain, "kill": r.kill}[name]; fail != nil {
			fail()
		}
	}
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
		*err = errors.Join(append(r.faults, v)...)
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
	for next := 0; next < r.users && time.Since(start) <= r.patience; r.sleep(5 * time.Millisecond) {
		c.locked(func() {
			for ; next < r.users && c.awaiting < atOnce; next++ {
				c.phones[next].start()
			}
		})
	}
	r.awaitLogins("cold logins", start, before)
	r.say("cold logins: %v", new(c.take()))
	if r.tcp {
		r.say("kernel memory: %.0f B per connection, for both ends", (kernelMemory()-kernel)/float64(r.users))
	}
}

// await waits until at most so many phones are missing. The crowd's lock guards missing.
func (r *run) await(start time.Time, missing *int, most int) {
	for n := r.users; n > most; r.sleep(50 * time.Millisecond) {
		if r.crowd.locked(func() { n = *missing }); time.Since(start) > r.patience {
			check(fmt.Errorf("%d phones are not logged in after %v: %v", n, r.patience, new(r.crowd.take())))
		}
	}
}

// awaitLogins reports the time and CPU until all but a thousandth of the phones are logged in, since some
// always begin a session, and the nodes have read their friendships. It then waits for all that have lost a connection.
func (r *run) awaitLogins(what string, start time.Time, before cpu) {
	r.await(start, &r.crowd.awaiting, r.users/1000)
	for r.scrape("kith_loads_queued")[0] > 0 {
		r.sleep(time.Second)
	}
	var logins float64
	r.crowd.locked(func() { logins = float64(r.crowd.logins) })
	r.say("%s: 99.9 %% are logged in after %.1f s; CPU in ms per login: %v", what, time.Since(start).Seconds(), r.cpu().since(before, logins/1000))
	r.await(start, &r.crowd.returning, 0)
	r.say("%s: all are logged in after %.1f s", what, time.Since(start).Seconds())
}

// steadyState returns the last line of the output.
func (r *run) steadyState() string {
	const collections, allocated = "go_gc_duration_seconds_count", "go_memstats_alloc_bytes_total"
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
