package localcluster

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

const appOrigin = "https://app.example.com"

// loginRig is a cluster that trusts an identity provider.
type loginRig struct {
	*Cluster
	key          ed25519.PrivateKey
	providerURL  string
	providerDown atomic.Bool
	env          []string
	users        int
}

func startLoginRig(t *testing.T, opt Options) *loginRig {
	r := &loginRig{key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))}
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		tenants := map[string]ed25519.PrivateKey{"/keys": r.key, "/staging": ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, ed25519.SeedSize))}
		key := tenants[req.URL.Path]
		if r.providerDown.Load() || key == nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		x := base64.RawURLEncoding.EncodeToString(key.Public().(ed25519.PublicKey))
		fmt.Fprintf(w, `{"keys":[{"kid":"1","kty":"OKP","crv":"Ed25519","x":%q}]}`, x)
	}))
	t.Cleanup(provider.Close)
	r.providerURL = provider.URL
	r.env = []string{
		"KITH_AUTH_JWKS_URL=" + provider.URL + "/keys", "KITH_AUTH_AUDIENCE=kith", "KITH_AUTH_ISSUER=provider",
		"KITH_GATEWAY_ORIGINS=" + appOrigin, "KITH_NODE_DRAIN_WITHIN=5s",
	}
	opt.Env = r.env
	r.Cluster = start(t, opt)
	return r
}

// launch replaces a node with one that has additional variables.
func (r *loginRig) launch(t *testing.T, n *Node, env ...string) {
	n.Stop()
	r.opt.Env = append(r.env[:len(r.env):len(r.env)], env...)
	k, err := n.command()
	require.NoError(t, err)
	n.Process, err = k.Launch()
	require.NoError(t, err)
}

// restart is launch, and waits for the start to end. The node need not become ready.
func (r *loginRig) restart(t *testing.T, n *Node, env ...string) {
	r.launch(t, n, env...)
	eventually(t, patience, func() error {
		if err := call(t.Context(), http.MethodGet, "http://"+n.Public+"/readyz", "", nil, nil); err != nil {
			if text := err.Error(); !strings.Contains(text, `"reason"`) || strings.Contains(text, "starting") {
				return err
			}
		}
		return nil
	})
}

// signIn connects a new user to a node or to the balancer. The socket stays open until the test ends.
func (r *loginRig) signIn(t *testing.T, url string) (*websocket.Conn, error) {
	r.users++
	token := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
		"sub": fmt.Sprint("user", r.users), "aud": "kith", "iss": "provider", "exp": time.Now().Add(time.Hour).Unix(),
	})
	token.Header["kid"] = "1"
	signed, err := token.SignedString(r.key)
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	ws, _, err := websocket.Dial(ctx, url+"/v1/ws", &websocket.DialOptions{HTTPHeader: http.Header{"Origin": {appOrigin}}})
	if err != nil {
		return nil, err
	}
	var answer struct{ Type, Message string }
	if err = wsjson.Write(ctx, ws, map[string]string{"type": "connect", "token": signed, "device": "phone"}); err == nil {
		err = wsjson.Read(ctx, ws, &answer)
	}
	if answer.Type != "connected" {
		_ = ws.CloseNow()
		return nil, fmt.Errorf("not signed in: %+v, %v", answer, err)
	}
	t.Cleanup(func() { _ = ws.CloseNow() })
	return ws, nil
}

// requireLogins signs in twelve clients through the balancer. It limits attempts rather than time: at the
// pace of eventually, they take 5 s on an idle machine.
func (r *loginRig) requireLogins(t *testing.T) {
	t.Helper()
	const attempts = 25
	var slowest time.Duration
	for range 12 {
		left := attempts
		slowest = max(slowest, eventually(t, patience, func() error {
			_, err := r.signIn(t, r.URL)
			if left--; left == 0 {
				require.NoError(t, err)
			}
			return err
		}))
	}
	t.Logf("the slowest login took %v", slowest)
}

// requireStatus waits until the first line of kith status, asked of the first node, has a text.
func (r *loginRig) requireStatus(t *testing.T, text string) {
	t.Helper()
	k, err := r.Nodes[0].command()
	require.NoError(t, err)
	took := eventually(t, time.Minute, func() error {
		out, _ := k.Command(t.Context(), "status").CombinedOutput()
		if first, _, _ := strings.Cut(string(out), "\n"); !strings.Contains(first, text) {
			return fmt.Errorf("kith status lacks %q:\n%s", text, out)
		}
		return nil
	})
	t.Logf("kith status said %q after %v", text, took)
}

// requireTrackerSOS starts an SOS through the balancer with a new device key.
func (r *loginRig) requireTrackerSOS(t *testing.T) {
	t.Helper()
	r.users++
	user := fmt.Sprint(r.URL, "/v1/users/user", r.users)
	var device struct{ Key string }
	eventually(t, patience, func() error { return call(t.Context(), http.MethodPut, user, r.APIKey, struct{}{}, nil) })
	eventually(t, patience, func() error {
		return call(t.Context(), http.MethodPost, user+"/devices", r.APIKey, map[string]string{"device": "tracker"}, &device)
	})
	eventually(t, time.Minute, func() error {
		return call(t.Context(), http.MethodGet, r.URL+"/in/"+device.Key+"?lat=47.1&lon=9.5&alarm=sos", "", nil, nil)
	})
}

func requireSocketSOS(t *testing.T, ws *websocket.Conn) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	require.NoError(t, wsjson.Write(ctx, ws, map[string]any{"type": "sos", "id": "q", "on": true}))
	var answer struct{ Type, ID string }
	for answer.ID != "q" {
		require.NoError(t, wsjson.Read(ctx, ws, &answer))
	}
	require.Equal(t, "ok", answer.Type)
}

func TestOneNodeCannotStopLogins(t *testing.T) {
	r := startLoginRig(t, Options{})
	odd := r.Nodes[2]
	// The other nodes get a client each, so that a restarted node is the emptiest.
	occupy := func(t *testing.T) (last *websocket.Conn) {
		for _, n := range r.Nodes[:2] {
			eventually(t, patience, func() (err error) {
				last, err = r.signIn(t, "http://"+n.Public)
				return err
			})
		}
		return last
	}

	t.Run("a restart while the provider is down", func(t *testing.T) {
		earlier := occupy(t)
		r.providerDown.Store(true)
		defer r.providerDown.Store(false)
		r.restart(t, odd)
		requireSocketSOS(t, earlier)
		r.requireLogins(t)
		r.requireStatus(t, "node n3 cannot fetch the identity provider's keys")
	})
	for _, c := range []struct{ setting, variable string }{
		{"auth.jwks_url", "KITH_AUTH_JWKS_URL=" + r.providerURL + "/typo"},
		{"auth.jwks_url", "KITH_AUTH_JWKS_URL=" + r.providerURL + "/staging"},
		{"auth.jwks_url", "KITH_AUTH_JWKS_URL="},
		{"auth.audience", "KITH_AUTH_AUDIENCE=typo"},
		{"auth.issuer", "KITH_AUTH_ISSUER=typo"},
		{"auth.hs256_secret", "KITH_AUTH_HS256_SECRET=" + strings.Repeat("typo", 8)},
	} {
		t.Run("another "+c.setting, func(t *testing.T) {
			r.restart(t, odd, c.variable)
			occupy(t)
			r.requireLogins(t)
			r.requireStatus(t, "node n3 reports that it refuses tokens that most nodes accept, because of its "+c.setting)
			eventually(t, time.Minute, func() error { return readiness(t, odd, false) })
			r.requireTrackerSOS(t)
		})
	}
	t.Run("another gateway.origins", func(t *testing.T) {
		r.restart(t, odd, "KITH_GATEWAY_ORIGINS=https://typo.example.com")
		occupy(t)
		r.requireLogins(t)
	})
	t.Run("no auth.auto_create", func(t *testing.T) {
		r.restart(t, odd, "KITH_AUTH_AUTO_CREATE=false")
		occupy(t)
		r.requireLogins(t)
		r.requireStatus(t, "node n3 refuses new users whom another node accepts, because of auth.auto_create")
	})
	t.Run("no node has keys", func(t *testing.T) {
		for _, n := range r.Nodes {
			r.restart(t, n, "KITH_AUTH_JWKS_URL="+r.providerURL+"/typo")
		}
		r.requireStatus(t, "Degraded: every node cannot fetch the identity provider's keys")
		for _, n := range r.Nodes {
			eventually(t, time.Minute, func() error { return readiness(t, n, true) })
		}
		r.requireTrackerSOS(t)
	})
}

func TestBalancerAvoidsABadNode(t *testing.T) {
	for _, name := range []string{"nginx", "haproxy"} {
		t.Run(name, func(t *testing.T) {
			servers.Need(t, name)
			avoidBadNode(t, startLoginRig(t, Options{HAProxy: name == "haproxy"}))
		})
	}
}

func avoidBadNode(t *testing.T, r *loginRig) {
	odd := r.Nodes[2]
	served := func(t *testing.T) {
		r.requireLogins(t)
		r.requireTrackerSOS(t)
		var ws *websocket.Conn
		eventually(t, patience, func() (err error) {
			ws, err = r.signIn(t, r.URL)
			return err
		})
		requireSocketSOS(t, ws)
	}
	t.Run("frozen", func(t *testing.T) {
		odd.Signal(syscall.SIGSTOP)
		defer odd.Signal(syscall.SIGCONT)
		served(t)
	})
	t.Run("starting", func(t *testing.T) {
		noRedis, err := port.Spare()
		require.NoError(t, err)
		r.launch(t, odd, "KITH_REDIS_URL=redis://"+noRedis)
		starting := func() error {
			if err := call(t.Context(), http.MethodGet, "http://"+odd.Public+"/readyz", "", nil, nil); !strings.Contains(fmt.Sprint(err), "starting") {
				return fmt.Errorf("the node is not starting: %v", err)
			}
			return nil
		}
		eventually(t, patience, starting)
		served(t)
		require.NoError(t, starting())
	})
	t.Run("a wrong secret", func(t *testing.T) {
		r.restart(t, odd, "KITH_AUTH_HS256_SECRET="+strings.Repeat("typo", 8))
		token, err := r.Token("ann")
		require.NoError(t, err)
		require.ErrorContains(t, call(t.Context(), http.MethodGet, "http://"+odd.Public+"/v1/me", token, nil, nil), "503")
		eventually(t, patience, func() error { return readiness(t, odd, false) })
		require.ErrorContains(t, call(t.Context(), http.MethodGet, "http://"+odd.Public+"/readyz?outage=ok", "", nil, nil), "auth_differs")
		served(t)
	})
	t.Run("no auth.auto_create", func(t *testing.T) {
		r.restart(t, odd, "KITH_AUTH_AUTO_CREATE=false")
		require.NoError(t, readiness(t, odd, true))
		require.ErrorContains(t, call(t.Context(), http.MethodGet, "http://"+odd.Public+"/readyz?logins=all", "", nil, nil), "refuses_logins")
		served(t)
	})
}

func readiness(t *testing.T, n *Node, want bool) error {
	if n.isReady(t.Context()) != want {
		return fmt.Errorf("the readiness of %s is not %v", n.Name, want)
	}
	return nil
}
