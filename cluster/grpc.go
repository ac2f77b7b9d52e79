package cluster

// This file carries streams over gRPC, for nodes that lack directProtocol. It can be deleted with
// grpc_test.go and the uses of its names once a cluster no longer has to upgrade from those.

import (
	"context"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/mem"
)

const (
	grpcProtocol = "kith-link/1"
	grpcService  = "kith.Link"
)

var grpcMethod = grpc.StreamDesc{StreamName: "Batches", ServerStreams: true, ClientStreams: true}

// grpcServer accepts the streams that earlier releases begin.
type grpcServer struct{ *grpc.Server }

func (s *Streams) serveGRPC() grpcServer {
	server := grpc.NewServer(
		grpc.ForceServerCodecV2(grpcCodec{}), grpc.MaxRecvMsgSize(maxFrame), grpc.MaxConcurrentStreams(4),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: s.cfg.Keepalive, Timeout: s.cfg.stallTimeout()}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second}),
		grpc.StaticStreamWindowSize(window), grpc.StaticConnWindowSize(window),
		grpc.WaitForHandlers(true),
	)
	method := grpcMethod
	method.Handler = func(_ any, call grpc.ServerStream) error {
		// Only the handler's return ends a call, so the stream needs a goroutine of its own.
		result := make(chan error, 2)
		end := sync.OnceFunc(func() { result <- nil })
		s.work.Go(func() { result <- s.accept(&stream{pipe: &grpcPipe{call: call}, end: end, abort: end}) })
		return <-result
	}
	server.RegisterService(&grpc.ServiceDesc{ServiceName: grpcService, Streams: []grpc.StreamDesc{method}}, nil)
	listener := newInlet(s.port.ctx, s.port.tcp.Addr())
	s.port.protocols[grpcProtocol] = listener.offer
	s.work.Go(func() { _ = server.Serve(listener) })
	return grpcServer{server}
}

// dialGRPC begins a stream on a connection that has negotiated grpcProtocol. Aborting the stream
// closes the connection.
func (s *Streams) dialGRPC(ctx context.Context, conn net.Conn) (*stream, error) {
	once := make(chan net.Conn, 1)
	once <- conn
	client, err := grpc.NewClient("passthrough:///"+conn.RemoteAddr().String(),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			select {
			case conn := <-once:
				return conn, nil
			default:
				return nil, net.ErrClosed // the next stream negotiates its protocol anew
			}
		}),
		grpc.WithTransportCredentials(insecure.NewCredentials()), // conn has TLS
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(grpcCodec{}), grpc.MaxCallRecvMsgSize(maxFrame)),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: s.cfg.Keepalive, Timeout: s.cfg.stallTimeout()}),
		grpc.WithStaticStreamWindowSize(window), grpc.WithStaticConnWindowSize(window),
		grpc.WithNoProxy(), grpc.WithDisableServiceConfig(),
	)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	abort := func() { _, _ = conn.Close(), client.Close() }
	defer time.AfterFunc(helloTimeout, abort).Stop()
	call, err := client.NewStream(ctx, &grpcMethod, "/"+grpcService+"/"+grpcMethod.StreamName)
	if err != nil {
		abort()
		return nil, err
	}
	return &stream{pipe: &grpcPipe{call: call}, end: func() { _ = call.CloseSend() }, abort: abort}, nil
}

// grpcPipe is either end of a gRPC call.
type grpcPipe struct {
	call interface {
		SendMsg(m any) error
		RecvMsg(m any) error
	}
	buffer []byte // at most maxFrame
}

func (p *grpcPipe) send(f encoded) error { return p.call.SendMsg(f) }

func (p *grpcPipe) receive() (frame, error) {
	if err := p.call.RecvMsg(&p.buffer); err != nil {
		return frame{}, err
	}
	return decode(p.buffer)
}

// grpcCodec passes frames without their length, which gRPC adds itself.
type grpcCodec struct{}

func (grpcCodec) Name() string { return "kith" }

func (grpcCodec) Marshal(v any) (mem.BufferSlice, error) {
	return mem.BufferSlice{mem.SliceBuffer(v.(encoded)[lengthSize:])}, nil
}

func (grpcCodec) Unmarshal(data mem.BufferSlice, v any) error {
	buffer := v.(*[]byte)
	*buffer = (*buffer)[:0]
	for _, part := range data {
		*buffer = append(*buffer, part.ReadOnlyData()...)
	}
	return nil
}
