package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	// farSettle is how long the first list waits for friends who do not reply.
	farSettle = presence.Millis(1000)
	// maxFarAsks bounds the ListFriends that wait. One more is answered with what is known.
	maxFarAsks = MaxDevices
)

// farView is the list of friends beyond the radius (U19). It exists only while a client
// looks at it. See docs/design/presence.md#friends-at-any-distance.
//
// The protocol would allow far positions to be off by 500 m or 5 % of the distance. Every report is
// sent anyway: that error is too large to tell whether a distant relative is home, and would save
// messages only while a map is open.
type farView struct {
	pins     map[presence.UserID]*pin // the friends subscribed to
	awaited  int                      // pins without a reply
	conns    []model.ConnID           // have the list, and are pushed its changes
	joining  []model.ConnID           // wait for the full list
	asks     []actors.Ask             // likewise
	settleBy presence.Millis          // when their wait ends at the latest
	renewAt  presence.Millis
	change   model.Change // of this turn
	last     lastPins
}

func (v *farView) empty() bool { return v == nil }

// stepFar handles the messages that concern far friends, and reports whether m is one.
func (t *turn) stepFar(m actors.Message) bool {
	switch m := m.(type) {
	case *protocol.WatchFar:
		t.onWatchFar(m)
	case *protocol.SetView:
		t.onSetView(m)
	case *protocol.ListFriends:
		t.onListFriends(m)
	case *protocol.Subscribe:
		t.onSubscribe(m)
	case *protocol.Subscribed:
		if p := t.pinOf(m.From); p != nil {
			p.confirmedUntil = t.now + subscriptionLease
		}
	case *protocol.SaveLastKnown: // see also keepLastKnown
		t.keepNow(0)
	case *actors.Result:
		request, ok := m.Request.(*protocol.ReadLastKnown)
		if ok {
			t.onLastKnownRead(request, m)
		}
		return ok
	default:
		return false
	}
	return true
}

func (t *turn) openFar() *farView {
	x := t.more()
	if x.far == nil {
		x.far = &farView{pins: map[presence.UserID]*pin{}, renewAt: t.now + subscriptionRenewal, settleBy: t.now + farSettle}
		x.far.last.byFriend = map[presence.UserID]*lastPin{}
		if !t.located && !t.ready { // the list needs no position
			t.beginView()
		}
	}
	return x.far
}

func (t *turn) stopFar(conn model.ConnID) {
	if t.extra != nil && t.extra.far != nil {
		t.extra.far.dropConns(func(c model.ConnID) bool { return c == conn })
	}
}

func (t *turn) onWatchFar(m *protocol.WatchFar) {
	t.stopFar(m.Conn)
	if !m.On {
		protocol.Push(t.out, m.Conn, &model.Change{Far: &model.Change{Full: true}})
		return
	}
	v := t.openFar()
	if t.cfg.Routed {
		t.awaitLastPins(v, commitDelay)
	} else {
		t.awaitLastPins(v, 0)
	}
	v.joining = append(v.joining, m.Conn)
}

func (t *turn) onListFriends(m *protocol.ListFriends) {
	v := t.openFar()
	if len(v.asks) >= maxFarAsks {
		t.replyFriends(v, m.Ask)
		return
	}
	t.awaitLastPins(v, 0)
	v.asks = append(v.asks, m.Ask)
}

func (v *farView) dropConns(drop func(model.ConnID) bool) {
	v.conns, v.joining = slices.DeleteFunc(v.conns, drop), slices.DeleteFunc(v.joining, drop)
}

// finishFar does what m means for subscribers and for the far view. t.extra is not nil.
func (t *turn) finishFar(m actors.Message) {
	all, v := t.extra.subscribers, t.extra.far
	if all == nil && v == nil || t.stopped() {
		return
	}
	if all != nil {
		t.serveSubscribers(all)
	}
	if v == nil {
		return
	}
	v.dropConns(func(conn model.ConnID) bool {
		return !slices.ContainsFunc(t.devices(), func(d device) bool { return d.Conn == conn })
	})
	t.reviewPins(v, m)
	if t.last != nil {
		t.reviewLastPins(v, m)
		v.joinReplacements()
	}
	t.pushFar(v)
	t.settleFar(v)
	if len(v.conns)+len(v.joining)+len(v.asks) == 0 {
		t.closeFar()
		return
	}
	t.wakeBy(v.renewAt)
}

// stopped reports whether this turn has ended the session.
func (t *turn) stopped() bool {
	n := len(t.out.Effects)
	return n > 0 && t.out.Effects[n-1].Kind == actors.Stop
}

func (t *turn) pushFar(v *farView) {
	if len(v.change.Near)+len(v.change.Gone) == 0 {
		return
	}
	change := v.change
	v.change = model.Change{}
	for _, conn := range v.conns {
		protocol.Push(t.out, conn, &model.Change{Far: &change})
	}
}

// settleFar gives the full list to those who wait, once it is complete or time is up.
func (t *turn) settleFar(v *farView) {
	if len(v.joining)+len(v.asks) == 0 {
		return
	}
	if t.settling() { // it has a deadline of its own
		v.settleBy = t.extra.settleBy + farSettle
	}
	if (v.awaited > 0 || v.last.awaited || t.settling() || len(t.extra.unanswered) > 0 || t.located && !t.ready) && t.now < v.settleBy {
		t.wakeBy(v.settleBy)
		return
	}
	for _, conn := range v.joining {
		protocol.Push(t.out, conn, &model.Change{Far: &model.Change{Full: true, Near: t.appendPins(nil, v)}})
	}
	for _, ask := range v.asks {
		t.replyFriends(v, ask)
	}
	v.conns, v.joining, v.asks = append(v.conns, v.joining...), nil, nil
}

func (t *turn) replyFriends(v *farView, ask actors.Ask) {
	t.out.Reply(ask, t.appendPins(t.nearby(), v))
	if t.conns == 0 {
		t.allSeen()
	}
}

// closeFar cancels with every friend: one who lost their pin may still hold a subscription.
func (t *turn) closeFar() {
	cancel := t.newSubscribe()
	cancel.Cancel = true
	for i := range t.everyone() {
		t.out.Send(t.active[i].address(), cancel)
	}
	t.extra.far, t.repack = nil, true
	t.slim()
}

func (t *turn) newSubscribe() *protocol.Subscribe {
	t.said++
	return &protocol.Subscribe{From: t.id, Version: model.Version(t.session) + model.Version(t.said)}
}
