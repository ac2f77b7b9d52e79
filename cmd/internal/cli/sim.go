package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

type simCommand struct {
	URL  string        `name:"url" placeholder:"URL" help:"URL of the node, such as http://HOST:8080; by default node.listen, or node.public_url if nothing listens there."`
	For  time.Duration `placeholder:"TIME" help:"How long to run; by default until Ctrl-C."`
	Seed uint64        `default:"1" help:"Random seed; the same seed gives the same people, friendships and routes."`

	Users    int     `default:"200" group:"People" help:"Number of users."`
	City     string  `group:"People" placeholder:"NAME" help:"Place all users in one city: NAME, NAME,COUNTRY or LAT,LNG."`
	Cities   int     `default:"10" group:"People" help:"Number of cities, chosen at random and weighted by population."`
	Scatter  float64 `default:"3000" group:"People" placeholder:"M" help:"Distance from the city centre, in metres (standard deviation)."`
	Friends  float64 `default:"20" group:"People" help:"Average number of friends per user."`
	SameCity float64 `default:"0.7" group:"People" help:"Fraction of friends who live in the same city, 0 to 1."`
	Graph    string  `group:"People" placeholder:"FILE.csv" help:"Read friendships from a file, one pair of ids per line, instead of generating them."`
	Prefix   string  `group:"People" placeholder:"TEXT" help:"Prefix of all user ids; by default derived from the population's settings."`

	Interval    time.Duration `default:"30s" group:"Behaviour" help:"Time between a user's reports."`
	TimeScale   float64       `default:"1" group:"Behaviour" help:"Speed-up factor for movement, reports and network dropouts."`
	Mix         string        `default:"still=40,walk=35,drive=20,train=5" group:"Behaviour" help:"Proportions of users who stay still, walk, drive and take trains."`
	Dropouts    float64       `default:"6" group:"Behaviour" help:"Network dropouts per user per hour."`
	Background  float64       `default:"0" group:"Behaviour" help:"Share of time with the map closed, 0 to 1. Above 0, clients also report rarely at rest."`
	Duplicates  float64       `default:"0.03" group:"Behaviour" help:"Fraction of fixes that are sent twice."`
	Late        float64       `default:"0.03" group:"Behaviour" help:"Fraction of fixes that are followed by an older one."`
	Coarse      float64       `default:"0.01" group:"Behaviour" help:"Fraction of fixes with an accuracy worse than 1 km."`
	Approximate float64       `default:"0.1" group:"Behaviour" help:"Fraction of phones that give only approximate locations, always or at times."`
	Joins       float64       `default:"100" group:"Behaviour" help:"New connections per second."`
	Strangers   float64       `group:"Behaviour" placeholder:"SHARE" help:"Fraction of users who are visible to nearby strangers, 0 to 1."`
	Radius      float64       `group:"Behaviour" placeholder:"M" help:"Radius that each user requests, in metres; by default the node's."`

	Tolerance time.Duration `default:"3s" group:"Behaviour" help:"Allowed delivery delay; raised to twice the worst delay of the last minute if that is longer."`

	APIKey     string `name:"api-key" group:"Friendships" placeholder:"KEY" help:"One of the node's auth.api_keys. Prefer KITH_AUTH_API_KEYS: other local users can see flags."`
	NoSetup    bool   `group:"Friendships" help:"Assume that the users and friendships exist; do not create or check them."`
	WriteGraph string `group:"Friendships" placeholder:"FILE.csv" help:"Only write the friendships, for kith import friends."`

	HDR         string     `name:"hdr" placeholder:"FILE" help:"Write both latency histograms to this file, in HdrHistogram's text format."`
	GraphFormat pairFormat `embed:"" group:"Format of the --graph file"`
	signing
}

// Help shows examples.
func (simCommand) Help() string {
	return `Simulated users move, report, lose their network and reconnect, each over their own
WebSocket. What they see is compared with the true positions: a missing, unexpected or
misplaced friend is a fault and sets the exit code to 1. The expected behaviour comes from
the configuration; for a remote node, pass its settings with --set presence.KEY=VALUE.

Tokens are signed with the node's auth.hs256_secret. Missing users and friendships are
created with one of auth.api_keys. For a large population, write the friendships to a file
and import it while the node is stopped.

Examples:

  kith sim --users 100 --for 5s --config kith.yaml
  kith sim --city Berlin --users 50 --interval 1s --dropouts 120 --for 5s --config kith.yaml
  kith sim --users 150 --write-graph friends.csv
  kith sim --graph friends.csv --no-setup --for 2s --config kith.yaml`
}

// Run simulates.
func (cmd *simCommand) Run(c *console) error {
	people, err := cmd.population(c)
	if err != nil {
		return err
	}
	if cmd.WriteGraph != "" {
		return cmd.writeGraph(c, people)
	}
	cfg, auth, err := cmd.load(c)
	if err != nil {
		return err
	}
	run, err := cmd.config(&cfg, auth, people, c.now)
	if err != nil {
		return usageError{err}
	}
	c.serve()
	ctx, stop := untilSignal(context.Background())
	defer stop()
	if !cmd.NoSetup {
		key, err := cmd.key(&cfg)
		if err != nil {
			return err
		}
		setup := simSetup{base: httpOf(run.URL), key: key, people: people, console: c}
		if run.Outsiders, err = setup.run(ctx); err != nil {
			return err
		}
	}
	mean, same := people.Friends()
	fmt.Fprintf(c.out, "%-14s %d in %d cities, with %.1f friends each, %.0f %% of them in the same city\n", "people", len(people.People), len(people.Cities), mean, 100*same)
	s, err := sim.New(run)
	if err != nil {
		return usageError{err}
	}
	r := watch(ctx, stop, c, s, cmd.For)
	r.Print(c.out)
	if err := cmd.writeHDR(&r); err != nil {
		return err
	}
	if err := r.Err(); err != nil {
		return err
	}
	if r.Pairs == 0 && people.Pairs > 0 {
		return errors.New("no pair of friends was connected long enough to be checked; run it longer (--for), and check the node's log")
	}
	return nil
}

func (cmd *simCommand) population(c *console) (*sim.Population, error) {
	m := sim.Make{
		Seed: cmd.Seed, Users: cmd.Users, Friends: cmd.Friends, SameCity: cmd.SameCity, Cities: cmd.Cities, Scatter: cmd.Scatter,
		Prefix: cmd.Prefix,
	}
	if cmd.City != "" {
		town, err := sim.FindCity(cmd.City)
		if err != nil {
			return nil, usageError{err}
		}
		m.Town = &town
	}
	if cmd.Prefix != "" && cmd.Prefix != "-" {
		if _, err := presence.ParsePublicID(cmd.Prefix + "x"); err != nil {
			return nil, usageError{fmt.Errorf("--prefix: %w", err)}
		}
	}
	if cmd.Graph != "" {
		var err error
		if m.Graph, err = readGraph(c, &cmd.GraphFormat, cmd.Graph); err != nil {
			return nil, err
		}
	}
	people, err := m.Population()
	if err != nil {
		return nil, usageError{err}
	}
	return people, nil
}

// mostPairs bounds a file of friendships.
const mostPairs = 5_000_000

func readGraph(c *console, format *pairFormat, path string) ([][2]string, error) {
	in, _, err := openInput(c, path)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	all := [][2]string{}
	for pair, err := range format.pairs(table.Decompress(in), notesTo(c.err)) {
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
		if len(all) >= mostPairs {
			return nil, fmt.Errorf("read %s: it has more than %d pairs", path, mostPairs)
		}
		all = append(all, [2]string{string(pair.A), string(pair.B)})
	}
	return all, nil
}

func (cmd *simCommand) config(cfg *config.Config, auth *edge.Auth, people *sim.Population, now func() time.Time) (sim.Config, error) {
	url, err := socketURL(cmd.URL, cfg)
	if err != nil {
		return sim.Config{}, err
	}
	mix, err := sim.ParseMix(cmd.Mix)
	run := sim.Config{
		URL: url, People: people, Seed: cmd.Seed, For: cmd.For, Interval: cmd.Interval, TimeScale: cmd.TimeScale, Joins: cmd.Joins,
		Mix: mix, Flaws: sim.Flaws{Duplicates: cmd.Duplicates, Late: cmd.Late, Coarse: cmd.Coarse, Approximate: cmd.Approximate}, Dropouts: cmd.Dropouts, Background: cmd.Background, Radius: cmd.Radius,
		Judge: true, Tolerance: cmd.Tolerance, Grace: cfg.Presence.OfflineGrace, Stale: cfg.Presence.StaleAfter,
		Token: func(user string) (string, error) { return auth.Issue(presence.PublicID(user), simTTL, now()) },
	}
	if cmd.Strangers > 0 {
		run.Strangers = func(user string) (name string, meets bool) { return user, meetsStrangers(user, cmd.Strangers) }
	}
	if cfg.Presence.MaxSpeedMPS > 0 {
		run.Hold = cfg.Presence.JumpHold
	}
	return run, errors.Join(err, run.Validate())
}

// simTTL is how long the tokens of simulated people hold.
const simTTL = 24 * time.Hour

func (cmd *simCommand) key(cfg *config.Config) (string, error) {
	if cmd.APIKey != "" {
		return cmd.APIKey, nil
	}
	if len(cfg.Auth.APIKeys) > 0 {
		return cfg.Auth.APIKeys[0].Reveal(), nil
	}
	return "", usageError{errors.New("creating friendships requires one of the node's auth.api_keys: set KITH_AUTH_API_KEYS, or import them with --write-graph and kith import friends, and use --no-setup")}
}

func (cmd *simCommand) writeGraph(c *console, people *sim.Population) error {
	var text bytes.Buffer
	text.WriteString("a,b\n")
	_ = people.Each(func(a, b string) error {
		text.WriteString(a + "," + b + "\n")
		return nil
	})
	if err := os.WriteFile(cmd.WriteGraph, text.Bytes(), 0o666); err != nil {
		return err
	}
	_, err := fmt.Fprintf(c.out, "%d friendships of %d people; import them with: kith import friends %s\n", people.Pairs, len(people.People), cmd.WriteGraph)
	return err
}

func (cmd *simCommand) writeHDR(r *sim.Result) error {
	if cmd.HDR == "" {
		return nil
	}
	f, err := os.Create(cmd.HDR)
	if err != nil {
		return err
	}
	return errors.Join(r.Distributions(f), f.Close())
}

// Times of what a run shows of itself.
const (
	simShow = 500 * time.Millisecond // in a terminal
	simSay  = 10 * time.Second       // elsewhere
)

// watch runs s and says how it goes: in a terminal in one line, with a bar if
// the end is known, elsewhere a line now and then.
func watch(ctx context.Context, second context.CancelFunc, c *console, s *sim.Sim, whole time.Duration) sim.Result {
	done := make(chan sim.Result, 1)
	go func() { done <- s.Run(ctx) }()
	every := simSay
	if terminal(c.err) {
		every = simShow
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	show := lineShower(c.err, whole)
	before := s.Result()
	interrupted := ctx.Done()
	for {
		select {
		case r := <-done:
			show("", 0)
			return r
		case <-interrupted:
			interrupted = nil
			second() // the next signal ends the process
		case <-tick.C:
			r := s.Result()
			show(r.Line(&before), r.Took)
			before = r
		}
	}
}

// lineShower shows lines; "" = there are no more.
func lineShower(w io.Writer, whole time.Duration) func(line string, at time.Duration) {
	switch {
	case !terminal(w):
		return func(line string, _ time.Duration) {
			if line != "" {
				fmt.Fprintln(w, line)
			}
		}
	case whole == 0:
		return func(line string, _ time.Duration) { fmt.Fprintf(w, "\r\x1b[K%s", line) }
	}
	bar := progressbar.NewOptions64(int64(whole), progressbar.OptionSetWriter(behind(w)), progressbar.OptionClearOnFinish(),
		progressbar.OptionSetPredictTime(false), progressbar.OptionSetWidth(8), progressbar.OptionThrottle(simShow/5), progressbar.OptionShowDescriptionAtLineEnd())
	return func(line string, at time.Duration) {
		if line == "" {
			_ = bar.Finish()
			return
		}
		bar.Describe(line)
		_ = bar.Set64(min(int64(at), int64(whole)-1))
	}
}

// meetsStrangers is always the same for a user, and true for about that share of them.
func meetsStrangers(user string, share float64) bool {
	h := fnv.New32a()
	_, _ = h.Write([]byte(user))
	return float64(h.Sum32()%1000) < share*1000
}
