package httpapi

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	// voucherHeader must be a hop-by-hop header. edge.ProxyCall drops those that a client has
	// sent, also on nodes of earlier releases, which would pass any other header on.
	voucherHeader = "Proxy-Authorization"
	voucherScheme = "Kith "
	// voucherLasts keeps a call that was delayed between the nodes from outliving a revocation
	// or an erasure. After it, or if the clocks differ by more, the home checks the token itself.
	voucherLasts = 500 * time.Millisecond
)

// voucher passes an authenticated caller from the entry node to the user's home.
type voucher struct {
	User     presence.UserID
	Public   presence.PublicID
	Key      *model.DeviceKey `json:",omitempty"`
	Lockouts uint64           `json:",omitempty"` // see model.Access
	Checked  int64            // unix ms, before the database was read
	Pools    model.Pools      `json:",omitempty"`
	Waited   time.Duration    // at the entry node, by its clock alone
}

// vouching is a home to which requests are sent with a voucher.
type vouching struct {
	ports.Peer
	caller *caller
}

func (v vouching) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := fence.Check(r.Context()); err != nil {
		return nil, err
	}
	c := v.caller
	times, _ := fence.TimesOf(r.Context())
	text, _ := json.Marshal(voucher{c.id, c.public, c.key, c.access.Lockouts, c.checked.UnixMilli(), c.claims.Pools, times.Now.Sub(times.Read)}) // cannot fail on these types
	out := *r
	out.Header = r.Header.Clone()
	out.Header.Set(voucherHeader, voucherScheme+base64.StdEncoding.EncodeToString(text))
	return v.Peer.RoundTrip(&out)
}

// readVoucher returns the voucher that an entry node has sent, of any age.
func readVoucher(r *http.Request) (v voucher, ok bool) {
	encoded, ok := strings.CutPrefix(r.Header.Get(voucherHeader), voucherScheme)
	if !ok || !edge.IsForwarded(r) {
		return v, false
	}
	text, err := base64.StdEncoding.DecodeString(encoded)
	ok = err == nil && json.Unmarshal(text, &v) == nil && v.User != 0
	return v, ok
}

// vouchedCaller returns the caller that a valid voucher names, or nil.
func vouchedCaller(r *http.Request, now time.Time) *caller {
	v, ok := readVoucher(r)
	if !ok || now.Sub(time.UnixMilli(v.Checked)).Abs() > voucherLasts {
		return nil
	}
	return &caller{id: v.User, public: v.Public, key: v.Key, claims: edge.Claims{Pools: v.Pools}, access: model.Access{Lockouts: v.Lockouts}}
}

// backdated dates a forwarded command by its arrival at the entry node. A partition can delay it
// until after the user's next choice.
func backdated(ctx context.Context, r *http.Request, now time.Time) context.Context {
	if v, ok := readVoucher(r); ok {
		return fence.Backdate(ctx, now.Sub(time.UnixMilli(v.Checked)), v.Waited)
	}
	return ctx
}
