package webhook

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
)

// resolves is a DNS in which every name has these addresses.
func resolves(all ...string) resolver {
	return func(context.Context, string, string) (out []netip.Addr, err error) {
		for _, ip := range all {
			out = append(out, netip.MustParseAddr(ip))
		}
		return out, nil
	}
}

func TestW5_PrivateAddressesAreRefusedAtTheStart(t *testing.T) {
	for url, want := range map[string]error{
		"https://app.example.com/kith":      nil,
		"https://93.184.215.14:8443/":       nil,
		"https://[2606:2800:21f::1]/":       nil,
		"http://app.example.com/":           ErrPlain,
		"ftp://app.example.com/":            ErrURL,
		"https://":                          ErrURL,
		"app.example.com":                   ErrURL,
		"https://app.example.com/#x":        ErrURL,
		"https://10.1.2.3/":                 ErrPrivate,
		"https://127.0.0.1/":                ErrPrivate,
		"https://169.254.169.254/latest":    ErrPrivate,
		"https://192.168.0.1/":              ErrPrivate,
		"https://100.64.0.1/":               ErrPrivate,
		"https://0.0.0.0/":                  ErrPrivate,
		"https://[::1]/":                    ErrPrivate,
		"https://[::ffff:10.0.0.1]/":        ErrPrivate,
		"https://[fd00::1]/":                ErrPrivate,
		"https://[64:ff9b::a00:1]/":         ErrPrivate,
		"https://LOCALHOST./":               ErrPrivate,
		"https://kith.localhost/":           ErrPrivate,
		"https://user:pass@app.example.com": nil,
	} {
		require.Equal(t, want, CheckURL(url, false), url)
		if want != ErrURL {
			require.NoError(t, CheckURL(url, true), url)
		}
	}
	e := Endpoint{URL: "https://app.example.com/kith"}
	require.ErrorIs(t, e.lookUp(t.Context(), resolves("93.184.215.14", "10.0.0.1")), ErrPrivate)
	require.NoError(t, e.lookUp(t.Context(), resolves("93.184.215.14")))
	away := func(context.Context, string, string) ([]netip.Addr, error) { return nil, errors.New("DNS is away") }
	require.NoError(t, e.lookUp(t.Context(), away), "connections are checked too")
	e.Private = true
	require.NoError(t, e.lookUp(t.Context(), resolves("10.0.0.1")))
}

// TestW5_PrivateAddressesAreRefusedAtEachConnection: the name has another address by now.
func TestW5_PrivateAddressesAreRefusedAtEachConnection(t *testing.T) {
	asked := 0
	inside := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked++ }))
	defer inside.Close()
	s := &sender{to: Endpoint{URL: inside.URL}, client: newClient(false), now: time.Now}
	err := s.send(t.Context(), &store.Event{})
	require.ErrorIs(t, err, ErrPrivate)
	require.NotContains(t, err.Error(), inside.URL)
	require.Zero(t, asked)
	s.client = newClient(true)
	require.NoError(t, s.send(t.Context(), &store.Event{}))
	require.Equal(t, 1, asked)
	s.client.CloseIdleConnections()
}

func TestW5_RedirectsAreNotFollowed(t *testing.T) {
	asked := 0
	inside := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked++ }))
	defer inside.Close()
	outside := httptest.NewServer(http.RedirectHandler(inside.URL, http.StatusTemporaryRedirect))
	defer outside.Close()
	s := &sender{to: Endpoint{URL: outside.URL}, client: newClient(true), now: time.Now}
	require.ErrorContains(t, s.send(t.Context(), &store.Event{}), "307")
	require.Zero(t, asked)
	s.client.CloseIdleConnections()
}

func TestOpen_RefusesWhatCannotBeAnEndpoint(t *testing.T) {
	db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	good := Endpoint{URL: "https://app.example.com", Secrets: []string{secret}}
	for want, change := range map[error]func(e *Endpoint){
		ErrPrivate: func(e *Endpoint) { e.URL = "https://10.0.0.1" },
		ErrSecret:  func(e *Endpoint) { e.Secrets = []string{secret, "whsec_dG9vIHNob3J0"} },
	} {
		e := good
		change(&e)
		_, err := Open(t.Context(), Config{Endpoints: []Endpoint{good, e}, dns: resolves("93.184.215.14")}, db, nil)
		require.ErrorIs(t, err, want)
		require.ErrorContains(t, err, "webhook 2")
		require.NotContains(t, err.Error(), "whsec")
	}
	_, err = Open(t.Context(), Config{Endpoints: []Endpoint{good}, dns: resolves("10.0.0.1")}, db, nil)
	require.ErrorIs(t, err, ErrPrivate)
}
