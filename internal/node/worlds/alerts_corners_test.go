package worlds

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func annAndBob(t *testing.T) (*alertWorld, *lastUser, *lastUser) {
	w := newAlertWorld(t, lastSQLite(t), 1, 2)
	return w, w.people[0], w.people[1]
}

func TestAlerts_AnSOSGainsPrecisionWithTheShare(t *testing.T) {
	t.Parallel()
	w, ann, bob := annAndBob(t)
	ann.fix(0)
	bob.share(ann.name, presence.Area, 0, nil)
	bob.fix(0.3)
	w.RunFor(time.Second)
	w.sos(bob, true)
	w.RunFor(time.Minute)
	require.Equal(t, "sos true", w.heard(ann))
	bob.share(ann.name, presence.Exact, 0, nil)
	w.RunFor(5 * time.Minute)
	assert.Equal(t, "sos true", w.heard(ann))
}

func TestAlerts_AnSOSReturnsAfterHiding(t *testing.T) {
	t.Parallel()
	w, ann, bob := annAndBob(t)
	bob.fix(0.3)
	w.RunFor(time.Second)
	w.sos(bob, true)
	bob.share("", presence.None, 0, nil)
	ann.fix(0)
	w.RunFor(time.Minute)
	bob.share("", presence.Exact, 0, nil)
	w.RunFor(5 * time.Minute)
	assert.Equal(t, "sos true", w.heard(ann))
}

func TestAlerts_SinceDoesNotRevealATimeOfHiding(t *testing.T) {
	t.Parallel()
	since := func(hides, goesOut bool) bool {
		w, ann, bob := annAndBob(t)
		ann.fix(0)
		w.place(bob, "Home", 2)
		w.stay(bob, 0)
		w.stay(bob, 2)
		if hides {
			bob.share("", presence.None, 0, nil)
		}
		w.stay(bob, map[bool]float64{true: 5, false: 2}[goesOut])
		w.stay(bob, 2)
		bob.share("", presence.Exact, 0, nil)
		v, err := w.visits(ann.id)
		require.NoError(t, err)
		return v[0].Since != 0
	}
	assert.Equal(t, []bool{true, false, false}, []bool{since(false, false), since(true, false), since(true, true)})
}

func TestAlerts_ChangingTheRadiusBringsNobodyNear(t *testing.T) {
	t.Parallel()
	w, ann, bob := annAndBob(t)
	w.choose(ann, model.AlertChoice{Friend: bob.name, Near: true})
	w.stay(ann, 0)
	w.stay(bob, 3)
	require.Equal(t, "near true", w.pushedTo(ann))
	for range 3 {
		for _, r := range []float32{1000, w.cfg.Radius} {
			w.Send(ann.address(), &protocol.SetRadius{Conn: ann.conn, Radius: r})
			w.stay(ann, 0)
			w.stay(bob, 3)
		}
	}
	assert.Empty(t, w.pushedTo(ann))
}

func TestAlerts_ApproximateLocationsComeNearOnlyClearly(t *testing.T) {
	t.Parallel()
	w, ann, bob := annAndBob(t)
	w.choose(ann, model.AlertChoice{Friend: bob.name, Near: true})
	visit := func(km float64) string {
		w.stay(ann, 0)
		for range 2 { // the second fix confirms a jump
			w.RunFor(time.Second)
			bob.seq++
			w.report(bob, model.Fix{At: geo.Offset(lastHome, km*1000, 0), Seq: bob.seq, TS: w.now(), Accuracy: 2000})
		}
		return w.pushedTo(ann)
	}
	assert.Empty(t, visit(40)+visit(7))
	assert.Equal(t, "near true", visit(0.42))
	assert.Empty(t, visit(9.9)+visit(5), "at the edge")
	assert.Empty(t, visit(40))
	assert.Equal(t, "near true", visit(5))
}

func TestAlerts_ADepartureCanBeginASession(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"control", "hid for a minute", "timed share replaced", "new friend"} {
		w, ann, bob := annAndBob(t)
		w.place(bob, "Home", 2)
		w.stay(bob, 0)
		w.stay(bob, 2)
		switch how {
		case "hid for a minute":
			bob.share("", presence.None, 0, nil)
			w.RunFor(time.Minute)
			bob.share("", presence.Exact, 0, nil)
		case "timed share replaced":
			bob.share(ann.name, presence.Exact, w.now()+3600_000, nil)
			bob.share(ann.name, presence.Exact, 0, nil)
		case "new friend":
			w.done(w.accounts.SetFriends(t.Context(), bob.name, ann.name, false))
			w.done(w.accounts.SetFriends(t.Context(), bob.name, ann.name, true))
		}
		w.stay(bob, 2)
		w.stay(bob, 2)
		bob.disconnect()
		w.RunFor(time.Hour)
		ann.fix(0)
		w.heard(ann)
		w.stay(bob, 0)
		assert.Equal(t, "place false Home", w.heard(ann), how)
	}
}

func TestAlerts_ALowBatteryIsToldLater(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"control", "hiding", "offline without far"} {
		w, ann, bob := annAndBob(t)
		w.cfg.Far = how != "offline without far"
		w.choose(ann, model.AlertChoice{Friend: bob.name, Battery: true})
		level := func(l float32) {
			w.RunFor(5 * time.Minute)
			bob.seq++
			w.report(bob, model.Fix{At: lastHome, Seq: bob.seq, TS: w.now(), Battery: l})
			w.RunFor(5 * time.Second)
		}
		level(0.5)
		if how == "hiding" {
			bob.share("", presence.None, 0, nil)
		}
		level(0.15)
		bob.share("", presence.Exact, 0, nil)
		ann.fix(0)
		level(0.1)
		level(0.02)
		assert.Equal(t, "battery true", w.pushedTo(ann), how)
	}
}

func TestAlerts_ACoarseFixFarAwayCancelsAnArrival(t *testing.T) {
	t.Parallel()
	w, ann, bob := annAndBob(t)
	ann.fix(0)
	w.place(bob, "Bar", 2)
	w.stay(bob, 0)
	w.RunFor(2 * time.Minute)
	bob.fix(1.93) // passes by
	w.RunFor(20 * time.Second)
	bob.seq++
	w.report(bob, model.Fix{At: geo.Offset(lastHome, 12000, 0), Seq: bob.seq, TS: w.now(), Accuracy: 1500, Battery: .5})
	w.Send(bob.address(), &protocol.Rest{Device: "phone", Conn: bob.conn})
	w.RunFor(time.Minute)
	assert.Empty(t, w.heard(ann))
}

func TestAlerts_ARestDoesNotConfirmARestoredJump(t *testing.T) {
	t.Parallel()
	w, ann, bob := annAndBob(t)
	ann.fix(0)
	w.place(bob, "Home", 0)
	w.stay(bob, 0)
	jump := model.Fix{At: bob.fix(900), Seq: bob.seq, TS: w.now()}
	w.RunFor(5 * time.Second)
	w.Crash(bob.address())
	w.Start(bob.address(), &protocol.Claimed{User: bob.name, Resume: &protocol.Checkpoint{Fixes: []model.Fix{jump}, Heard: jump.TS, Until: jump.TS + 600_000}})
	w.RunFor(20 * time.Second)
	bob.connect()
	w.Send(bob.address(), &protocol.Rest{Device: "phone", Conn: bob.conn})
	w.RunFor(time.Minute)
	assert.Empty(t, w.heard(ann))
}

// Bob leaves while hiding. His departure is pending when he shows himself.
func TestAlerts_APendingDepartureRevealsNoHiddenStay(t *testing.T) {
	t.Parallel()
	w, ann, bob := annAndBob(t)
	ann.fix(0)
	w.place(bob, "Clinic", 2)
	w.stay(bob, 0)
	bob.share("", presence.None, 0, nil)
	w.stay(bob, 2)
	w.RunFor(time.Minute)
	bob.seq++
	w.report(bob, model.Fix{At: geo.Offset(lastHome, 9000, 0), Seq: bob.seq, TS: w.now(), Accuracy: 1500, Battery: .5})
	bob.share("", presence.Exact, 0, nil)
	w.stay(bob, 9)
	assert.Empty(t, w.heard(ann))
}

func TestAlerts_AnSOSIgnoresOlderFixes(t *testing.T) {
	t.Parallel()
	w, ann, bob := annAndBob(t)
	bob.fix(0)
	w.RunFor(time.Second)
	old, _ := w.Ask(bob.address(), func(ask actors.Ask) actors.Message { return &protocol.AskPosition{Ask: ask} }).(protocol.OwnPosition)
	w.sos(bob, true)
	w.stay(bob, 2)
	w.done(w.db.Observe(t.Context(), []*model.Observation{{Kind: model.SOSAlert, User: bob.id, Fix: old.Fix}}, w.rules()))
	a, _ := w.db.ActiveSOS(t.Context(), ann.id, w.now())
	assert.InDelta(t, 2000, geo.Distance(lastHome, a[0].At), 10)
}

// The server is down for 70 minutes. Bob's app reports every 15 minutes.
func TestAlerts_AnOutageIsNoSilentPhone(t *testing.T) {
	t.Parallel()
	w, ann, bob := annAndBob(t)
	w.choose(ann, model.AlertChoice{Friend: bob.name, Silent: true})
	w.stay(bob, 0)
	_, err := w.accounts.CheckSilences(t.Context(), w.db)
	require.NoError(t, err)
	w.Crash(bob.address())
	w.RunFor(70*time.Minute + 30*time.Second)
	_, err = w.accounts.CheckSilences(t.Context(), w.db)
	require.NoError(t, err)
	assert.Empty(t, w.pushedTo(ann))
	w.RunFor(20 * time.Minute)
	_, err = w.accounts.CheckSilences(t.Context(), w.db)
	require.NoError(t, err)
	assert.Equal(t, "silent true", w.pushedTo(ann))
}
