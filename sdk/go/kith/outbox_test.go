package kith

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// recordChoices returns options whose OnChoice appends "state type" to a list.
func recordChoices() (Options, *[]string) {
	events := new([]string)
	return Options{OnChoice: func(c Choice) { *events = append(*events, fmt.Sprint(c.State, " ", c.Message["type"])) }}, events
}

// one returns the only frame that has arrived.
func (f *fake) one() frame {
	f.t.Helper()
	sent := f.take()
	require.Len(f.t, sent, 1)
	return sent[0]
}

func (f *fake) confirm(m frame) { f.say(`{"type":"ok","id":%q,"friends":2}`, m["id"]) }

func (f *fake) refuse(m frame, temporary bool) {
	f.say(`{"type":"error","id":%q,"code":"conflict","temporary":%t}`, m["id"], temporary)
}

func (f *fake) share(ctx context.Context, user, mode string) <-chan error {
	return async(func() error { return f.Share(ctx, user, mode, 0) })
}

func (f *fake) setSOS(on bool) <-chan error {
	return async(func() error { _, err := f.SetSOS(f.t.Context(), on); return err })
}

func TestL6_CallsKeepTheirOrder(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		ctx := t.Context()
		f.run(ctx)
		f.mute.Store(true)
		hide := f.share(ctx, "a", "none")
		brief, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		abandoned := f.share(brief, "b", "exact")
		f.share(ctx, "c", "exact")
		kept := f.share(brief, "d", "area")
		fix(t, f.Client, Fix{})
		f.Still()
		first := f.one()
		require.Equal(t, frame{"type": "share", "user": "a", "mode": "none", "id": "1", "key": f.instance + "#1", "awaited": true}, first)
		require.ErrorIs(t, <-kept, ErrWaiting)
		require.Equal(t, context.DeadlineExceeded, <-abandoned)

		f.confirm(first)
		require.NoError(t, <-hide)
		sent := f.take()
		require.Equal(t, []any{"c", "d"}, column(sent, "user"))
		require.Equal(t, []any{1000., 1000.}, column(sent, "age_ms"))
		require.Equal(t, []any{true, nil}, column(sent, "awaited"))
		f.confirm(sent[1])
		require.Equal(t, []any{"fix", "still"}, column(f.take(), "type"))
	})
}

func TestL6_ATemporaryErrorIsRetriedAndAFinalOneReported(t *testing.T) {
	opt, events := recordChoices()
	inBubble(t, opt, func(t *testing.T, f *fake) {
		f.run(t.Context())
		fix(t, f.Client, Fix{})
		f.take()
		f.mute.Store(true)
		hide := f.share(t.Context(), "", "none")
		m := f.one()
		key := m["key"]
		for _, pause := range []time.Duration{1, 2, 4, 8, 10, 10} {
			f.refuse(m, true)
			time.Sleep(pause*time.Second - 1)
			require.Empty(t, f.take())
			time.Sleep(time.Nanosecond)
			m = f.one()
			require.Equal(t, key, m["key"])
		}
		require.ErrorIs(t, <-hide, ErrWaiting)
		time.Sleep(time.Second)
		f.refuse(m, false)
		require.Equal(t, "still", f.one()["type"], "it was due after 30 s")
		require.Equal(t, []string{"waiting share", "refused share"}, *events)
		require.Empty(t, f.Choices())
	})
}

func TestL6_APingIsAnsweredWhileAStillIsHeld(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.run(t.Context())
		fix(t, f.Client, Fix{})
		f.mute.Store(true)
		f.share(t.Context(), "", "none")
		f.take()
		f.say(`{"type":"ping"}`)
		require.Equal(t, "pong", f.one()["type"])
	})
}

func TestL6_OnlyANarrowerChoiceReplacesTheLast(t *testing.T) {
	end := in(time.Hour)
	hide, timed := Share{Mode: "none"}, Share{Mode: "none", Until: end}
	for _, c := range []struct {
		old, next Share
		user      string
		left      int
	}{
		{hide, hide, "", 1},
		{timed, timed, "", 1},
		{timed, hide, "", 1},
		{hide, timed, "", 2},
		{hide, hide, "bob", 2},
		{hide, Share{Mode: "area"}, "", 2},
		{Share{Mode: "area"}, hide, "", 2},
		{Share{Mode: "none", Until: end, Then: "area"}, hide, "", 2},
	} {
		client := New(Options{})
		require.ErrorIs(t, client.SetShare(t.Context(), "", c.old), ErrWaiting)
		require.ErrorIs(t, client.SetShare(t.Context(), c.user, c.next), ErrWaiting)
		require.Len(t, client.Choices(), c.left, c)
	}
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.run(t.Context())
		f.mute.Store(true)
		calls := []<-chan error{f.share(t.Context(), "", "none"), f.share(t.Context(), "", "none"), f.share(t.Context(), "", "none")}
		require.Len(t, f.Choices(), 2, "the first is in flight")
		f.confirm(f.one())
		f.confirm(f.one())
		for _, call := range calls {
			require.NoError(t, <-call)
		}
	})
}

func TestL6_AnSOSIsJoinedAndCancelled(t *testing.T) {
	opt, events := recordChoices()
	inBubble(t, opt, func(t *testing.T, f *fake) {
		require.ErrorIs(t, <-f.setSOS(true), ErrWaiting)
		time.Sleep(time.Minute)
		require.ErrorIs(t, <-f.setSOS(true), ErrWaiting)
		f.mute.Store(true)
		f.run(t.Context())
		require.Equal(t, 60_000., f.one()["age_ms"])
		joined, end := f.setSOS(true), f.setSOS(false)
		require.ErrorIs(t, <-joined, ErrCancelled)
		f.confirm(f.one())
		require.NoError(t, <-end)
		time.Sleep(time.Minute)
		require.EqualValues(t, 1, f.conns.Load())
		require.Equal(t, []string{"waiting sos", "cancelled sos"}, *events)
	})
}

func TestL6_WhatTheOutboxRefuses(t *testing.T) {
	c, ctx := New(Options{}), t.Context()
	var past *ServerError
	require.ErrorAs(t, c.Share(ctx, "", "none", in(-time.Second)), &past)
	require.Equal(t, "bad_time", past.Code)
	require.Equal(t, ErrNotConnected, c.Friend(ctx, "block", string(make([]byte, mostChoiceBytes))))
	for i := range mostChoices {
		require.ErrorIs(t, c.Friend(ctx, "block", fmt.Sprint(i)), ErrWaiting)
	}
	require.Equal(t, ErrTooMany, c.LeaveStrangers(ctx))
	_, _, err := c.SendSOS(ctx)
	require.ErrorIs(t, err, ErrWaiting)
	require.Len(t, c.Choices(), mostChoices+1)
}

func TestL6_ARoomThatIsBeingLeftIsNotJoinedAgain(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.run(t.Context())
		f.say(`{"type":"room","room":"left","event":"state"}`)
		f.say(`{"type":"room","room":"stays","event":"state"}`)
		f.disconnect()
		_, err := f.Room(t.Context(), "leave", frame{"room": "left"})
		require.ErrorIs(t, err, ErrWaiting)
		f.reconnect(0)
		sent := f.take()
		require.Equal(t, []any{"stays", "left"}, column(sent, "room"))
		require.Equal(t, []any{nil, f.instance + "#1"}, column(sent, "key"))
		require.NotContains(t, f.Rooms(), "left")
	})
}

func TestC8_AClockThatIsSetWhileAChoiceWaits(t *testing.T) {
	const hour = 3_600_000
	for _, c := range []struct {
		mode              string
		ahead, age, until int64
	}{{"none", hour, 2 * hour, 6 * hour}, {"none", -hour, hour, 5 * hour}, {"area", hour, 2 * hour, 5 * hour}, {"area", -3 * hour, 0, 2 * hour}} {
		ch := choice{message: frame{"mode": c.mode}, clocked: true, until: 5 * hour}
		want := frame{"id": "1", "key": "", "mode": c.mode, "age_ms": c.age, "until": c.until}
		require.JSONEq(t, string(encode(want)), string(ch.frame("1", 2*hour, c.ahead)))
	}
}

func TestC10_SignOutEndsAClientForGood(t *testing.T) {
	for _, answered := range []bool{true, false} {
		inBubble(t, Options{}, func(t *testing.T, f *fake) {
			ctx := t.Context()
			result := f.run(ctx)
			f.mute.Store(true)
			f.share(ctx, "", "none")
			fix(t, f.Client, Fix{})
			var unsent []Choice
			over := async(func() error { unsent = f.SignOut(ctx); return nil })
			if m := f.one(); answered {
				f.confirm(m)
			}
			<-over
			require.Equal(t, answered, len(unsent) == 0)
			require.ErrorIs(t, <-result, ErrSignedOut)

			fix(t, f.Client, Fix{})
			f.Still()
			require.ErrorIs(t, f.Share(ctx, "", "none", 0), ErrSignedOut)
			require.ErrorIs(t, f.PutPlace(ctx, Place{ID: "home"}), ErrSignedOut)
			require.ErrorIs(t, f.Run(ctx), ErrSignedOut)
			require.Empty(t, f.take())
			require.Zero(t, f.Stats().Pending)
			require.Empty(t, f.Choices())
		})
	}
}

func TestC10_SignOutWithoutAConnectionDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, now := New(Options{}), in(0)
		require.ErrorIs(t, c.LeaveStrangers(t.Context()), ErrWaiting)
		require.Equal(t, []Choice{{Message: frame{"type": "strangers", "on": false}, Made: now, State: "waiting"}}, c.SignOut(t.Context()))
		require.Equal(t, now, in(0))
	})
}

func TestAnOptInByHTTPKeepsItsPlaceAmongOptOuts(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		ctx := context.WithValue(t.Context(), refusedKey{}, true) // the fake accepts only renewed tokens
		meet := func() error { return f.MeetStrangersAs(ctx, 0, Listing{Pool: "fair"}) }
		leave := func() error { return f.LeaveStrangers(ctx) }
		require.ErrorIs(t, leave(), ErrWaiting)
		require.ErrorIs(t, meet(), ErrNotConnected)
		f.mute.Store(true)
		f.run(t.Context())
		off := f.one()

		overtaken := make(chan struct{})
		f.instead.Store(new(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			f.frames <- frame{"type": r.Method}
			select {
			case <-overtaken:
			case <-t.Context().Done():
			}
		})))
		met := async(meet)
		async(leave)
		require.Empty(t, f.take())
		f.mute.Store(false)
		f.confirm(off)
		require.Len(t, f.take(), 2, "the PUT and the second opt-out, in either order")
		close(overtaken)
		require.NoError(t, <-met)
		require.Equal(t, false, f.one()["on"], "the opt-out again")
	})
}
