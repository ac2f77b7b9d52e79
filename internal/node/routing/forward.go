package routing

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// forwardCall brings a protocol.Forward, in CBOR, to the user's new home.
const forwardCall peer.Call[[]byte, struct{}] = "forward"

// After a partition, Redis can name a user's new home before gossip has found that node again.
const (
	resendEvery   = 2 * time.Second
	resendFor     = time.Minute
	resendsAtOnce = 16
	maxUnsent     = 1 << 16 // users
)

// forwarded is a report on its way to a user's new home.
type forwarded struct {
	user  presence.UserID
	to    model.Instance
	data  []byte
	until time.Time // of the last attempt
}

// Forward passes a report on to the node to which its user has moved. The fixes are in
// history whether or not that succeeds.
func (d *Directory) Forward(ctx context.Context, f protocol.Forward) (struct{}, error) {
	r := d.router.Load()
	left, _ := r.departure(f.User)
	if left.to.Instance.Name == "" {
		return struct{}{}, ErrMoving
	}
	data, err := cbor.Marshal(&f)
	if err != nil {
		return struct{}{}, err
	}
	return struct{}{}, r.forward(ctx, forwarded{user: f.User, to: left.to.Instance, data: data, until: time.Now().Add(resendFor)})
}

// forward makes one attempt. If that fails, it keeps the user's latest report for resend.
func (r *Router) forward(ctx context.Context, f forwarded) error {
	err := ErrMoving
	if home, _ := r.Member(f.to); home != nil {
		_, err = forwardCall.Ask(ctx, r.Peers, home.Node, f.data)
	}
	if err == nil || time.Now().After(f.until) {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.unsent) < maxUnsent && f.until.After(r.unsent[f.user].until) {
		r.unsent[f.user] = f
	}
	return err
}

// resend repeats the forwards that have failed.
func (r *Router) resend(ctx context.Context) {
	r.mu.Lock()
	all := slices.Collect(maps.Values(r.unsent))
	clear(r.unsent)
	r.mu.Unlock()
	_ = task.Each(all, resendsAtOnce, func(f forwarded) error {
		_ = r.forward(ctx, f) // one failure must not stop the others
		return nil
	})
}

func (r *Router) takeReport(ctx context.Context, data []byte) (struct{}, error) {
	var f protocol.Forward
	if cbor.Unmarshal(data, &f) != nil || f.Report == nil || f.Report.Batch == nil {
		return struct{}{}, errors.New("malformed report")
	}
	unlock, err := r.lock(ctx, f.User) // waits for the claim
	if err == nil {
		defer unlock()
		r.Host.Send(protocol.User(f.User), r.Screen(f.Report))
	}
	return struct{}{}, err
}
