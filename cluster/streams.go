package cluster

import (
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/sys/rawio"
)

// window is how much a node sends before the other one has taken any of it, in bytes.
const window = 1 << 20

// Streams carries batches of bytes between this node and others, in order, on one stream for each
// pair of nodes. Of two, the one whose name sorts first dials.
type Streams struct {
	cfg      Config
	receiver Receiver
	metrics  *linkMetrics
	keys     []keys
	port     *port
	cut      context.CancelFunc // closes every connection
	address  string
	watchdog watchdog
	work     sync.WaitGroup

	mu     sync.Mutex
	ended  bool
	self   registry.Life
	peers  map[mesh.Node]*peer     // at most MaxOthers
	silent map[mesh.Node]time.Time // since when, of the nodes without a stream; at most MaxOthers
	known  mesh.Nodes              // the members of the latest view
	used   mesh.Nodes              // those of them that have had a peer, or lost a batch for lack of one
}

// OpenStreams listens. There is a stream to nobody before Follow.
func OpenStreams(cfg Config, r Receiver) (*Streams, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	keys, err := cfg.keys()
	if err != nil {
		return nil, err
	}
	metrics, err := newLinkMetrics(cfg.Metrics)
	if err != nil {
		return nil, fmt.Errorf("cluster: metrics: %w", err)
	}
	l, address, err := cfg.listenLink()
	if err != nil {
		return nil, err
	}
	s := &Streams{cfg: cfg, receiver: r, metrics: metrics, address: address, peers: map[mesh.Node]*peer{}}
	ctx, cut := context.WithCancel(context.Background())
	s.keys, s.port, s.cut = keys, newPort(ctx, l, keys), cut
	s.watchdog = watchdog{sleep: rawio.Sleep, work: &s.work, watched: map[*reader]time.Time{}}
	if cfg.Network != nil { // a sleep in the kernel would not follow virtual time
		s.watchdog.sleep = time.Sleep
	}
	s.port.protocols[directProtocol] = s.acceptDirect
	s.work.Go(s.port.serve)
	return s, nil
}

func (s *Streams) acceptDirect(_ context.Context, secure *tls.Conn) {
	in := s.newDirect(secure)
	s.work.Go(func() {
		defer in.abort()
		_ = s.accept(in) // the dialer logs repeated failures
	})
}

// Listener accepts the connections that other nodes open with Dial. Kill and Close close
// it and all its connections.
func (s *Streams) Listener() net.Listener { return s.port.conns }

// Dial opens an encrypted, mutually authenticated connection to the Listener of a member.
// The connection is closed when that node ceases to be a member.
func (s *Streams) Dial(ctx context.Context, to mesh.Node) (net.Conn, error) {
	p := s.peer(to)
	if p == nil || p.process.ctx.Err() != nil {
		return nil, ErrGone
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.process.ctx, cancel)()
	secure, err := dial(ctx, s.cfg.Network, s.keys, p.address, connProtocol)
	if err != nil {
		return nil, fmt.Errorf("cluster: connect to %s: %w", p.life.Name, err)
	}
	return own(p.process.ctx, secure), nil
}

// Address is where others reach this link.
func (s *Streams) Address() string { return s.address }

// Follow takes the view of Members, which says with whom to have a stream.
func (s *Streams) Follow(v *View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return
	}
	used := s.used
	s.known, s.used = mesh.Nodes{}, mesh.Nodes{}
	for i := range v.Others {
		if m := &v.Others[i]; m.Here() {
			s.known.Add(m.Node)
			if used.Has(m.Node) {
				s.used.Add(m.Node)
			}
		}
	}
	continuing := map[mesh.Node]process{}
	for n, p := range s.peers {
		switch m := v.Find(n); {
		case m == nil || !m.Here() || m.Link != p.address || v.Self.Name == "":
			p.process.cancel()
		case s.self != v.Self.Life || m.Life != p.life:
			continuing[n] = p.process
		default:
			continue
		}
		p.cancel()
		delete(s.peers, n)
	}
	if s.self = v.Self.Life; s.self.Name == "" {
		return
	}
	for i := range v.Others {
		m := &v.Others[i]
		if !m.Here() || m.Link == "" || s.peers[m.Node] != nil {
			continue
		}
		p := newPeer(s, m)
		p.newcomer = !s.used.Has(m.Node)
		s.used.Add(m.Node)
		if p.process = continuing[m.Node]; p.process.ctx == nil {
			p.process.ctx, p.process.cancel = context.WithCancel(s.port.ctx)
		}
		s.peers[m.Node] = p
		p.awaitFirstStream()
		if before(p.self, p.life) {
			s.work.Go(p.dial)
		}
	}
}

func (s *Streams) over() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ended
}

func (s *Streams) peer(n mesh.Node) *peer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peers[n]
}

// carrier is peer for a caller that drops a batch if there is none.
func (s *Streams) carrier(n mesh.Node) *peer {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known.Has(n) {
		s.used.Add(n)
	}
	return s.peers[n]
}

// Up reports whether there is a stream to a node.
func (s *Streams) Up(to mesh.Node) bool {
	p := s.peer(to)
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.stream != nil
}

// Responsive reports whether there is a stream to a node, and no keepalive is overdue on it. A
// stream whose packets are dropped stays Up for much longer.
func (s *Streams) Responsive(to mesh.Node) bool {
	p := s.peer(to)
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.stream != nil && p.stream.socket.silentFor() < s.cfg.Keepalive*3/2
}

// Send sends a batch, after all before. It waits while the other node takes nothing or is out of
// reach, until it is no member or is given up. Then it fails, and the batch is lost. Its memory may
// be used again at once.
func (s *Streams) Send(to mesh.Node, batch []byte) error {
	if len(batch) > MaxBatch {
		return ErrSize
	}
	p := s.carrier(to)
	if p == nil {
		return ErrGone
	}
	return p.send(batch)
}

// Enqueue is like Send, but never waits, and takes the batch only if the stream is idle. If it
// does, the caller must call Flush.
func (s *Streams) Enqueue(to mesh.Node, batch []byte) bool {
	p := s.peer(to)
	return p != nil && len(batch) <= MaxBatch && p.enqueue(batch)
}

// Flush writes the batch of Enqueue on the caller's goroutine, as far as the kernel takes it at
// once. It never waits.
func (s *Streams) Flush(to mesh.Node) {
	if p := s.peer(to); p != nil {
		p.flush()
	}
}

// Lost says that something meant for that node was dropped before it came here. Both nodes are told to resync.
func (s *Streams) Lost(to mesh.Node) {
	if p := s.carrier(to); p != nil {
		p.mu.Lock()
		p.count.Out()
		p.mu.Unlock()
		s.resync(to)
	}
}

func (s *Streams) resync(with mesh.Node) {
	s.metrics.resyncs.Inc()
	s.receiver.Resync(with)
}

func (s *Streams) meet(with mesh.Node) {
	r, ok := s.receiver.(meetingReceiver)
	if !ok {
		s.resync(with)
		return
	}
	s.metrics.resyncs.Inc()
	r.FirstStream(with)
}

// expected is the peer that says hello, if it means this life of this node.
func (s *Streams) expected(h *hello) *peer {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.peers {
		if !s.ended && p.life == h.From && p.self == h.To {
			return p
		}
	}
	return nil
}

// Close takes and sends nothing new, waits until what was sent has arrived or ctx
// ends, and ends as Kill does.
func (s *Streams) Close(ctx context.Context) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		var all sync.WaitGroup
		for _, p := range s.end() {
			all.Go(p.close)
		}
		all.Wait()
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
	s.Kill()
	<-done
}

// end takes nobody new, and returns who is there.
func (s *Streams) end() (all []*peer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	for _, p := range s.peers {
		all = append(all, p)
	}
	return all
}

// Kill cuts all streams at once, and returns when nothing of the link runs any more.
func (s *Streams) Kill() {
	for _, p := range s.end() {
		p.cancel()
	}
	_ = s.port.tcp.Close()
	s.cut()
	s.work.Wait()
}

// pause waits for about d, or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d/2 + rand.N(d))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
