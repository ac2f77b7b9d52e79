package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
)

// ErrNoService is the Result of a request whose type has no handler.
var ErrNoService = errors.New("no service handles this request")

// Services routes the requests of actors.Call by their concrete type, or else to the first
// registered interface that they implement. The zero value is empty.
// Register all handlers before Open.
type Services struct {
	byType     map[reflect.Type]service
	interfaces []reflect.Type // those among the keys of byType, in order
	tied       bool           // a handler has CallOptions.EndsWithActor
	opened     atomic.Bool
}

// service has either cast or call.
type service struct {
	request reflect.Type
	cast    func(request any)
	call    func(ctx context.Context, request any) (any, error)
	options CallOptions
}

// CallOptions are the settings of one handler of HandleCall.
type CallOptions struct {
	Timeout time.Duration // of one call; 0 = Config.LoadTimeout, by default 10 s
	Workers int           // how many calls run at a time; 0 = Config.LoadWorkers, by default 16
	// EndsWithActor cancels a call when its actor ends, or when Close has waited for
	// Config.CloseWait. Otherwise it runs on, as a write should.
	EndsWithActor bool
}

// HandleCall registers a handler that may block until ctx ends. It runs on workers of its own, in no
// particular order. The caller receives one *actors.Result, also if the handler panics or the queue is
// full. Host.Close waits for it. It panics if R already has a handler, or if there are several options or negative ones.
func HandleCall[R, V any](s *Services, handle func(ctx context.Context, request R) (V, error), options ...CallOptions) {
	handler := service{call: func(ctx context.Context, r any) (any, error) { return handle(ctx, r.(R)) }}
	if len(options) > 0 {
		handler.options = options[0]
	}
	if len(options) > 1 || handler.options.Timeout < 0 || handler.options.Workers < 0 {
		panic(fmt.Sprintf("host: give the handler of %v one CallOptions, without negative values", reflect.TypeFor[R]()))
	}
	s.add(reflect.TypeFor[R](), handler)
}

// HandleCast registers a handler that never blocks and sends no Result. It runs in the
// caller's turn: in order for one actor, concurrently for different ones. A panic in it
// crashes the caller. HandleCast panics if R already has a handler.
func HandleCast[R any](s *Services, handle func(request R)) {
	s.add(reflect.TypeFor[R](), service{cast: func(r any) { handle(r.(R)) }})
}

func (s *Services) add(request reflect.Type, handler service) {
	if s.opened.Load() {
		panic(fmt.Sprintf("host: register the handler of %v before Open", request))
	}
	if _, taken := s.byType[request]; taken {
		panic(fmt.Sprintf("host: %v has two handlers", request))
	}
	if s.byType == nil {
		s.byType = map[reflect.Type]service{}
	}
	handler.request, s.tied = request, s.tied || handler.options.EndsWithActor
	s.byType[request] = handler
	if request.Kind() == reflect.Interface {
		s.interfaces = append(s.interfaces, request)
	}
}

func (s *Services) find(request any) service {
	if s == nil || request == nil {
		return service{}
	}
	t := reflect.TypeOf(request)
	if exact, ok := s.byType[t]; ok {
		return exact
	}
	if i := slices.IndexFunc(s.interfaces, t.Implements); i >= 0 {
		return s.byType[s.interfaces[i]]
	}
	return service{}
}

func (s *Services) endsWithActor(request any) bool {
	return s != nil && s.tied && s.find(request).options.EndsWithActor
}

// open ends the registration, and returns each handler's limits for the calls of an application's actors.
func (s *Services) open(defaults port.Limits) map[reflect.Type]*port.Limits {
	all := map[reflect.Type]*port.Limits{}
	if s == nil {
		return all
	}
	s.opened.Store(true)
	for request, handler := range s.byType {
		l := defaults
		l.Timeout, l.Workers = cmp.Or(handler.options.Timeout, l.Timeout), cmp.Or(handler.options.Workers, l.Workers)
		all[request] = &l
	}
	return all
}

// call passes a request to its handler. If actor is not nil, the call ends with it.
func (h *Host) call(from port.Origin, request any, actor context.Context) {
	switch s := h.ports.Services.find(request); {
	case s.cast != nil:
		s.cast(request)
	case s.call != nil:
		lane := port.Lane{Limits: h.calls[s.request], Service: s.request}
		if h.traits[from.Kind].EndsAtClose {
			lane.Limits = &h.serverCalls
		}
		run := func(ctx context.Context) actors.Message {
			value, err := s.callUntil(ctx, actor, request)
			return &actors.Result{Request: request, Value: value, Err: err}
		}
		fail := func(err error) actors.Message { return &actors.Result{Request: request, Err: err} }
		h.submit(lane, port.Job{From: from, Run: run, Fail: fail})
	default:
		h.lose(from.Address, request, noPort)
		h.answer(from, &actors.Result{Request: request, Err: ErrNoService})
	}
}

func (s service) callUntil(ctx, actor context.Context, request any) (any, error) {
	if actor == nil {
		return s.call(ctx, request)
	}
	if err := actor.Err(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(actor, cancel)()
	return s.call(ctx, request)
}

// submit passes a job to the pool, and counts it if its lane is full.
func (h *Host) submit(lane port.Lane, j port.Job) (taken bool) {
	if taken = h.pool.submit(lane, j); !taken && !lane.Limits.OwnMetric {
		h.metrics.refused.Inc()
	}
	return taken
}
