package auth

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

const (
	checkEvery = time.Second
	// A node without a fault asks one peer at every calmChecks-th check.
	calmChecks = 5
	askWithin  = time.Second
)

// Monitor keeps a node's signing keys current, and finds out whether the node refuses tokens that
// its peers accept. Its verdict depends on the node's own checks, never on the tokens of clients.
type Monitor struct {
	auth     *edge.Auth
	settings profile
	keys     *edge.ProviderKeys // nil = no identity provider
	now      func() time.Time
	started  time.Time      // by the monotonic clock
	peers    func() []asker // returns none on a single node

	keysWanted atomic.Bool // a peer cannot fetch the keys itself
	verdict    atomic.Pointer[verdict]
	turn       int // selects the next peer to ask
}

// asker calls one peer.
type asker func(context.Context, request) (reply, error)

type request struct {
	KeysOf string // the profile's Provider, if the caller cannot fetch its keys
}

type reply struct {
	Profile profile
	Keys    []byte        // the key set that was asked for
	KeysAge time.Duration // an age, because clocks may differ
}

// verdict is the result of a comparison with the peers.
type verdict struct {
	mismatch string // a setting in which the node differs from some peer, unless most nodes agree with it
	outvoted string // a setting in which it differs from most nodes
	skewed   bool   // its clock differs from that of most nodes

	oddCredential string // how its API keys or token secrets differ from those of the others

	// The node lacks auth.auto_create, which some peer has, or most nodes have.
	refusesNewUsers, outvotedOnNewUsers bool
}

// NewMonitor returns the monitor of auth, which was made from cfg.
func NewMonitor(auth *edge.Auth, cfg *config.Config, now func() time.Time) *Monitor {
	m := &Monitor{auth: auth, settings: profileOf(cfg), keys: edge.ProviderKeysOf(auth), now: now, started: time.Now(), peers: func() []asker { return nil }}
	m.verdict.Store(&verdict{})
	return m
}

// Start returns after the first comparison, so that a misconfigured node is never ready.
func (m *Monitor) Start(ctx context.Context) (stop func()) {
	m.compare(ctx, m.peers())
	return task.Start(context.Background(), m.keepFetching, m.keepComparing)
}

// keepFetching fetches the keys before a client needs them, and retries after a failure.
func (m *Monitor) keepFetching(ctx context.Context) {
	if m.keys == nil {
		return
	}
	m.keys.Fetch(ctx, m.now())
	for tried := time.Now(); task.Tick(ctx, checkEvery); {
		if time.Since(tried) < edge.JwksInterval {
			continue
		}
		_, fetched := m.keys.Document()
		expired := m.now().Sub(fetched).Abs() >= edge.JwksMaxAge
		if m.keysWanted.Swap(false) || expired || m.keys.Failing() || m.keys.Unusable() {
			tried = time.Now()
			m.keys.Fetch(ctx, m.now())
		}
	}
}

// keepComparing asks all peers only if it has a reason, so that the calls of a cluster grow with
// the number of nodes and not with its square.
func (m *Monitor) keepComparing(ctx context.Context) {
	hadKeys := false
	for checks := 1; task.Tick(ctx, checkEvery); checks++ {
		peers, own, regular := m.peers(), m.profile(), checks%calmChecks == 0
		suspect := *m.verdict.Load() != verdict{}
		firstKeys := own.HasKeys && !hadKeys // they may be those of another provider
		hadKeys = own.HasKeys
		if own.LacksKeys || firstKeys || suspect && regular {
			m.compare(ctx, peers)
			continue
		}
		if due := regular || m.needsKeys(); !due || len(peers) == 0 {
			continue
		}
		m.turn = (m.turn + 1) % len(peers)
		if p := m.ask(ctx, peers[m.turn]); p != nil && own.differs(p) {
			m.compare(ctx, peers)
		}
	}
}

// compare replaces the verdict. Peers that do not answer have no vote.
func (m *Monitor) compare(ctx context.Context, peers []asker) {
	profiles := make([]*profile, len(peers))
	var calls sync.WaitGroup
	for i, peer := range peers {
		calls.Go(func() { profiles[i] = m.ask(ctx, peer) })
	}
	calls.Wait()
	profiles = slices.DeleteFunc(profiles, func(p *profile) bool { return p == nil })
	own := m.profile()
	v := verdict{skewed: outvoted(&own, profiles, (*profile).clocksDiffer) != nil}
	differing := slices.DeleteFunc(slices.Clone(profiles), func(p *profile) bool { return !own.settingsDiffer(p) })
	nodes := len(profiles) + 1
	if withMajority := 2*(nodes-len(differing)) > nodes; !withMajority {
		v.mismatch = own.mismatch(differing[0])
	}
	if p := outvoted(&own, profiles, (*profile).settingsDiffer); p != nil {
		v.outvoted = own.mismatch(p)
	}
	if v.mismatch == "" { // a mismatch already names the setting
		v.oddCredential = own.oddCredential(profiles)
	}
	v.refusesNewUsers = slices.ContainsFunc(profiles, own.refusesNewUsers)
	v.outvotedOnNewUsers = outvoted(&own, profiles, (*profile).refusesNewUsers) != nil
	edge.SetOutvoted(m.auth, v.outvoted != "" || v.skewed)
	m.verdict.Store(&v)
}

// ask returns a peer's profile, or nil. It borrows the peer's keys if this node needs them.
func (m *Monitor) ask(ctx context.Context, peer asker) *profile {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	var q request
	if m.needsKeys() {
		q.KeysOf = m.settings.Provider
	}
	asked := m.now()
	r, err := peer(ctx, q)
	if err != nil {
		return nil
	}
	if q.KeysOf != "" && r.Keys != nil {
		// Dated from the question, a key set never becomes younger by being passed on.
		m.keys.Adopt(r.Keys, asked.Add(-r.KeysAge))
	}
	// The peer has read its clock at some time between the question and the reply.
	r.Profile.skew = max(r.Profile.Now.Sub(m.now()), 0) + min(r.Profile.Now.Sub(asked), 0)
	return &r.Profile
}

func (m *Monitor) answer(_ context.Context, q request) (reply, error) {
	r := reply{Profile: m.profile()}
	if q.KeysOf != "" && q.KeysOf == m.settings.Provider {
		// The caller may have met a new key, which no client has shown to this node yet.
		m.keysWanted.Store(true)
		text, fetched := m.keys.Document()
		r.Keys, r.KeysAge = text, m.now().Sub(fetched)
	}
	return r, nil
}

func (m *Monitor) profile() profile {
	p := m.settings
	p.Now, p.Uptime = m.now(), time.Since(m.started)
	if m.keys != nil {
		text, _ := m.keys.Document()
		p.HasKeys, p.LacksKeys = text != nil, text == nil && m.keys.Failing()
		for _, key := range m.keys.Public() {
			p.Keys = append(p.Keys, digest(string(key)))
		}
	}
	return p
}

func (m *Monitor) needsKeys() bool {
	return m.keys != nil && (m.keys.Failing() || !m.profile().HasKeys)
}

// Mismatch names the setting because of which this node refuses tokens that most nodes accept, or returns "".
func (m *Monitor) Mismatch() string { return m.verdict.Load().outvoted }

// Skewed reports whether this node's clock differs from that of most nodes by more than tokens tolerate.
func (m *Monitor) Skewed() bool { return m.verdict.Load().skewed }

// RefusesNewUsers reports whether this node lacks auth.auto_create, which most nodes have.
func (m *Monitor) RefusesNewUsers() bool { return m.verdict.Load().outvotedOnNewUsers }

// Findings returns what health says apart from Mismatch and Skewed. It does not affect readiness.
func (m *Monitor) Findings() (all []ports.Finding) {
	v := m.verdict.Load()
	if v.outvoted != "" {
		return nil
	}
	const advice = "; see its log, and check auth.jwks_url and its route to the provider"
	switch {
	case m.profile().LacksKeys:
		all = append(all, ports.Finding{Code: "auth", Predicate: "cannot fetch the identity provider's keys, and refuses its tokens" + advice})
	case m.keys != nil && m.keys.Unusable():
		all = append(all, ports.Finding{Code: "auth", Predicate: "gets no usable signing key from the identity provider, and refuses its tokens; run kith doctor"})
	case m.keys != nil && m.keys.Failing():
		all = append(all, ports.Finding{Code: "auth", Warning: true, Predicate: "cannot fetch the identity provider's keys, and uses a copy" + advice})
	}
	if v.mismatch != "" {
		all = append(all, ports.Finding{
			Code: "auth", Warning: true, Predicate: "refuses tokens that another node accepts, because of " + v.mismatch + "; use the same value on all nodes",
		})
	}
	if v.oddCredential != "" {
		all = append(all, ports.Finding{Code: "auth", Warning: true, Predicate: v.oddCredential})
	}
	if v.refusesNewUsers {
		all = append(all, ports.Finding{
			Code: "auth", Warning: true, Predicate: "refuses new users whom another node accepts, because of auth.auto_create; use the same value on all nodes",
		})
	}
	return all
}
