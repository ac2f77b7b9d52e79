package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

// window is how much a node sends before the other one has taken any of it, in bytes.
const window = 1 << 20

const (
	service = "kith.Link"
	method  = "Batches"
)

var description = grpc.StreamDesc{StreamName: method, ServerStreams: true, ClientStreams: true}

// Streams is a Link of one gRPC stream for each pair of nodes. Of two, the one whose
// name sorts first dials.
type Streams struct {
	cfg      Config
	receiver Receiver
	metrics  *linkMetrics
	keys     []keys
	port     *port
	cut      context.CancelFunc // closes every connection
	server   *grpc.Server
	address  string
	dial     []grpc.DialOption
	work     sync.WaitGroup

	mu    sync.Mutex
	ended bool
	self  registry.Life
	peers map[presence.Node]*peer // at most MaxOthers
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
	s := &Streams{cfg: cfg, receiver: r, metrics: metrics, address: address, peers: map[presence.Node]*peer{}}
	ctx, cut := context.WithCancel(context.Background())
	s.keys, s.port, s.cut = keys, newPort(ctx, l, keys), cut
	s.dial = []grpc.DialOption{
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(s.dialStream), // which adds TLS
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(codec{}), grpc.MaxCallRecvMsgSize(MaxBatch+8)),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: cfg.Keepalive, Timeout: cfg.stallTimeout()}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: cfg.Retry / 16, Multiplier: 2, Jitter: 0.3, MaxDelay: cfg.Retry},
			MinConnectTimeout: max(cfg.Retry, time.Second),
		}),
		grpc.WithStaticStreamWindowSize(window), grpc.WithStaticConnWindowSize(window),
		grpc.WithNoProxy(), grpc.WithDisableServiceConfig(),
	}
	s.server = grpc.NewServer(
		grpc.ForceServerCodecV2(codec{}), grpc.MaxRecvMsgSize(MaxBatch+8), grpc.MaxConcurrentStreams(4),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: cfg.Keepalive, Timeout: cfg.stallTimeout()}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second}),
		grpc.StaticStreamWindowSize(window), grpc.StaticConnWindowSize(window),
		grpc.WaitForHandlers(true),
	)
	taking := description
	taking.Handler = func(_ any, stream grpc.ServerStream) error { return s.accept(stream) }
	s.server.RegisterService(&grpc.ServiceDesc{ServiceName: service, Streams: []grpc.StreamDesc{taking}}, nil)
	s.work.Go(func() { _ = s.server.Serve(s.port.streams) })
	s.work.Go(s.port.serve)
	return s, nil
}

func (s *Streams) dialStream(ctx context.Context, address string) (net.Conn, error) {
	secure, err := dial(ctx, s.keys, address, streamProtocol)
	if err != nil {
		return nil, err
	}
	return own(s.port.ctx, secure), nil
}

// Listener accepts the connections that other nodes open with Dial. Kill and Close close
// it and all its connections.
func (s *Streams) Listener() net.Listener { return s.port.conns }

// Dial opens an encrypted, mutually authenticated connection to the Listener of a member.
// The connection is closed when that node ceases to be a member.
func (s *Streams) Dial(ctx context.Context, to presence.Node) (net.Conn, error) {
	p := s.peer(to)
	if p == nil || p.process.ctx.Err() != nil {
		return nil, ErrGone
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.process.ctx, cancel)()
	secure, err := dial(ctx, s.keys, p.address, connProtocol)
	if err != nil {
		return nil, fmt.Errorf("cluster: connect to %s: %w", p.life.Name, err)
	}
	return own(p.process.ctx, secure), nil
}

// Address is where others reach this link.
func (s *Streams) Address() string { return s.address }

// Follow implements Link.
func (s *Streams) Follow(v *View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return
	}
	continuing := map[presence.Node]process{}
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
		if p.process = continuing[m.Node]; p.process.ctx == nil {
			p.process.ctx, p.process.cancel = context.WithCancel(s.port.ctx)
		}
		s.peers[m.Node] = p
		if before(p.self, p.life) {
			s.work.Go(func() { p.dial(m.Link) })
		}
	}
}

func (s *Streams) over() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ended
}

func (s *Streams) peer(n presence.Node) *peer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peers[n]
}

// Up reports whether there is a stream to a node.
func (s *Streams) Up(to presence.Node) bool {
	p := s.peer(to)
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.stream != nil
}

// Send implements Link.
func (s *Streams) Send(to presence.Node, batch []byte) error {
	if len(batch) > MaxBatch {
		return ErrSize
	}
	p := s.peer(to)
	if p == nil {
		return ErrGone
	}
	return p.send(batch)
}

// Lost implements Link.
func (s *Streams) Lost(to presence.Node) {
	if p := s.peer(to); p != nil {
		p.mu.Lock()
		p.count.Out()
		p.mu.Unlock()
		s.resync(to)
	}
}

func (s *Streams) resync(with presence.Node) {
	s.metrics.resyncs.Inc()
	s.receiver.Resync(with)
}

// accept serves a stream that another node began.
func (s *Streams) accept(pipe grpc.ServerStream) error {
	var f frame
	if err := pipe.RecvMsg(&f); err != nil {
		return err
	}
	h, err := readHello(&f)
	f.free()
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	p := s.expected(&h)
	if p == nil {
		return status.Error(codes.FailedPrecondition, "cluster: the calling node is not known yet, or it called the wrong node")
	}
	p.finish() // the node has begun anew, so the stream before has ended
	p.turn.Lock()
	over, done := make(chan struct{}), make(chan struct{})
	finish := sync.OnceFunc(func() { close(over) })
	s.work.Go(func() { // ends with the stream, which ends when accept returns
		defer close(done)
		defer p.turn.Unlock()
		mine := p.hello()
		if pipe.SendMsg(mine.frame()) == nil {
			p.run(&stream{pipe: pipe, end: finish, abort: finish}, &mine, &h)
		}
	})
	select {
	case <-done:
	case <-over:
	case <-p.ctx.Done():
	}
	return nil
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
		s.server.GracefulStop() // streams that others began end here before all has gone out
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
	s.server.Stop()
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
