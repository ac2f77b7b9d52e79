package views

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
)

// linkedCall asks whether the receiver's link to an instance works.
const linkedCall peer.Call[model.Instance, bool] = "linked"

// linkTimeout limits the test of a link. With peer.Timeout, it fits into the time of kith why.
const linkTimeout = time.Second

// link is the state of the link between the homes of two users.
type link struct {
	state linkState
	nodes [2]string
}

type linkState uint8

const (
	linkWorks linkState = iota // or none is needed
	linkBroken
	linkUnknown
)

// linkedTo calls the other node, because keepalives take 15 s to reveal a link that loses packets.
func (c cluster) linkedTo(ctx context.Context, to model.Instance) bool {
	m := c.members.View().Of(to)
	if m == nil || !m.Here() || !c.members.Linked(m) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, linkTimeout)
	defer cancel()
	_, err := inspectCall.Ask(ctx, c.peers, m.Node, inspectRequest{})
	return err == nil
}

// linkBetween has one of two homes test its link to the other.
func (v *Views) linkBetween(ctx context.Context, a, b mesh.Node) link {
	c, clustered := v.others.(cluster)
	if !clustered || a == b {
		return link{state: linkWorks}
	}
	view := c.members.View()
	from, to := view.Find(a), view.Find(b)
	if from == nil || to == nil {
		return link{state: linkUnknown}
	}
	l := link{linkBroken, [2]string{from.Name, to.Name}}
	if to.Node == 0 { // this node needs no call to test a link
		from, to = to, from
	}
	var works bool
	var err error
	if from.Node == 0 {
		works = c.linkedTo(ctx, to.Instance)
	} else {
		ctx, cancel := context.WithTimeout(ctx, linkTimeout+linkTimeout/2)
		defer cancel()
		works, err = linkedCall.Ask(ctx, c.peers, from.Node, to.Instance)
	}
	switch {
	case err != nil:
		l.state = linkUnknown
	case works:
		l.state = linkWorks
	}
	return l
}
