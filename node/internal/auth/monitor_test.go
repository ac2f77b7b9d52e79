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
	creates := func(cfg *config.Config, _ *time.Duration) { cfg.Auth.AutoCreate = true }
	clock := func(d time.Duration) change { return func(_ *config.Config, ahead *time.Duration) { *ahead = d } }
	for name, c := range map[string]struct {
		nodes []change
		want  string // for each node: s = settings, c = clock, w = only a warning
	}{
		"equal nodes":            {[]change{same, same, same}, "---"},
		"another secret":         {[]change{same, same, secrets("b")}, "--s"},
		"a rotation":             {[]change{same, same, secrets("b", secretOf("a"))}, "---"},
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
