package courier

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// note is sent by value, and == cannot compare it.
type note struct {
	actors.Msg
	Words []string
	At    time.Time
}

type referral struct {
	actors.Msg
	To     actors.Address
	Others map[string][]actors.Address
}

type brittle struct{ actors.Msg }

func (*brittle) UnmarshalBinary([]byte) error   { panic("secret") }
func (*brittle) MarshalBinary() ([]byte, error) { return []byte{1}, nil }

var testTypes = map[string]any{"note": note{}, "referral": &referral{}, "brittle": &brittle{}}

const placedKind = 101

func appLoop(t *testing.T, types map[string]any) (*loop, *bytes.Buffer) {
	cfg, log := Default(), new(bytes.Buffer)
	cfg.Types, cfg.Placed, cfg.Log = types, []actors.Kind{placedKind}, slog.New(slog.NewTextHandler(log, nil))
	return newLoop(t, cfg), log
}

func toApp(messages ...actors.Message) (all []transit.Delivery) {
	for _, m := range messages {
		all = append(all, transit.Delivery{To: actors.Address{Kind: 100, ID: 7}, Message: m})
	}
	return all
}

func appSamples() []actors.Message {
	secret := note{Words: []string{"secret"}, At: time.Unix(5, 6).UTC()}
	return []actors.Message{
		secret, secret, &referral{},
		&transit.Question{Node: 1, Ask: 3, Message: secret},
		&transit.Question{Node: 1, Ask: 3, Message: &protocol.Resync{}},
		&transit.Question{Node: 1, Ask: 3},
		&transit.Question{Node: 1, Ask: 3, Key: "order-17", Message: secret},
		&transit.Response{Ask: 3, Value: 42},
		&transit.Response{Ask: 3, Failure: 2},
		&transit.Tracked{Message: secret, From: actors.Address{Kind: 100, Node: 1, ID: 4}, Incarnation: 5, Ref: 6, Hops: 7},
	}
}

func TestC10_registered_types_cross(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, log := appLoop(t, testTypes)
		all := toApp(appSamples()...)
		batches := l.pack(all...)
		require.Equal(t, all, l.unpack(batches))
		require.Empty(t, log.String())

		// Read has no application types, like a node of the last release.
		batch := appendFor(slices.Concat(batches...), now, []presence.UserID{1}, &protocol.Resync{})
		require.Equal(t, Found{Items: 1, Unknown: len(all)}, readItems(batch, now, func([]presence.UserID, actors.Message) {}))
	})
}

func TestC10_addresses_are_renumbered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, log := appLoop(t, testTypes)
		at := func(kind actors.Kind, node mesh.Node) actors.Address {
			return actors.Address{Kind: kind, Node: node, ID: 9}
		}
		sent := &referral{To: at(100, 0), Others: map[string][]actors.Address{"a": {at(100, 1), at(placedKind, 0), at(placedKind, 5), {}}}}
		want := &referral{To: at(100, 1), Others: map[string][]actors.Address{"a": {at(100, 0), at(placedKind, 0), at(placedKind, 0), {}}}}
		require.Equal(t, toApp(want), l.unpack(l.pack(toApp(sent)...)))
		require.Empty(t, l.unpack(l.pack(toApp(&referral{To: at(100, 5)})...)))
		require.Contains(t, log.String(), "third node")
	})
}

func TestR9_C10_a_rejected_message_is_logged_and_no_loss(t *testing.T) {
	type changedNote struct {
		actors.Msg
		Words int
	}
	for want, c := range map[string]struct {
		m        actors.Message
		receiver map[string]any
	}{
		"type=*protocol.Attach peer=1 reason=not_sent": {&protocol.Attach{Device: "secret"}, testTypes},
		"type=[]string peer=1 reason=not_sent":         {&transit.Response{Value: []string{"secret"}}, testTypes},
		"type=note peer=1 reason=unknown":              {appSamples()[0], nil},
		"type=note peer=1 reason=bad":                  {appSamples()[0], map[string]any{"note": changedNote{}}},
		"type=brittle peer=1 reason=bad":               {&brittle{}, testTypes},
		"type=referral peer=1 reason=bad":              {(*referral)(nil), testTypes},
	} {
		synctest.Test(t, func(t *testing.T) {
			sender, sendersLog := appLoop(t, testTypes)
			receiver, receiversLog := appLoop(t, c.receiver)
			got := receiver.unpack(sender.pack(toApp(c.m, c.m, c.m, &protocol.Resync{})...))
			got = slices.DeleteFunc(got, func(d transit.Delivery) bool {
				r, ok := d.Message.(*transit.Response)
				return ok && r.Failure == transit.FailedType
			})
			require.Equal(t, toApp(&protocol.Resync{}), got, want)
			require.Zero(t, sender.losses+receiver.losses, want)
			log := sendersLog.String() + receiversLog.String()
			require.Equal(t, 1, strings.Count(log, want), log)
			require.NotContains(t, log, "secret")
		})
	}
}

func TestC11_the_lanes_take_turns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, link, got := newCourier(t, 1<<18)
		large := signalOf(10<<20, 1)
		large.To = actors.Address{Kind: 100, Node: 1}
		for range 1 + appBytes/(10<<20) + 1 { // the pump holds the first
			require.Zero(t, c.Offer(large))
			synctest.Wait()
			large.Message = &protocol.News{News: large.Message.(*protocol.News).News}
		}
		require.Equal(t, transit.FailedBusy, c.Offer(large))
		c.Send(deliveries(1, says(7, 1), 1))
		time.Sleep(time.Second)
		c.Receive(1, <-link.batches)
		c.Receive(1, <-link.batches)
		require.Len(t, *got, 1, "a position waits for one fragment")
		close(link.ended)
		c.Close(context.Background())
	})
}

func TestC5_an_application_message_for_many_crosses_once(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, link, _ := newCourier(t, 100)
		one := transit.Delivery{To: actors.Address{Kind: 100, Node: 1}, Message: &protocol.Resync{}}
		c.Offer(one)
		synctest.Wait()
		c.Send(slices.Repeat([]transit.Delivery{one}, 10))
		<-link.batches
		<-link.batches
		c.Close(context.Background())
		require.EqualValues(t, 2, c.Traffic(1).Sent)
	})
}

func TestOpen_rejects_types_that_cannot_cross(t *testing.T) {
	type tree struct {
		Children []*tree
		Skipped  func() `cbor:"-"`
	}
	for want, types := range map[string]map[string]any{
		"needs a name":           {"": note{}},
		"other than nil":         {"a": nil},
		"already registered":     {"a": note{}, "b": note{}},
		"field hidden":           {"a": struct{ hidden int }{1}},
		"Err: type error cannot": {"a": struct{ Err error }{}},
		"keys of map[actors.Add": {"a": map[actors.Address]int{}},
	} {
		_, err := Open(Config{Types: types}, nil, nil)
		require.ErrorContains(t, err, want)
	}
	_, err := Open(Config{Types: map[string]any{"tree": tree{}, "position": &presence.Position{}}}, nil, nil)
	require.NoError(t, err)
}

func FuzzAppTypes(f *testing.F) {
	types, err := newAppTypes(testTypes, nil)
	require.NoError(f, err)
	for _, m := range appSamples() {
		p := types.pack(m, 1, now)
		f.Add(p.number-namedType, p.body)
	}
	f.Fuzz(func(t *testing.T, number byte, b []byte) {
		m, _, result := types.unpack(b, namedType+number%4, 1, now)
		require.Equal(t, result == delivered, m != nil)
		if m != nil {
			require.NotNil(t, types.pack(m, 1, now), "an accepted message can be sent on")
		}
	})
}

func TestC7_application_messages_do_not_wait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _ := appLoop(t, testTypes)
		for sent, m := range appSamples() {
			l.courier.Send(deliveries(1, m, 1))
			synctest.Wait()
			require.Len(t, l.batches, sent+1)
		}
	})
}
