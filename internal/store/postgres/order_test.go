package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// accepted returns the context of a client's command that a node has just read. Its clock is ahead by skew.
func accepted(ctx context.Context, skew time.Duration) context.Context {
	clock := func() time.Time { return time.Now().Add(skew) }
	return fence.WithChoice(fence.New(time.Hour, clock).Command(ctx, 0, func() bool { return false }), fence.Choice{Read: clock()})
}

func inAnHour() presence.Millis { return presence.Millis(time.Now().Add(time.Hour).UnixMilli()) }

func TestAnOvertakenShareDoesNotUndoAHideWhateverTheClocks(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	db := open(t, pgtest.URL(t), Options{})
	for _, skew := range []time.Duration{0, time.Minute, -time.Minute} {
		behind := dialect
		behind.NowMillis = fmt.Sprintf("(%s - (%d))", dialect.NowMillis, skew.Milliseconds())
		skewed := sqlstore.New(backend{db}, behind)
		earlier := accepted(ctx, 0)
		for i := range 10 { // the node learns how far its clock is off
			must(skewed.SetAll(accepted(ctx, skew), newUser(t, db, fmt.Sprint("u", int64(skew), "-", i)), presence.None, 0, nil))
		}
		for i, share := range []model.Share{{}, {Until: inAnHour()}, {Mode: presence.Area}, {Mode: presence.None, Until: inAnHour()}} {
			ann := newUser(t, db, fmt.Sprint("ann", int64(skew), "-", i))
			must(skewed.SetAll(accepted(ctx, skew), ann, presence.None, 0, nil))
			require.ErrorIs(t, errOf(db.SetAll(earlier, ann, share.Mode, share.Until, new(presence.Exact))), fence.ErrReplaced, "%v %+v", skew, share)
			require.Equal(t, model.Share{Mode: presence.None}, must(db.UserByID(ctx, ann)).All)
			<-time.After(5 * time.Millisecond)
			require.NoError(t, errOf(db.SetAll(accepted(ctx, 0), ann, presence.Exact, 0, nil)), "a new choice")
		}
	}
}

func TestAWiderShareWaitsForAnEarlierHideButAHideDoesNot(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := open(t, address, Options{Timeout: time.Minute})
	carl, ann := newUser(t, db, "carl"), newUser(t, db, "ann")
	must(db.Do(ctx, store.Befriend, ann, carl, now))
	holder := holdUser(t, address, db, carl)
	fromCarl := inBackground(func() error { return errOf(db.SetShare(accepted(ctx, 0), ann, carl, presence.None, 0, nil)) })
	awaitBlocked(t, db, "advisory", 1)
	must(db.SetAll(accepted(ctx, 0), ann, presence.None, 0, nil))

	impatient, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, errOf(db.SetAll(accepted(impatient, 0), ann, presence.Exact, inAnHour(), nil)), store.ErrUnavailable, "carl would see her")
	shown := inBackground(func() error { return errOf(db.SetAll(accepted(ctx, 0), ann, presence.Exact, 0, nil)) })
	must(holder.Exec(ctx, "ROLLBACK"))
	require.NoError(t, errors.Join(<-fromCarl, <-shown))
	require.Greater(t, must(db.UserByID(ctx, ann)).AllRev, must(db.Friend(ctx, ann, carl)).Rev)
}

// racedChoice is a choice, and a query of its effect.
type racedChoice struct {
	run     func(context.Context, *DB) error
	query   string
	want    int
	refused error
	keyed   bool // a cancel overtakes an SOS only if both are from one client, which numbers them
}

func randomChoice(random *rand.Rand, a, b presence.UserID) racedChoice {
	mode, on := presence.Mode(random.IntN(3)), random.IntN(2)
	until, of := presence.Millis(on)*inAnHour(), fmt.Sprintf(` WHERE "user" = %d`, a)
	const share = "SELECT mode * 2 + sign(until)::integer FROM "
	all := []racedChoice{
		{query: fmt.Sprintf(share+`"user" WHERE id = %d`, a), want: int(mode)*2 + on, run: func(ctx context.Context, db *DB) error {
			return errOf(db.SetAll(ctx, a, mode, until, new(presence.Exact)))
		}},
		{query: fmt.Sprintf(share+"friendship%s AND friend = %d", of, b), want: int(mode)*2 + on, run: func(ctx context.Context, db *DB) error {
			return errOf(db.SetShare(ctx, a, b, mode, until, new(presence.Exact)))
		}},
		{query: "SELECT count(*) FROM sos" + of, want: on, keyed: true, run: func(ctx context.Context, db *DB) error {
			return errOf(db.SetSOS(ctx, &model.Observation{User: a, On: on == 1}, store.AlertRules{Now: now}))
		}},
		{query: "SELECT count(*) FROM meeting" + of + " AND until <> 0", want: on, run: func(ctx context.Context, db *DB) error {
			return errOf(db.OptIn(ctx, a, store.OptIn{Until: until}))
		}},
		{query: "SELECT hidden FROM stay" + of, want: on, run: func(ctx context.Context, db *DB) error {
			return errOf(db.HideIn(ctx, "r", a, on == 1, now))
		}},
		{refused: model.ErrPool, run: func(ctx context.Context, db *DB) error {
			return errOf(db.OptIn(ctx, a, store.OptIn{MeetingChange: model.MeetingChange{Until: 9}, Check: func(model.Meeting) error { return model.ErrPool }}))
		}},
	}
	return all[random.IntN(len(all))]
}

// Three friends choose through two handles. Their choices reach the store in any order, while one of them is locked.
func TestG1_RacedChoicesTakeEffectInTheOrderOfAcceptance(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	handles := [...]*DB{openChecked(t, address), open(t, address, Options{Timeout: time.Minute})}
	db, random := handles[0], rand.New(rand.NewPCG(must(strconv.ParseUint(cmp.Or(os.Getenv("KITH_SEED"), "1"), 10, 64)), 0))
	users := []presence.UserID{newUser(t, db, "a"), newUser(t, db, "b"), newUser(t, db, "c")}
	_, _, err := db.CreateRoom(ctx, store.NewRoom{ID: "r", Owner: users[0], Open: true, Capacity: 9, Until: now + 1}, now)
	require.NoError(t, err)
	for i, u := range users {
		must(db.Do(ctx, store.Befriend, u, users[(i+1)%3], now))
		_, _, err := db.Join(ctx, "r", u, nil, now)
		require.NoError(t, err)
	}
	for round := range 5 {
		holder := holdUser(t, address, db, users[random.IntN(3)])
		choices, results := make([]racedChoice, 40), make([]error, 40)
		var running sync.WaitGroup
		for i := range choices {
			who := random.Perm(3)
			choices[i] = randomChoice(random, users[who[0]], users[who[1]])
			command, node, delay := accepted(ctx, 0), handles[random.IntN(2)], time.Duration(random.IntN(80))*time.Millisecond
			if choices[i].keyed {
				command = fence.WithChoice(command, fence.Choice{Read: time.Now(), Key: fmt.Sprint("phone#", round*len(choices)+i)})
			}
			running.Go(func() {
				<-time.After(delay)
				results[i] = choices[i].run(command, node)
			})
			<-time.After(time.Millisecond)
		}
		must(holder.Exec(ctx, "SELECT pg_sleep(0.02); ROLLBACK"))
		running.Wait()
		for i, c := range choices {
			switch later := slices.ContainsFunc(choices[i+1:], func(l racedChoice) bool { return l.query == c.query }); {
			case c.refused != nil:
				require.ErrorIs(t, results[i], c.refused)
			case !later:
				require.NoError(t, results[i], c.query)
				var is int
				require.NoError(t, db.pool.QueryRow(c.query).Scan(&is))
				require.Equal(t, c.want, is, c.query)
			case results[i] != nil:
				require.ErrorIs(t, results[i], fence.ErrReplaced, c.query)
			}
		}
	}
}

// sosChoice is a start or a cancel of an SOS in a race.
type sosChoice struct {
	client string
	on     bool
	result error
}

// Two clients of a user start and cancel her SOS through two handles, and their choices reach the store in any order.
// The last choice wins, with one exception: a cancel that finds no SOS does not stop the other client's earlier start.
func TestG1_RacedSOSChoicesOfTwoClientsLoseNoStart(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	handles := [...]*DB{openChecked(t, address), open(t, address, Options{Timeout: time.Minute})}
	db, random := handles[0], rand.New(rand.NewPCG(must(strconv.ParseUint(cmp.Or(os.Getenv("KITH_SEED"), "1"), 10, 64)), 0))
	for round := range 40 {
		user := newUser(t, db, fmt.Sprint("u", round))
		choices, commands := make([]sosChoice, 2+random.IntN(3)), []context.Context{}
		for i := range choices {
			choices[i] = sosChoice{client: [...]string{"phone", "tablet"}[random.IntN(2)], on: random.IntN(2) == 1}
			commands = append(commands, fence.WithChoice(accepted(ctx, 0), fence.Choice{Read: time.Now(), Key: fmt.Sprint(choices[i].client, "#", i)}))
			<-time.After(sosChoiceGap)
		}
		// The first of them may be stored before the race begins.
		order := random.Perm(len(choices))
		ahead := random.IntN(len(order))
		var running sync.WaitGroup
		for n, i := range order {
			node := handles[random.IntN(2)]
			running.Go(func() {
				_, choices[i].result = node.SetSOS(commands[i], &model.Observation{User: user, On: choices[i].on}, store.AlertRules{Now: now})
			})
			if n < ahead {
				running.Wait()
			}
		}
		running.Wait()
		got := sosOutcome{on: number(t, address, fmt.Sprintf(`SELECT count(*) FROM sos WHERE "user" = %d`, user)) == 1}
		for i, c := range choices {
			if c.result != nil {
				require.ErrorIs(t, c.result, fence.ErrReplaced)
				got.refused[i] = true
			}
		}
		require.Contains(t, sosOutcomes(choices, order[:ahead], order[ahead:]), got, "round %d: %+v, of which %v came first", round, choices, order[:ahead])
	}
}

// sosChoiceGap separates two choices by more than the error of the handles' clocks.
const sosChoiceGap = 20 * time.Millisecond

type sosOutcome struct {
	on      bool
	refused [4]bool
}

// sosOutcomes returns the outcome of each order in which the racing choices can follow the stored ones.
func sosOutcomes(choices []sosChoice, stored, racing []int) (all []sosOutcome) {
	if len(racing) == 0 {
		return []sosOutcome{sosOutcomeOf(choices, stored)}
	}
	for n, i := range racing {
		all = append(all, sosOutcomes(choices, append(slices.Clone(stored), i), slices.Delete(slices.Clone(racing), n, n+1))...)
	}
	return all
}

// sosOutcomeOf applies choices in an order. A higher index is a later choice.
func sosOutcomeOf(choices []sosChoice, order []int) (o sosOutcome) {
	foundNoSOS := map[int]bool{} // has each choice that was applied
	for _, i := range order {
		for j, idle := range foundNoSOS {
			overtaken := j > i && choices[j].on != choices[i].on
			unknownToThatClient := idle && choices[j].client != choices[i].client
			if overtaken && !unknownToThatClient {
				o.refused[i] = true
			}
		}
		if !o.refused[i] {
			foundNoSOS[i] = !o.on && !choices[i].on
			o.on = choices[i].on
		}
	}
	return o
}
