package httpapi

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func (n *fakeNode) DeleteHistory(_ context.Context, user presence.PublicID, from, to presence.Millis) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	id := n.ids[user]
	if id == 0 {
		return ports.ErrNotFound
	}
	n.history[id] = slices.DeleteFunc(n.history[id], func(r ports.HistoryRow) bool { return from <= r.Fix.TS && r.Fix.TS < to })
	return n.failure
}

func (n *fakeNode) DeleteDeviceHistory(_ context.Context, user presence.PublicID, device model.DeviceID, from, to presence.Millis) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	id := n.ids[user]
	n.history[id] = slices.DeleteFunc(n.history[id], func(r ports.HistoryRow) bool { return r.Device == device && from <= r.Fix.TS && r.Fix.TS < to })
	return n.failure
}

func TestDeleteHistoryOfOneDevice(t *testing.T) {
	b := newBench(t, nil)
	for who, path := range map[string]string{"ann": "/v1/history", "operator": "/v1/users/ann/history"} {
		for query, want := range map[string][]model.DeviceID{
			"device=import:a%20b&from=0&to=2100-01-01":      {"phone"},
			"%64evice=phone&from=0&to=2100-01-01":           {"import:a b", "import:a b"},
			"device=import:a+b":                             {"phone"},
			"device=import:a+b&from=0&to=1799999991000":     {"phone", "import:a b"},
			"device=import&from=0&to=2100-01-01&tz=%2B0100": {"phone", "import:a b", "import:a b"},
		} {
			rows := []ports.HistoryRow{fullRow(t), fullRow(t), bareRow(t)}
			rows[0].Device, rows[1].Device, rows[2].Device = "phone", "import:a b", "import:a b"
			b.history[b.id("ann")] = rows
			require.Equal(t, 204, b.call(who, "DELETE", path+"?"+query, "").Code, query)
			var left []model.DeviceID
			for _, r := range b.history[b.id("ann")] {
				left = append(left, r.Device)
			}
			require.Equal(t, want, left, query)
		}
	}
}

func TestDeleteRefusesWhatItWouldIgnore(t *testing.T) {
	const history, valid = "/v1/users/ann/history?from=0&to=2100-01-01", "from, to, tz, device"
	b := historyBench(t)
	for _, c := range []struct{ who, target, body, want string }{
		{"ann", "/v1/history?from=0&to=2100-01-01&timezone=Asia/Seoul", "", valid},
		{"operator", history + "&Device=phone", "", valid},
		{"operator", history + "&device=a&device=b", "", "device is repeated"},
		{"operator", history + "&to=1", "", valid},
		{"operator", history + "&device=", "", "device is empty"},
		{"operator", history + "&tz=", "", "tz is empty"},
		{"operator", history + "&device=%zz", "", "malformed"},
		{"operator", history + "&tz=UTC;device=phone", "", "malformed"},
		{"operator", history + "&device=%00", "", "not a device"},
		{"operator", "/v1/users/ann/history?device=phone&from=0", "", "to is missing"},
		{"operator", "/v1/users/ann/history", "from=0&to=1", "body"},
		{"operator", "/v1/users/ann?from=0&to=1", "", "takes none"},
		{"ann", "/v1/me?device=phone", "", "takes none"},
	} {
		got := b.call(c.who, "DELETE", c.target, c.body)
		edgetest.Problem(t, got, 400, "bad_field")
		require.Contains(t, got.Body.String(), c.want, c.target)
		require.Len(t, b.history[b.id("ann")], 2, c.target)
	}
}

func TestDeleteHistory(t *testing.T) {
	const own, theirs = "/v1/history", "/v1/users/ann/history"
	b := newBench(t, nil)
	for _, c := range []struct {
		who, target  string
		status, left int
	}{
		{"ann", own + "?from=1799999990123&to=1799999991000", 204, 1},
		{"ann", own + "?from=2027-01-15T08:59:51&to=2027-01-16&tz=Europe/Berlin", 204, 1},
		{"ann", own + "?from=0&to=2100-01-01", 204, 0},
		{"ann", own + "?from=0&to=0", 204, 2},
		{"bob", own + "?from=0&to=2100-01-01", 204, 2},
		{"ann", own, 400, 2},
		{"ann", own + "?from=0", 400, 2},
		{"ann", own + "?from=&to=2100-01-01", 400, 2},
		{"ann", own + "?from=2100-01-01&to=2000-01-01", 400, 2},
		{"ann", own + "?from=0&to=1899999991", 400, 2},
		{"ann", theirs, 401, 2},
		{"operator", theirs, 204, 0},
		{"operator", theirs + "?from=1799999991000&to=2100-01-01", 204, 1},
		{"operator", theirs + "?from=&to=", 400, 2},
		{"operator", theirs + "?from=0", 400, 2},
		{"operator", theirs + "?before=2020-01-01", 400, 2},
		{"operator", "/v1/users/carl/history", 404, 2},
	} {
		b.history[b.id("ann")] = []ports.HistoryRow{fullRow(t), bareRow(t)}
		require.Equal(t, c.status, b.call(c.who, "DELETE", c.target, "").Code, c.target)
		require.Len(t, b.history[b.id("ann")], c.left, c.target)
	}
}

// annsKeys accepts every key as one of ann's.
type annsKeys struct {
	ports.Keys
	id presence.UserID
}

func (k annsKeys) Check(_ context.Context, key string) (model.DeviceKey, error) {
	return model.DeviceKey{User: k.id, Public: "ann", Browser: key == model.BrowserKeyPrefix}, nil
}

func (annsKeys) Watch(string, func()) func() { return func() {} }

func TestDeleteHistoryRefusesAppKeys(t *testing.T) {
	b := historyBench(t)
	b.handler = NewPublicHandler(HTTPConfig{Now: func() time.Time { return b.now }}, HTTPPorts{Accounts: b, Histories: b, Hub: b.hub, Keys: annsKeys{id: b.id("ann")}},
		b.auth, http.NotFoundHandler(), slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	withKey := func(key string) *httptest.ResponseRecorder {
		return b.call("", "DELETE", "/v1/history?from=0&to=2100-01-01", "", "Authorization", "Bearer "+key)
	}
	edgetest.Problem(t, withKey(model.AppKeyPrefix), 403, "forbidden")
	require.Len(t, b.history[b.id("ann")], 2)
	require.Equal(t, 204, withKey(model.BrowserKeyPrefix).Code)
	require.Empty(t, b.history[b.id("ann")])
}
