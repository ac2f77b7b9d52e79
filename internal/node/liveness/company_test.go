package liveness

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// companyMember is a registry that watches its company.
type companyMember struct {
	*company
	at    *Place
	redis *scriptedRedis
	log   bytes.Buffer
	ended []error
}

func newCompanyMember(self model.Instance) *companyMember {
	m := &companyMember{redis: &scriptedRedis{}}
	log := slog.New(slog.NewTextHandler(&m.log, nil))
	m.at = NewPlace(m.redis, NoGossip{}, registry.Default(), time.Now, log)
	m.company = newCompany(self.Name, "dev", log)
	m.standing = m.at.Standing.Load
	m.fail = func(why error) { m.ended = append(m.ended, why) }
	m.at.company = m.company
	m.stand(self, registry.Serving)
	return m
}

func (m *companyMember) stand(self model.Instance, phase registry.Phase) {
	m.at.Stand(&registry.Standing{Life: registry.Life{Instance: self}, Phase: phase, Until: time.Now().Add(time.Hour)})
}

// lists has the reaper look at these rows, as it does each heartbeat.
func (m *companyMember) lists(t require.TestingT, rows ...registry.Row) {
	m.redis.reply = listing(rows...)
	_, err := m.at.Do(context.Background(), registry.List{})
	require.NoError(t, err)
}

// beaten is a row after so many beats.
func beaten(i model.Instance, seq uint64) registry.Row {
	return registry.Row{Instance: i, Beat: 1_000_000, State: registry.Live, Seq: seq, Latest: i.Epoch}
}

func TestCompany_TheYoungerEndsAndTheOlderSaysSo(t *testing.T) {
	m := newCompanyMember(n1) // epoch 17
	elder, junior := model.Instance{Name: "n0", Epoch: 16}, model.Instance{Name: "n3", Epoch: 18}
	m.lists(t, beaten(n1, 7), beaten(junior, 3))
	require.NotContains(t, m.log.String(), "ERROR", "seen once, it may be dead")
	require.Zero(t, testutil.ToFloat64(m.gauge()))
	for seq := range uint64(3) {
		m.lists(t, beaten(n1, 8+seq), beaten(junior, 4+seq))
		require.Equal(t, 1, strings.Count(m.log.String(), "level=ERROR"), "said once")
		require.EqualValues(t, 1, testutil.ToFloat64(m.gauge()))
	}
	require.Contains(t, m.log.String(), "instance=n3#18 stage=dev")
	require.Empty(t, m.ended)
	m.lists(t, beaten(n1, 11), beaten(junior, 6))
	require.EqualValues(t, 1, testutil.ToFloat64(m.gauge()), "no beat fell between two looks")
	m.lists(t, beaten(n1, 12))
	require.Zero(t, testutil.ToFloat64(m.gauge()), "it has gone")

	m.lists(t, beaten(n1, 13), beaten(elder, 1))
	for seq := range uint64(3) {
		m.lists(t, beaten(n1, 14+seq), beaten(elder, 2+seq))
		require.Len(t, m.ended, 1)
	}
	require.ErrorContains(t, m.ended[0], `instance n0#16 is live in stage "dev" of this redis`)
}

func TestCompany_WhoIsNone(t *testing.T) {
	stale := presence.Millis(registry.Default().Stale.Milliseconds())
	elder := model.Instance{Name: "n0", Epoch: 1}
	for name, change := range map[string]func(*registry.Row){
		"was killed, and its row is fresh": func(r *registry.Row) { r.Seq = 5 },
		"lost beats with redis' data":      func(r *registry.Row) { r.Seq = 10 - r.Seq },
		"has our name":                     func(r *registry.Row) { r.Instance = model.Instance{Name: n1.Name, Epoch: 16} },
		"drains":                           func(r *registry.Row) { r.State = registry.Draining },
		"has left":                         func(r *registry.Row) { r.State = registry.Gone },
		"is reaped":                        func(r *registry.Row) { r.State = registry.Reaping },
		"was superseded":                   func(r *registry.Row) { r.State = registry.Absent },
		"is buried":                        func(r *registry.Row) { r.Buried = true },
		"is stale":                         func(r *registry.Row) { r.Beat -= stale },
		"starts again each time":           func(r *registry.Row) { r.Epoch += r.Seq },
	} {
		t.Run(name, func(t *testing.T) {
			m := newCompanyMember(n1)
			for seq := range uint64(5) {
				row := beaten(elder, seq)
				change(&row)
				m.lists(t, beaten(n1, seq), row)
			}
			require.Empty(t, m.ended)
			require.NotContains(t, m.log.String(), "ERROR")
			require.Zero(t, testutil.ToFloat64(m.gauge()))
		})
	}
}

// TestCompany_WhoHasNoAgeYetDecidesLater: an instance that Redis does not hear, or
// that ends, leaves it to the other.
func TestCompany_WhoHasNoAgeYetDecidesLater(t *testing.T) {
	elder := beaten(model.Instance{Name: "n0", Epoch: 1}, 0)
	for _, phase := range []registry.Phase{registry.Joining, registry.Paused, registry.Fenced, registry.Retired} {
		m := newCompanyMember(n1)
		m.stand(n1, phase)
		for range 3 {
			elder.Seq++
			m.lists(t, elder)
		}
		require.Empty(t, m.ended, phase)
		require.NotContains(t, m.log.String(), "ERROR")
		m.stand(n1, registry.Serving)
		m.lists(t, elder, beaten(n1, 1))
		require.Len(t, m.ended, 1, phase)
	}
	m := newCompanyMember(n1)
	m.at.Stand(&registry.Standing{Life: registry.Life{Instance: n1}, Phase: registry.Serving, Draining: true})
	for range 3 {
		elder.Seq++
		m.lists(t, elder)
	}
	require.Empty(t, m.ended, "it ends as it is")
}

// TestCompany_OneIsLeft has any number of nodes, who began in any order and beat and
// look at any time, beside rows of some who were killed: all but the eldest end.
func TestCompany_OneIsLeft(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		Living := rapid.IntRange(1, 5).Draw(t, "living")
		epochs := rapid.SliceOfNDistinct(rapid.Uint64Range(1, 50), Living, Living+4, rapid.ID).Draw(t, "epochs")
		rows := make([]registry.Row, len(epochs))
		members := make([]*companyMember, Living)
		for i, epoch := range epochs {
			rows[i] = beaten(model.Instance{Name: fmt.Sprintf("n%d", i), Epoch: epoch}, rapid.Uint64Range(0, 9).Draw(t, "seq"))
			if i < Living {
				members[i] = newCompanyMember(rows[i].Instance)
			}
		}
		eldest := 0
		for i := range members {
			if epochs[i] < epochs[eldest] {
				eldest = i
			}
		}
		act := func(i int, beat bool) {
			switch {
			case len(members[i].ended) > 0: // its row is left
			case beat:
				rows[i].Seq++
			default:
				members[i].lists(t, rows...)
			}
		}
		for range rapid.IntRange(0, 60).Draw(t, "steps") {
			act(rapid.IntRange(0, Living-1).Draw(t, "who"), rapid.Bool().Draw(t, "beats"))
		}
		for range 3 { // and in the end each of them beats and looks
			for i := range members {
				act(i, true)
			}
			for i := range members {
				act(i, false)
			}
		}
		for i, m := range members {
			if want := min(1, max(i-eldest, eldest-i)); len(m.ended) != want {
				t.Fatalf("%v ended %d times, epochs %v of which %d live", rows[i].Instance, len(m.ended), epochs, Living)
			}
			if strings.Count(m.log.String(), "ERROR") >= Living {
				t.Fatalf("too much is said: %s", &m.log)
			}
		}
	})
}
