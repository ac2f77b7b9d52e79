package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/backing"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

const (
	// MaxNodes is the largest number of nodes in a demo.
	MaxNodes = 9
	// away is how long a killed or drained node stays dead.
	away = 30 * time.Second
)

// devNodes is several nodes of this process, which answer at one address. They share a
// store and a Redis, and any of them but the last may be killed or drained.
type devNodes struct {
	cfg       config.Config // of each, but for its name and ports
	opt       node.Options
	common    *backing.Parts
	stopRedis func() // nil = redis.url is set
	secret    []byte // of gossip and links

	public, admin string // HOST:PORT of the two proxies
	proxies       []*http.Server

	returns context.Context // over once no dead node is to return
	stop    context.CancelFunc
	tasks   sync.WaitGroup

	drainOnce, forceOnce   sync.Once
	drainAsked, forceAsked chan struct{}
	failed                 chan error // has room for one of each task that may fail

	mu    sync.Mutex
	nodes []devNode
	turn  int // the node that gets the next request
}

// devNode is a node by its name. When it returns, it is another instance.
type devNode struct {
	name  string
	admin string       // HOST:PORT
	run   *node.Node   // nil = dead or draining
	way   http.Handler // to run
	back  time.Time    // when a dead one returns
	ended chan struct{}

	draining *node.Node // only its operator still reaches it
}

// openNodes opens n nodes with the same configuration.
func openNodes(ctx context.Context, cfg config.Config, opt node.Options, n int) (_ *devNodes, err error) {
	d := &devNodes{
		cfg: cfg, opt: opt, nodes: make([]devNode, n),
		drainAsked: make(chan struct{}), forceAsked: make(chan struct{}), failed: make(chan error, 1),
		secret: make([]byte, 32),
	}
	for i := range d.nodes {
		d.nodes[i].name = fmt.Sprintf("n%d", i+1)
	}
	_, _ = rand.Read(d.secret) // never fails
	d.returns, d.stop = context.WithCancel(context.Background())
	defer func() {
		if err != nil {
			err = errors.Join(err, d.Close(ctx))
		}
	}()
	if cfg.Redis.URL == "" {
		if d.cfg.Redis.URL, d.stopRedis, err = startRedis(); err != nil {
			return d, err
		}
	}
	if d.common, err = backing.Open(ctx, &d.cfg, opt.Log, nil, nil, nil); err != nil {
		return d, err
	}
	if d.public, err = d.serve(cfg.Node.Listen, d.handler()); err != nil {
		return d, fmt.Errorf("%w; choose another address with node.listen", err)
	}
	if d.admin, err = d.serve(cfg.Node.Admin, http.HandlerFunc(d.forwardAdmin)); err != nil { // ListenNear then gives n1 a free port
		return d, fmt.Errorf("%w; choose another address with node.admin", err)
	}
	d.cfg.Node.Listen, d.cfg.Node.PublicURL = "127.0.0.1:0", ""
	host, port, _ := net.SplitHostPort(cfg.Node.Admin)
	first, _ := strconv.Atoi(port)
	for i := range d.nodes {
		if first != 0 {
			port = strconv.Itoa(min(first+i, 65535))
		}
		d.nodes[i].admin = net.JoinHostPort(host, port)
		if err = d.open(ctx, &d.nodes[i]); err != nil {
			return d, err
		}
	}
	return d, nil
}

// serve runs a proxy until Close, and returns its address.
func (d *devNodes) serve(addr string, h http.Handler) (string, error) {
	ln, err := d.opt.Listen(addr)
	if err != nil {
		return "", err
	}
	server := edge.NewServer(h, d.opt.Log)
	server.WriteTimeout = 0 // a trace streams; the nodes limit other responses
	d.proxies = append(d.proxies, server)
	d.tasks.Go(func() {
		if err := server.Serve(ln); !errors.Is(err, http.ErrServerClosed) {
			d.fail(err)
		}
	})
	return config.Reachable(ln.Addr().String()), nil
}

// open starts a node that is dead.
func (d *devNodes) open(ctx context.Context, as *devNode) error {
	cfg := d.cfg
	cfg.Node.Name, cfg.Node.Admin = as.name, as.admin
	opt := d.opt
	opt.Command.Parts, opt.Command.Cluster = d.common, &membership.Override{Secret: d.secret}
	n, err := node.Open(ctx, cfg, opt)
	if err != nil {
		return fmt.Errorf("node %s: %w", as.name, err)
	}
	ended := make(chan struct{})
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.returns.Err(); err != nil { // Close was called meanwhile, and does not know this node
		n.Kill()
		return err
	}
	d.tasks.Go(func() { d.heed(as, n, ended) })
	as.admin = strings.TrimPrefix(n.AdminURL(), "http://") // where it returns, too
	as.run, as.way, as.ended = n, wayTo(n.PublicURL()), ended
	return nil
}

// heed carries out what a node asks for, until it has ended. A drain of the last node ends the demo.
func (d *devNodes) heed(as *devNode, n *node.Node, ended <-chan struct{}) {
	for drain := n.DrainAsked(); ; {
		select {
		case <-drain:
			if d.drain(as, n) {
				return
			}
			d.drainOnce.Do(func() { close(d.drainAsked) })
			drain = nil
		case <-n.ForceAsked():
			d.forceOnce.Do(func() { close(d.forceAsked) })
			return
		case err := <-n.Failed():
			d.fail(err)
			return
		case <-ended:
			return
		}
	}
}

// drain drains a node, and has it return later. It does nothing and returns false if no other node runs.
func (d *devNodes) drain(as *devNode, n *node.Node) bool {
	d.mu.Lock()
	isRunning := as.run == n
	isLast := d.running() == 1
	if isRunning && !isLast {
		as.retire()
		as.draining = n
	}
	d.mu.Unlock()
	switch {
	case !isRunning: // it has just been killed
		return true
	case isLast:
		return false
	}
	ctx, cancel := context.WithTimeout(d.returns, d.cfg.Node.DrainWithin)
	defer cancel()
	d.tasks.Go(func() {
		select {
		case <-n.ForceAsked():
			cancel()
		case <-ctx.Done():
		}
	})
	if err := n.Close(ctx); err != nil && d.returns.Err() == nil {
		d.opt.Log.Warn("the drain was incomplete", "node", as.name, "err", err)
	}
	d.mu.Lock()
	as.draining, as.back = nil, time.Now().Add(away)
	d.mu.Unlock()
	d.revive(as)
	return true
}

// running counts the nodes that take requests. The caller holds mu.
func (d *devNodes) running() (n int) {
	for i := range d.nodes {
		if d.nodes[i].run != nil {
			n++
		}
	}
	return n
}

// retire takes a running node out of service. The caller holds mu.
func (as *devNode) retire() {
	as.run, as.way, as.back = nil, nil, time.Now().Add(away)
	close(as.ended)
}

// fail says why the nodes cannot go on. One reason is enough.
func (d *devNodes) fail(err error) {
	select {
	case d.failed <- err:
	default:
	}
}

// errStays is why a node is not killed.
type errStays string

func (e errStays) Error() string { return string(e) }

// kill cuts a node off, as the end of its process would, and has it return later.
func (d *devNodes) kill(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var as *devNode
	for i := range d.nodes {
		if n := &d.nodes[i]; n.run != nil && n.name == name {
			as = n
		}
	}
	switch {
	case as == nil || d.returns.Err() != nil:
		return errStays(fmt.Sprintf("No node named %q is running.", name))
	case d.running() == 1:
		return errStays(name + " is the last running node and cannot be killed.")
	}
	n := as.run
	as.retire()
	d.tasks.Go(func() {
		n.Kill()
		d.revive(as)
	})
	return nil
}

// revive opens a dead node when its time has come.
func (d *devNodes) revive(as *devNode) {
	for {
		d.mu.Lock()
		back := as.back
		d.mu.Unlock()
		if !task.Pause(d.returns, time.Until(back)) {
			return
		}
		err := d.open(d.returns, as)
		if err == nil || d.returns.Err() != nil {
			return
		}
		d.opt.Log.Warn("cannot restart a node yet", "node", as.name, "err", err)
		d.mu.Lock()
		as.back = time.Now().Add(away)
		d.mu.Unlock()
	}
}

// Close quits all nodes, and then ends what they share.
func (d *devNodes) Close(context.Context) error {
	d.stop()
	var all sync.WaitGroup
	var errs []error
	d.mu.Lock()
	for i := range d.nodes {
		if n := d.nodes[i]; n.run != nil {
			close(n.ended)
			all.Go(n.run.Quit)
		}
		d.nodes[i].run, d.nodes[i].way = nil, nil
	}
	d.mu.Unlock()
	all.Wait()
	for _, server := range d.proxies {
		errs = append(errs, server.Close())
	}
	d.tasks.Wait()
	if d.common != nil {
		errs = append(errs, d.common.Close())
	}
	if d.stopRedis != nil {
		d.stopRedis()
	}
	return errors.Join(errs...)
}

// DrainAsked is closed when the operator asks for a drain of the last running node.
func (d *devNodes) DrainAsked() <-chan struct{} { return d.drainAsked }

// ForceAsked is closed when the operator asks for that a second time.
func (d *devNodes) ForceAsked() <-chan struct{} { return d.forceAsked }

// Failed delivers an error when the nodes cannot go on.
func (d *devNodes) Failed() <-chan error { return d.failed }

// ImportFriends makes friends of all pairs, see backing.Parts.
func (d *devNodes) ImportFriends(ctx context.Context, pairs iter.Seq2[store.Pair, error]) error {
	return d.common.ImportFriends(ctx, pairs)
}

// SetCards gives people names and colours, see backing.Parts.
func (d *devNodes) SetCards(ctx context.Context, people []model.Person) error {
	return d.common.SetCards(ctx, people)
}

// PublicURL is where all nodes are reached.
func (d *devNodes) PublicURL() string { return "http://" + d.public }

// SocketURL is the URL of the WebSocket.
func (d *devNodes) SocketURL() string { return "ws://" + d.public + "/v1/ws" }

// AdminURL leads to the first node that runs or drains.
func (d *devNodes) AdminURL() string { return "http://" + d.admin }
