package auth

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/node/config"
)

type testNode struct {
	*Monitor
	auth *edge.Auth
}

// change makes a node differ from the others.
type change func(cfg *config.Config, ahead *time.Duration)

func secretOf(letter string) config.Secret {
	return config.Secret(strings.Repeat(letter, edge.MinSecret))
}

// connected returns a node for each change, all of which are peers.
func connected(t *testing.T, changes ...change) (nodes []testNode) {
	for i, change := range changes {
		cfg, ahead := config.Default(), new(time.Duration)
		cfg.Auth.HS256Secret, cfg.Auth.Audience, cfg.Auth.Issuer = secretOf("a"), "kith", "provider"
		change(&cfg, ahead)
		auth, err := New(&cfg, nil)
		require.NoError(t, err)
		m := NewMonitor(auth, &cfg, func() time.Time { return time.Now().Add(*ahead) })
		m.peers = func() (all []asker) {
			for _, other := range slices.Delete(slices.Clone(nodes), i, i+1) {
				all = append(all, other.answer)
			}
			return all
		}
		nodes = append(nodes, testNode{m, auth})
	}
	return nodes
}

func TestOnlyAMinorityIsOutvoted(t *testing.T) {
	same := func(*config.Config, *time.Duration) {}
	secrets := func(current string, old ...config.Secret) change {
		return func(cfg *config.Config, _ *time.Duration) {
			cfg.Auth.HS256Secret, cfg.Auth.OldSecrets = secretOf(current), old
		}
	}
	next := func(cfg *config.Config, _ *time.Duration) { cfg.Auth.NextSecret = secretOf("b") }
	creates := func(cfg *config.Config, _ *time.Duration) { cfg.Auth.AutoCreate = true }
	clock := func(d time.Duration) change { return func(_ *config.Config, ahead *time.Duration) { *ahead = d } }
	for name, c := range map[string]struct {
		nodes []change
		want  string // for each node: s = settings, c = clock, w = only a warning
	}{
		"equal nodes":            {[]change{same, same, same}, "---"},
		"another secret":         {[]change{same, same, secrets("b")}, "--s"},
		"a rotation":             {[]change{same, same, secrets("b", secretOf("a"))}, "--w"},
		"a secret's second step": {[]change{next, next, secrets("b")}, "--w"},
		"three secrets":          {[]change{same, secrets("b"), secrets("c")}, "www"},
		"two nodes":              {[]change{same, secrets("b")}, "ww"},
		"two against two":        {[]change{same, same, secrets("b"), secrets("b")}, "wwww"},
		"a clock that is ahead":  {[]change{same, same, clock(2 * time.Minute)}, "--c"},
		"a clock that is behind": {[]change{clock(-2 * time.Minute), same, same}, "c--"},
		"a tolerable clock":      {[]change{same, same, clock(50 * time.Second)}, "---"},
		"no auth.auto_create":    {[]change{creates, creates, same}, "--w"},
		"three clocks":           {[]change{same, clock(time.Hour), clock(-time.Hour)}, "---"},
	} {
		got := ""
		for _, n := range connected(t, c.nodes...) {
			n.Start(t.Context())()
			switch {
			case n.Mismatch() != "":
				got += "s"
			case n.Skewed():
				got += "c"
			case len(n.Findings()) > 0:
				got += "w"
			default:
				got += "-"
			}
		}
		require.Equal(t, c.want, got, name)
	}
}

func TestANodeWithOtherCredentialsIsNamed(t *testing.T) {
	keys := func(all ...config.Secret) change {
		return func(cfg *config.Config, _ *time.Duration) { cfg.Auth.APIKeys = all }
	}
	k, l := secretOf("k"), secretOf("l")
	scoped := func(scopes ...string) change {
		return func(cfg *config.Config, _ *time.Duration) {
			cfg.Auth.ScopedKeys = []config.ScopedKey{{Key: k, Scopes: scopes}}
		}
	}
	oldSecret := func(cfg *config.Config, _ *time.Duration) { cfg.Auth.OldSecrets = []config.Secret{l} }
	const accepts, refuses = "accepts an API key", "refuses an API key"
	for name, c := range map[string]struct {
		nodes []change
		want  []string // how the finding of each node begins
	}{
		"another order":            {[]change{keys(k, l), keys(l, k)}, []string{"", ""}},
		"a key that remains":       {[]change{keys(k), keys(k), keys(k, l)}, []string{"", "", accepts}},
		"the last key":             {[]change{keys(), keys(), keys(l)}, []string{"", "", accepts}},
		"two nodes":                {[]change{keys(k, l), keys(k)}, []string{accepts, ""}},
		"a key that is missing":    {[]change{keys(k, l), keys(k, l), keys(k)}, []string{"", "", refuses}},
		"a key that was replaced":  {[]change{keys(k), keys(k), keys(l)}, []string{"", "", accepts}},
		"a scope that remains":     {[]change{scoped("rooms"), scoped("rooms"), scoped("rooms", "history.read")}, []string{"", "", accepts}},
		"full rights that remain":  {[]change{scoped("rooms"), scoped("rooms"), keys(k)}, []string{"", "", accepts}},
		"scopes in another order":  {[]change{scoped("rooms", "places"), scoped("places", "rooms")}, []string{"", ""}},
		"an old secret that stays": {[]change{keys(), keys(), oldSecret}, []string{"", "", "accepts a token secret"}},
	} {
		for i, n := range connected(t, c.nodes...) {
			n.Start(t.Context())()
			require.Empty(t, n.Mismatch(), "%s: the node stays ready", name)
			if c.want[i] == "" {
				require.Empty(t, n.Findings(), "%s: node %d", name, i)
				continue
			}
			require.Len(t, n.Findings(), 1, "%s: node %d", name, i)
			require.Regexp(t, "^"+c.want[i], n.Findings()[0].Predicate, name)
		}
	}
}

func TestAKeyThatRemainsIsNoticedWhileTheNodeRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		withKey := func(cfg *config.Config, _ *time.Duration) { cfg.Auth.APIKeys = []config.Secret{secretOf("k")} }
		nodes := connected(t, withKey, withKey, func(*config.Config, *time.Duration) {})
		n, unchanged, restarted := nodes[0], asker(nodes[1].answer), asker(nodes[2].answer)
		var peer atomic.Pointer[asker]
		peer.Store(&unchanged)
		n.peers = func() []asker { return []asker{*peer.Load()} }
		defer n.Start(t.Context())()
		for _, next := range []*asker{&restarted, &unchanged} {
			peer.Store(next)
			synctest.Sleep((calmChecks + 1) * checkEvery)
			require.Equal(t, next == &restarted, len(n.Findings()) > 0)
		}
	})
}

func TestOnlyANewNodeIsOutvotedForLackingAKindOfToken(t *testing.T) {
	both := profile{Secrets: []string{"a"}, Provider: "p", HasKeys: true, Keys: []string{"k"}, Uptime: time.Hour}
	for setting, lacking := range map[string]profile{
		"auth.jwks_url":     {Secrets: both.Secrets},
		"auth.hs256_secret": {Provider: both.Provider, HasKeys: true, Keys: both.Keys},
	} {
		require.Equal(t, setting, lacking.mismatch(&both))
		lacking.Uptime = both.Uptime + time.Second
		require.Equal(t, setting, lacking.mismatch(&both), "the nodes were started together")
		lacking.Uptime = 2 * both.Uptime
		require.Empty(t, lacking.mismatch(&both), "a rollout adds the setting")
		require.Empty(t, both.mismatch(&lacking))
	}
}

func TestProvidersDifferOnlyWithoutACommonKey(t *testing.T) {
	own := profile{Provider: "p", HasKeys: true, Keys: []string{"k"}}
	for name, c := range map[string]struct {
		other profile
		want  string
	}{
		"another tenant":               {profile{Provider: "q", HasKeys: true, Keys: []string{"l"}}, "auth.jwks_url"},
		"another URL of the same keys": {profile{Provider: "q", HasKeys: true, Keys: []string{"k", "l"}}, ""},
		"keys that have been replaced": {profile{Provider: "p", HasKeys: true, Keys: []string{"l"}}, ""},
	} {
		require.Equal(t, c.want, own.mismatch(&c.other), name)
	}
}

func TestAClockThatJumpsIsNoticedAndForgiven(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		same := func(*config.Config, *time.Duration) {}
		n := connected(t, same, same, same)[0]
		var ahead atomic.Int64
		n.now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		defer n.Start(t.Context())()
		for _, jump := range []time.Duration{time.Hour, 0} {
			ahead.Store(int64(jump))
			time.Sleep((calmChecks + 1) * checkEvery)
			require.Equal(t, jump != 0, n.Skewed())
		}
	})
}

func TestANodeBorrowsOnlyNewerKeys(t *testing.T) {
	keyOf := func(id int32) ed25519.PrivateKey {
		return ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%32d", id))
	}
	var published atomic.Int32 // the id of the only key; 0 = the provider is down
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if id := published.Load(); id != 0 {
			x := base64.RawURLEncoding.EncodeToString(keyOf(id).Public().(ed25519.PublicKey))
			fmt.Fprintf(w, `{"keys":[{"kid":"%d","kty":"OKP","crv":"Ed25519","x":%q}]}`, id, x)
		}
	}))
	defer provider.Close()
	trusting := func(cfg *config.Config, _ *time.Duration) { cfg.Auth.JWKSURL = provider.URL }
	nodes := connected(t, trusting, trusting)
	lender, borrower := nodes[0], nodes[1]
	fetch := func(n testNode, id int32) {
		published.Store(id)
		n.keys.Fetch(t.Context(), time.Now())
		published.Store(0)
	}
	accepts := func(n testNode, id int32) bool {
		n.compare(t.Context(), n.peers())
		token := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{"sub": "ann", "aud": "kith", "iss": "provider", "exp": time.Now().Unix() + 3600})
		token.Header["kid"] = fmt.Sprint(id)
		signed, err := token.SignedString(keyOf(id))
		require.NoError(t, err)
		_, err = n.auth.User(signed, time.Now())
		return err == nil
	}

	for _, n := range nodes {
		fetch(n, 0)
		require.False(t, accepts(n, 1))
		require.Empty(t, n.Mismatch(), "a fault of all nodes makes none unready")
		require.False(t, n.Findings()[0].Warning)
	}
	fetch(lender, 1)
	require.True(t, accepts(borrower, 1))
	require.True(t, borrower.Findings()[0].Warning)
	require.True(t, lender.keysWanted.Load())

	fetch(lender, 2)
	fetch(lender, 0)
	require.False(t, accepts(lender, 1), "an older copy must not restore a removed key")
	require.True(t, accepts(borrower, 2))
	require.False(t, accepts(borrower, 1))
}

func TestASetWithoutAUsableKeyIsReported(t *testing.T) {
	var use atomic.Value
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		x := base64.RawURLEncoding.EncodeToString(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public().(ed25519.PublicKey))
		_, _ = fmt.Fprintf(w, `{"keys":[{"use":%q,"kty":"OKP","crv":"Ed25519","x":%q}]}`, use.Load(), x)
	}))
	defer provider.Close()
	n := connected(t, func(cfg *config.Config, _ *time.Duration) { cfg.Auth.JWKSURL = provider.URL })[0]
	use.Store("enc")
	n.keys.Fetch(t.Context(), time.Now())
	require.Len(t, n.Findings(), 1)
	require.Contains(t, n.Findings()[0].Predicate, "no usable signing key")
	require.False(t, n.Findings()[0].Warning)
	use.Store("sig")
	n.keys.Fetch(t.Context(), time.Now())
	require.Empty(t, n.Findings())
}
