package httpapi

import (
	"cmp"
	"log/slog"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/wire"
)

// HTTPConfig says how the HTTP API behaves. Zero values mean the default of
// DefaultHTTPConfig.
type HTTPConfig struct {
	Origins edge.Origins // of browser pages that may call

	BaseURL        string // of invites and app settings, without a trailing slash
	BaseURLGuessed bool   // it is only the listener's address, so a client may name a better one

	NoHistory bool // fixes are not stored, and GET /v1/me says so

	RequestsPerS float64 // by one user token, on average; as many more with reports
	Requests     int     // by one user token, at once
	Reports      int     // requests with reports by one user token, at once: a backlog sent one by one
	FixesPerS    float64 // by one user token, on average
	Fixes        int     // by one user token at once: what a device gathered without a network; at least wire.MaxFixes
	OperatorPerS float64 // requests by one API key, on average
	OperatorMost int     // requests by one API key, at once

	InFlight int           // requests of users served at once, and as many of operators; more are refused with 503
	Durable  time.Duration // how long POST /v1/fixes waits for the database
	Within   time.Duration // how long a call may take in all; longer than Durable

	Now      func() time.Time // nil = time.Now
	Instance func() string    // this instance, told to whoever probes it; nil = not told
	Pages    http.Handler     // answers what no call of the API does; nil = nothing
}

// DefaultHTTPConfig returns the limits for which the server is built.
func DefaultHTTPConfig() HTTPConfig { return HTTPConfig{}.withDefaults() }

func (c HTTPConfig) withDefaults() HTTPConfig {
	c.RequestsPerS = cmp.Or(c.RequestsPerS, 10)
	c.Requests = cmp.Or(c.Requests, 40)
	c.Reports = cmp.Or(c.Reports, 2000)
	c.FixesPerS = cmp.Or(c.FixesPerS, 200)
	c.Fixes = max(cmp.Or(c.Fixes, 20_000), wire.MaxFixes)
	c.OperatorPerS = cmp.Or(c.OperatorPerS, 500)
	c.OperatorMost = cmp.Or(c.OperatorMost, 1000)
	c.InFlight = cmp.Or(c.InFlight, 1024) // with bodies of 1 MiB at most, 1 GiB
	c.Durable = cmp.Or(c.Durable, 10*time.Second)
	c.Within = cmp.Or(c.Within, 20*time.Second)
	if c.Now == nil {
		c.Now = time.Now
	}
	return c
}

// HTTPPorts is what the HTTP API needs of the rest.
type HTTPPorts struct {
	Live      ports.Reporter
	Views     ports.Views
	Accounts  ports.Accounts
	Operator  ports.Operator
	Histories ports.Histories
	Webhooks  ports.Webhooks
	Readiness ports.DetailedReadiness
	Strangers ports.Strangers  // nil = they are disabled
	Far       ports.Far        // likewise
	Router    ports.Router     // nil = this is the only node
	Rooms     ports.RoomKeeper // nil = there are none here
	Hub       *socket.Hub      // confirms what was reported, and knows what users have used up

	Keys    ports.Keys    // nil = only JWTs are accepted
	SignIns ports.SignIns // set together with Keys
	Phones  ports.Phones  // nil = repeated fixes are no heartbeats, and dropped points are not listed

	OwnInvites ports.OwnInvites // nil = its calls answer 404
	TrackerIDs TrackerIDs       // nil = a tid depends on who else is near
	RoomPeers  RoomPeers        // nil = OwnTracks shows only friends
	RoomActors ports.RoomActors // nil = rooms are shown without their actors
	Users      UserLister       // nil = GET /v1/histories is unavailable

	Administration ports.Administration // nil = its calls are unavailable
	Links          ports.FollowLinks    // likewise
	Places         ports.Places         // likewise
	SOS            ports.SOS            // likewise
	Choices        ports.AlertChoices   // likewise
	Notifications  ports.Notifications  // likewise
	FriendLists    ports.FriendLists    // likewise
	Push           ports.Push           // nil = browsers cannot subscribe

	Conversations ports.Conversations // nil = its calls are unavailable
	Reports       ports.Reports       // likewise
	StoredActors  ports.StoredActors  // likewise
	Pools         ports.Pools         // nil = an invite cannot name pools
}

// publicAPI is the HTTP API of the public port. Its handlers are methods, in
// one file for each group of calls. Invariants (cited by tests as TestHT1_…):
//
//	HT1  A fix that is answered as accepted is durable, and the same request
//	     again changes nothing.
//	HT2  A fix that is refused is nowhere.
//	HT3  Every error is a Problem with a code of the wire, and holds nothing of
//	     what was sent or of what failed inside.
//	HT4  Nothing is done, and no body read, for who does not prove to be the one
//	     that the call is for: user tokens are not API keys, nor the reverse.
//	HT5  Neither log nor metrics hold a position, a user, a token, a path or a
//	     query.
//	HT6  Every call is bounded: its body in size and time, itself in time, calls
//	     in number at once and for each token. Probes are always answered, and
//	     operators do not wait for users.
//	HT7  A page of an origin that is not listed changes nothing and reads nothing.
//	HT8  docs/openapi.json and docs/asyncapi.yaml say what is served.
//	HT9  A fix that may be sent later is never answered with 4xx, upon which apps
//	     delete it; an OwnTracks message that is refused for good gets 200, since
//	     the app would send nothing after it.
//	HT10 A handler gets the whole body that was sent, or does not run.
type publicAPI struct {
	cfg       HTTPConfig
	ports     HTTPPorts
	auth      *edge.Auth
	log       *slog.Logger
	operators *edge.Allowances
	api       huma.API
}

// NewPublicHandler returns the handler of the public port: the HTTP API,
// the WebSocket at GET /v1/ws, and the API's description at
// /docs/openapi.json. Its metrics are registered with reg.
func NewPublicHandler(cfg HTTPConfig, ports HTTPPorts, auth *edge.Auth, sockets http.Handler, log *slog.Logger, reg prometheus.Registerer) http.Handler {
	p := newPublicAPI(cfg, ports, auth, log)
	mux := http.NewServeMux()
	p.register(mux)
	mux.Handle("GET "+edge.SocketPath, sockets)
	users, operators := make(chan struct{}, p.cfg.InFlight), make(chan struct{}, p.cfg.InFlight)
	e := &edge.Port{
		Mux:   mux,
		Pages: p.cfg.Pages,
		Hint:  openAPIPath,
		Slots: func(r *http.Request) chan struct{} {
			if r.URL.Path == healthPath || r.URL.Path == readyPath || r.URL.Path == timePath || isDocs(r.URL.Path) {
				return nil // anybody may ask for these, and must not use up the slots of users
			}
			if key, _ := bearer(r, ""); auth.Scopes(key) != 0 {
				return operators
			}
			return users
		},
		Within: p.cfg.Within,
		Now:    p.cfg.Now,
		Log:    log,
		Seen:   edge.NewHTTPMetrics(reg, "public", func() float64 { return float64(len(users)) }),
	}
	if ports.Hub != nil {
		e.Fence, e.Protective = ports.Hub.Fence(), mayBeSOS
	}
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kith_http_callers", Help: "Users and API keys tracked for rate limits: those that are connected or called recently.",
	}, func() float64 { return float64(ports.Hub.Users().Size() + p.operators.Size()) }))
	for path, item := range p.api.OpenAPI().Paths {
		for _, op := range []*huma.Operation{item.Get, item.Put, item.Post, item.Patch, item.Delete} {
			if op != nil {
				e.Seen.AddRoute(op.Method + " " + path)
			}
		}
	}
	return e.Handler(p.cfg.Origins.CORS)
}

func newPublicAPI(cfg HTTPConfig, ports HTTPPorts, auth *edge.Auth, log *slog.Logger) *publicAPI {
	cfg = cfg.withDefaults()
	return &publicAPI{
		cfg: cfg, ports: ports, auth: auth, log: log,
		operators: edge.NewAllowances(),
	}
}

// register adds every call to mux and to the OpenAPI document.
func (p *publicAPI) register(mux *http.ServeMux) {
	p.api = humago.New(mux, openAPIConfig())
	p.api.UseMiddleware(wrapBody, p.strictDeletes)
	p.api.OpenAPI().OnAddOperation = append(p.api.OpenAPI().OnAddOperation, p.refuseUnapplied, p.requireWholeBody)
	p.registerHealth()
	p.registerFixes()
	p.registerOwn()
	p.registerMe()
	p.registerOwnFriends()
	p.registerIntroductions()
	p.registerPlaces()
	p.registerSOS()
	p.registerChoices()
	p.registerAlerts()
	p.registerPush()
	p.registerStrangers()
	p.registerGreetings()
	p.registerConversations()
	p.registerReports()
	p.registerRooms()
	p.registerActors()
	p.registerLinks()
	p.registerHistory()
	p.registerHistories()
	p.registerHistoryDeletion()
	p.registerUsers()
	p.registerAdministration()
	p.registerFriends()
	p.registerWebhooks()
	p.registerOwnTracks()
	p.registerIntake()
	p.registerDevices()
	p.registerInvites()
	p.registerOwnInvites()
	p.registerSignIn()
	p.registerDocument(mux)
	registerDocs(mux)
}
