package actors_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/presence"
)

// holder saves a V, and leaves its Steps to the test.
type holder[V any] struct {
	actors.Row
	V V

	users    []presence.PublicID
	stopping func(*holder[V])
	released bool
}

// script is a message that runs in a holder.
type script[V any] func(*holder[V], *actors.Outbox)

func (script[V]) IgnoreDeadLetterLogging() {}

func (h *holder[V]) Users() []presence.PublicID { return h.users }

func (h *holder[V]) Release() { h.released = true }

func (h *holder[V]) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if run, ok := m.(script[V]); ok {
		run(h, out)
		return
	}
	h.SkipSave() // which must not suppress the saves for Due and UserErased
}

func (h *holder[V]) Stopping(time.Time, *actors.Outbox) {
	if h.stopping != nil {
		h.stopping(h)
	}
}

func holding[V any]() host.Factory { return actors.Persist(func() *holder[V] { return &holder[V]{} }) }

type number = holder[int]

// saves runs a Step for a request, and returns its saves.
func saves(core actors.Core, m actors.Message) []actors.Save {
	out := &actors.Outbox{Asker: 1}
	core.Step(noon, m, out)
	return savesOf(out)
}

func savesOf(out *actors.Outbox) (all []actors.Save) {
	for _, e := range out.Effects {
		if s, ok := e.Value.(actors.Save); ok {
			all = append(all, s)
		}
	}
	return all
}

func saved(state string, wake time.Time, users ...presence.PublicID) []actors.Save {
	return []actors.Save{{State: []byte(state), Wake: wake, Users: users}}
}

func loaded(t *testing.T, state string, wake time.Time) actors.Core {
	core := holding[int]()(0, noon)
	require.Empty(t, saves(core, &actors.Began{Key: "k", State: []byte(state), Wake: wake}), "a load rewrites nothing")
	return core
}

var never, later = time.Time{}, noon.Add(time.Hour)

func TestPersist_WhichStepsSave(t *testing.T) {
	deleted := []actors.Save{{}}
	for _, c := range []struct {
		name string
		step script[int]
		want []actors.Save
	}{
		{"no change", func(*number, *actors.Outbox) {}, nil},
		{"a change", func(n *number, _ *actors.Outbox) { n.V++ }, saved(`{"V":2}`, later)},
		{"a change in memory", func(n *number, _ *actors.Outbox) { n.released = true }, nil},
		{"a reply", func(_ *number, out *actors.Outbox) { out.Reply(out.Asker, 1) }, saved(`{"V":1}`, later)},
		{"a refusal", func(_ *number, out *actors.Outbox) { out.Reply(out.Asker, errTaken) }, saved(`{"V":1}`, later)},
		{"a reply to an earlier asker", func(_ *number, out *actors.Outbox) { out.Reply(7, 1) }, saved(`{"V":1}`, later)},
		{"a reply to nobody", func(_ *number, out *actors.Outbox) { out.Reply(0, 1) }, nil},
		{"a new deadline", func(n *number, _ *actors.Outbox) { n.Wake = noon }, saved(`{"V":1}`, noon)},
		{"no deadline", func(n *number, _ *actors.Outbox) { n.Wake = never }, saved(`{"V":1}`, never)},
		{"a fresh state with a deadline", func(n *number, _ *actors.Outbox) { n.V = 0 }, saved(`{"V":0}`, later)},
		{"a fresh state without one", func(n *number, _ *actors.Outbox) { *n = number{} }, deleted},
		{"users", func(n *number, _ *actors.Outbox) { n.V, n.users = 2, []presence.PublicID{"", "ann"} }, saved(`{"V":2}`, later, "ann")},
		{"SkipSave and a reply", func(n *number, out *actors.Outbox) { n.SkipSave(); out.Reply(out.Asker, 1) }, nil},
		{"SkipSave and a change", func(n *number, _ *actors.Outbox) { n.SkipSave(); n.V++ }, nil},
		{"SkipSave and a new deadline", func(n *number, _ *actors.Outbox) { n.SkipSave(); n.Wake = noon }, saved(`{"V":1}`, noon)},
		{"SkipSave and a new user", func(n *number, _ *actors.Outbox) {
			n.SkipSave()
			n.V, n.users = 2, []presence.PublicID{"ann"}
		}, saved(`{"V":2}`, later, "ann")},
		{"SkipSave and an empty id", func(n *number, _ *actors.Outbox) { n.SkipSave(); n.V, n.users = 2, []presence.PublicID{""} }, nil},
		{"SkipSave and Stop", func(n *number, out *actors.Outbox) { n.SkipSave(); n.V++; out.Stop() }, saved(`{"V":2}`, later)},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.want, saves(loaded(t, `{"v": 1}`, later), c.step))
		})
	}
}

func TestPersist_DueClearsTheDeadline(t *testing.T) {
	require.Equal(t, saved(`{"V":1}`, never), saves(loaded(t, `{"V":1}`, noon), &actors.Due{}))
}

func TestPersist_UserErasedSavesAnUnchangedState(t *testing.T) {
	require.Equal(t, saved(`{"V":1}`, never), saves(loaded(t, `{"V":1}`, never), &actors.UserErased{User: "ann"}))
}

func TestPersist_SkippedChangesWaitForALaterStepOrStopping(t *testing.T) {
	core := loaded(t, "", never)
	skipped := script[int](func(n *number, _ *actors.Outbox) { n.SkipSave(); n.V++ })
	stop := func() []actors.Save {
		out := &actors.Outbox{}
		core.(actors.Stopper).Stopping(noon, out)
		return savesOf(out)
	}
	require.Empty(t, saves(core, skipped))
	require.Equal(t, saved(`{"V":1}`, never), saves(core, script[int](func(*number, *actors.Outbox) {})))
	require.Empty(t, stop(), "nothing has changed")
	require.Empty(t, saves(core, skipped))
	require.Equal(t, saved(`{"V":2}`, never), stop())
}

func TestPersist_PassesOnTheKeyAndTheHooks(t *testing.T) {
	core, out := loaded(t, `{"V":1}`, later), &actors.Outbox{}
	var inner *number
	saves(core, script[int](func(n *number, _ *actors.Outbox) { *n = number{} }))
	saves(core, script[int](func(n *number, _ *actors.Outbox) {
		require.Equal(t, "k", n.Key, "also after a reset")
		inner, *n = n, number{stopping: func(n *number) { n.V, n.Wake = len(n.Key), later }}
	}))
	core.(actors.Stopper).Stopping(noon, out)
	require.Equal(t, saved(`{"V":1}`, later), savesOf(out))
	core.(scratch.Releaser).Release()
	require.True(t, inner.released)
}

// deployment is a World with one actor, whose release can change.
type deployment struct {
	*actorstest.World
	release host.Factory
}

var theActor = actors.Name{Kind: 32, Key: "k"}

func deploy(release host.Factory) *deployment {
	d := &deployment{World: actorstest.NewWorld(1, noon), release: release}
	d.Add(host.Spec{Kind: theActor.Kind, Name: "holder", New: func(id uint64, now time.Time) actors.Core { return d.release(id, now) }}, true)
	return d
}

func (d *deployment) restart(release host.Factory) {
	d.release = release
	d.Kill(theActor)
}

func (d *deployment) state() string { return string(d.Saved(theActor).State) }

// swap sets V, and returns its previous value.
func swap[V any](d *deployment, v V) (any, error) {
	return d.Request(theActor, script[V](func(h *holder[V], out *actors.Outbox) {
		out.Reply(out.Asker, h.V)
		h.V = v
	}))
}

func mustSwap[V any](t *testing.T, d *deployment, v V) any {
	t.Helper()
	previous, err := swap(d, v)
	require.NoError(t, err)
	return previous
}

func TestPersist_APositionSurvivesARestart(t *testing.T) {
	d, at := deploy(holding[geo.SavedPoint]()), geo.SavedPoint{Lat: 471_400_000, Lng: 95_200_000}
	mustSwap(t, d, at)
	require.Equal(t, `{"V":{"Lat":471400000,"Lng":95200000}}`, d.state())
	d.restart(d.release)
	require.Equal(t, at, mustSwap(t, d, geo.SavedPoint{}))
	require.Zero(t, d.Saved(theActor), "a fresh state has no row")
}

func TestPersist_AnUnreadableStateIsKeptAndNotQuoted(t *testing.T) {
	d := deploy(holding[float64]())
	mustSwap(t, d, 47.1412)
	d.restart(holding[int]())
	_, err := swap(d, 1)
	require.Error(t, err)
	require.Equal(t, `{"V":47.1412}`, d.state())
	require.ErrorContains(t, errors.Join(d.Crashes...), "the saved state does not fit")
	require.NotContains(t, errors.Join(d.Crashes...).Error(), "47.1412")
}

func TestPersist_AnUnwritableStateCommitsNothing(t *testing.T) {
	d := deploy(holding[float64]())
	mustSwap(t, d, 1.5)
	_, err := swap(d, math.NaN())
	require.Error(t, err)
	require.Equal(t, `{"V":1.5}`, d.state())
	require.ErrorContains(t, errors.Join(d.Crashes...), "cannot encode")
}

func TestPersist_TheSavePrecedesAStop(t *testing.T) {
	d := deploy(holding[int]())
	for range 2 {
		_, err := d.Request(theActor, script[int](func(n *number, out *actors.Outbox) {
			n.V++
			out.Reply(out.Asker, nil)
			out.Stop()
		}))
		require.NoError(t, err)
	}
	require.Equal(t, `{"V":2}`, d.state())
}

func TestPersist_AStaleCopyDoesNotAnswer(t *testing.T) {
	d := deploy(holding[int]())
	mustSwap(t, d, 1)
	d.Move(theActor, time.Hour)
	answers := 0
	for v := 2; v < 50; v++ {
		if _, err := swap(d, v); err != nil {
			continue
		}
		got, err := d.Request(theActor, script[int](func(n *number, out *actors.Outbox) { out.Reply(out.Asker, n.V) }))
		if err == nil {
			require.Equal(t, v, got)
			answers++
		}
	}
	require.Positive(t, answers)
}

func TestPersist_AStringIsNeverChanged(t *testing.T) {
	type texts map[string][]string
	for name, invalid := range map[string]texts{"a value": {"key": {"secret\xff"}}, "a key": {"secret\xff": nil}} {
		t.Run(name, func(t *testing.T) {
			d := deploy(holding[texts]())
			mustSwap(t, d, texts{"\ufffd": {"<é>"}})
			_, err := swap(d, invalid)
			require.Error(t, err)
			require.Equal(t, "{\"V\":{\"\ufffd\":[\"\\u003cé\\u003e\"]}}", d.state())
			crash := errors.Join(d.Crashes...)
			require.ErrorContains(t, crash, "is not valid UTF-8; use []byte")
			require.NotContains(t, crash.Error()+err.Error(), "secret")
		})
	}
}

// Raw JSON is saved as it is, so rows with such values exist.
func TestPersist_RawJSONNeedNotBeUnicode(t *testing.T) {
	type payload struct {
		Raw  json.RawMessage
		Text string
	}
	for _, raw := range []string{`"\ud83d"`, "\"\xff\""} {
		d, want := deploy(holding[payload]()), payload{json.RawMessage(raw), "\ufffd"}
		mustSwap(t, d, want)
		d.restart(d.release)
		require.Equal(t, want, mustSwap(t, d, want))
		_, err := swap(d, payload{want.Raw, "\xff"})
		require.Error(t, err)
	}
}

// The log has only the type of a panic, and the manual lists these.
func TestPersist_EachCauseOfAPanicHasItsType(t *testing.T) {
	type mixed struct {
		N float64
		S string
	}
	typeOfPanic := func(steps ...actors.Message) (name string) {
		defer func() { name = fmt.Sprintf("%T", recover()) }()
		core := holding[mixed]()(0, noon)
		for _, m := range steps {
			saves(core, m)
		}
		return ""
	}
	callSave := script[mixed](func(h *holder[mixed], out *actors.Outbox) { h.SkipSave(); out.Call(actors.Save{}) })
	setNaN := script[mixed](func(h *holder[mixed], _ *actors.Outbox) { h.V.N = math.NaN() })
	setBytes := script[mixed](func(h *holder[mixed], _ *actors.Outbox) { h.V.S = "\xff" })
	require.Equal(t, "actors.unreadableState", typeOfPanic(&actors.Began{State: []byte("{")}))
	require.Equal(t, "actors.unwritableState", typeOfPanic(&actors.Began{}, setNaN))
	require.Equal(t, "actors.invalidUTF8InState", typeOfPanic(&actors.Began{}, setBytes))
	require.Equal(t, "actors.persistWithSave", typeOfPanic(&actors.Began{}, callSave))
	require.Equal(t, "actors.persistNotDurable", typeOfPanic(&actors.Begin{}))
	require.Equal(t, "actors.persistNotDurable", typeOfPanic(&actors.RoomBegan{}))
}

func TestRow_HidesItsKeyAndItsStateFromLoggers(t *testing.T) {
	var out bytes.Buffer
	h := &holder[geo.SavedPoint]{Row: actors.Row{Key: "secret"}, V: geo.SavedPoint{Lat: 471_400_000}}
	for _, handler := range []slog.Handler{slog.NewTextHandler(&out, nil), slog.NewJSONHandler(&out, nil)} {
		slog.New(handler).Info("step", "row", h.Row, "pointer", h, "value", *h)
	}
	require.Equal(t, 6, bytes.Count(out.Bytes(), []byte("(hidden)")))
	require.NotContains(t, out.String(), "secret")
	require.NotContains(t, out.String(), "471400000")
}

func TestPersist_SkipSaveAppliesToUsersWhoAreSavedAlready(t *testing.T) {
	core := loaded(t, `{"V":1}`, never)
	list := func(users ...presence.PublicID) script[int] {
		return func(n *number, _ *actors.Outbox) { n.SkipSave(); n.V, n.users = n.V+1, users }
	}
	require.NotEmpty(t, saves(core, list("ann", "bob")))
	require.Empty(t, saves(core, list("bob", "ann")))
	require.Empty(t, saves(core, list("bob")))
	require.NotEmpty(t, saves(core, list("cat")))
	require.NotEmpty(t, saves(core, list("ann")), "the last save did not list her")
}
