package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
	"github.com/kith-nearby/kith/registry"
)

// A member is a process with all that keeps a node in its cluster: the instance,
// the reaper, their registry and a Redis. In place of gossip it has a script, and
// in place of rooms a keeper; both are told what to do on its port.

// memberConfig is the argument of the command.
type memberConfig struct {
	Name, Redis, Stage string
	Liveness           registry.Config
	Pace               int           // of the reaper
	Exit               time.Duration // of the instance; 0 = as ever
}

// script is gossip that shows what it is told.
type script struct {
	mu      sync.Mutex
	members []registry.Life
	over    []registry.Seen // shown with the next Look
	nudged  []registry.Life
}

// shown is what a script is told: members, and those who are none any more.
type shown struct {
	Members []registry.Life
	Over    []registry.Seen
}

func (s *script) tell(what shown) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.members, s.over = what.Members, append(s.over, what.Over...)
}

// Look implements observations.
func (s *script) Look() registry.View {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := registry.View{On: true, Seen: s.over}
	s.over = nil
	for _, life := range s.members {
		v.Seen = append(v.Seen, registry.Seen{Life: life, Witness: registry.Alive})
	}
	return v
}

// Join implements observations.
func (s *script) Join(string) {}

// Nudge implements observations.
func (s *script) Nudge(life registry.Life) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nudged = append(s.nudged, life)
}

// memberState is what a member says of itself.
type memberState struct {
	Serves   bool     // a room would be served now
	NotReady string   // as /readyz would say
	Story    []string // what the keeper was told and did
	Rooms    int      // that it holds
	Peers    int
	Self     instance.Snapshot
	Reaper   *reaper.Snapshot
}

// life is what the member is now.
func (s *memberState) life() registry.Life { return s.Self.Life }

// order is something to be done with a room.
type order struct {
	Verb    string // "pin", "upsert", "delete"
	Room    presence.RoomID
	Peer    presence.PeerID
	Guest   presence.GuestID
	Version uint64
}

// memberProcess is the running member.
type memberProcess struct {
	place  *liveness.Place
	gossip *script
	keeper *keeper
	host   *host.Host
	ready  *status.Readiness
	failed chan error
}

// member is the command. It says where it listens on its output, and ends with a
// reason on its error output.
func member() {
	var c memberConfig
	err := json.Unmarshal([]byte(os.Args[1]), &c)
	if err == nil {
		err = runMember(&c)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "member:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func runMember(c *memberConfig) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	bridge, err := redisbridge.Open(ctx, redisbridge.Options{URL: c.Redis, Stage: c.Stage, Liveness: c.Liveness, Logger: log})
	if err != nil {
		return err
	}
	defer bridge.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	p := &memberProcess{gossip: &script{}, failed: make(chan error, 1)}
	p.place = liveness.NewPlace(bridge, p.gossip, c.Liveness, time.Now, log)
	p.ready = &status.Readiness{Ping: nothing, Fenced: p.place.Paused}
	p.ready.Set(status.Serving)
	p.keeper = newKeeper(bridge, c.Liveness)
	p.place.Changed = func(before, now *registry.Standing) {
		if now.Exit && !before.Exit {
			p.failed <- exitReason(now)
		}
		p.keeper.stands(before, now)
	}
	if err := p.open(c, "http://"+l.Addr().String(), log); err != nil {
		return err
	}
	server := &http.Server{Handler: p.routes()}
	go func() { _ = server.Serve(l) }()
	go p.keeper.run(ctx)
	p.place.Begin(ctx, p.host)
	fmt.Println("http://" + l.Addr().String())
	select {
	case err := <-p.failed:
		return err
	case <-signals:
	}
	leave, over := context.WithTimeout(context.Background(), 10*time.Second)
	defer over()
	p.host.Send(actors.Self, &actors.Drain{})
	left := p.keeper.leave(leave)
	retire, retired := task.Share(leave, task.EndShare)
	defer retired()
	return errors.Join(left, p.place.Retire(retire, p.host), p.host.Close(leave), server.Close())
}

// open starts the two actors' host, as Node.openHost does.
func (p *memberProcess) open(c *memberConfig, public string, log *slog.Logger) (err error) {
	reaps := reaper.Default()
	reaps.Config = c.Liveness
	if c.Pace > 0 {
		reaps.Pace = c.Pace
	}
	self := instance.Default()
	self.Config, self.Name, self.Exit = c.Liveness, c.Name, c.Exit
	self.Addresses.Public = public
	if err := errors.Join(reaps.Validate(), self.Validate()); err != nil {
		return err
	}
	hc := host.Default()
	hc.Shards = 1
	p.host, err = host.New(hc, host.Ports{
		Clients: nobody{}, Loader: nobody{}, Commander: p.place, Stander: p.place,
	}, map[actors.Kind]host.Factory{
		actors.ReaperKind:   func(uint64, time.Time) actors.Core { return reaper.New(&reaps, chance()) },
		actors.InstanceKind: func(uint64, time.Time) actors.Core { return instance.New(&self, chance()) },
	}, nil, log)
	return err
}

// nobody is the ports of a host without users.
type nobody struct{}

func (nobody) Welcome(presence.ConnID, *presence.Welcome)                         {}
func (nobody) Push(presence.ConnID, *presence.Change)                             {}
func (nobody) Notify(presence.ConnID, presence.Notice)                            {}
func (nobody) Close(presence.ConnID, presence.CloseCode)                          {}
func (nobody) LoadFriends(context.Context, presence.UserID) *actors.FriendsLoaded { return nil }

func (nobody) LoadFriend(_ context.Context, _, _ presence.UserID) *actors.FriendLoaded { return nil }

func (nobody) Remember(context.Context, presence.UserID, *actors.Remembering) *actors.Remembered {
	return nil
}

func (p *memberProcess) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(httpapi.InstanceHeader, p.place.Standing.Load().Instance.String())
	})
	mux.HandleFunc("GET /state", func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(p.state(r.Context()))
	})
	mux.HandleFunc("POST /gossip", func(w http.ResponseWriter, r *http.Request) {
		var what shown
		if err := json.NewDecoder(r.Body).Decode(&what); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		p.gossip.tell(what)
	})
	mux.HandleFunc("POST /orders", func(w http.ResponseWriter, r *http.Request) {
		var orders []order
		if err := json.NewDecoder(r.Body).Decode(&orders); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		_ = json.NewEncoder(w).Encode(p.keeper.carryOut(r.Context(), orders))
	})
	return mux
}

func (p *memberProcess) state(ctx context.Context) *memberState {
	s := &memberState{Serves: !p.place.Paused(), NotReady: p.ready.NotReady()}
	s.Story, s.Rooms, s.Peers = p.keeper.look()
	inspect := func(ask actors.Ask) actors.Message { return &actors.Inspect{Ask: ask} }
	self, _ := p.host.Ask(ctx, actors.Self, inspect)
	s.Self, _ = self.(instance.Snapshot)
	looks, _ := p.host.Ask(ctx, actors.Reaper, inspect)
	s.Reaper, _ = looks.(*reaper.Snapshot)
	return s
}

func (nobody) Permit(context.Context, presence.UserID, *actors.Permitting) *actors.Permitted {
	return &actors.Permitted{}
}
