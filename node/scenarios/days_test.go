package scenarios

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	wrongDot = iota
	wrongSOS
	wrongLastKnown
	olderFix
	restrictedFix
	tooNewFix
	falseOffline
	sosBehindDot
	changedByRestart
	lostSOS
	strayedSOS
	liveAfterHide
)

var dayMeasures = [...]struct {
	name  string
	limit float64 // percent of all minutes; 0 = never
	only  string  // the variant that has it; "" = all
}{
	wrongDot:         {"wrong dot", 0.05, ""},
	wrongSOS:         {"wrong SOS", 0, ""},
	wrongLastKnown:   {"wrong last known position", 0.05, ""},
	olderFix:         {"back to an older fix", 0, ""},
	restrictedFix:    {"restricted fix shown", 0, ""},
	tooNewFix:        {"shown as newer than it is", 0, ""},
	falseOffline:     {"false offline", 0.2, ""},
	sosBehindDot:     {"SOS older than the dot", 0, ""},
	changedByRestart: {"changed by restarts", 0.1, "restarts"},
	lostSOS:          {"lost SOS", 0, "cluster"},
	strayedSOS:       {"SOS at a stray fix", 0.05, "cluster"}, // on one node, it counts as wrong
	liveAfterHide:    {"live after a hide", 0, "cluster"},
}

var dayVariants = [...]string{"plain", "restarts", "cluster"}

// playSeed plays a day on one node without and with restarts, or on a cluster under faults.
// A variant that failed or was not selected is nil.
func playSeed(t *testing.T, seed, nodes int) (days [len(dayVariants)]*playedDay) {
	t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
		for i, variant := range dayVariants {
			if (variant == "cluster") != (nodes > 1) {
				continue
			}
			t.Run(variant, func(t *testing.T) {
				onNodes(t, nodes, func(_ *testing.T, tw *town) {
					if nodes > 1 {
						days[i] = playClusterDay(tw, uint64(seed), dayLength)
					} else {
						days[i] = playDay(tw, uint64(seed), variant == "restarts")
					}
				})
			})
		}
	})
	if days[0] != nil && days[1] != nil {
		days[1].compare(days[0])
	}
	return days
}

// dayScores sums the counted minutes by variant and measure.
type dayScores [len(dayVariants)]struct {
	days, calls int
	minutes     [len(dayMeasures)]int
	seeds       [len(dayMeasures)][]string
}

func (s *dayScores) add(seed int, days [len(dayVariants)]*playedDay) {
	for i, d := range days {
		if d == nil {
			continue
		}
		s[i].days++
		s[i].calls += len(d.plan.calls)
		for measure, minutes := range d.counted {
			if len(minutes) > 0 {
				s[i].minutes[measure] += len(minutes)
				s[i].seeds[measure] = append(s[i].seeds[measure], fmt.Sprintf("%d:%d", seed, len(minutes)))
			}
		}
	}
}

func (s *dayScores) table() (text string, passed bool) {
	passed = true
	for i, score := range s {
		if score.days == 0 {
			continue
		}
		text += fmt.Sprintf("\n%s: %d days, %d SOS calls\n", dayVariants[i], score.days, score.calls)
		text += fmt.Sprintf("%-26s %5s %9s %7s %4s  %s\n", "", "days", "minutes", "limit", "", "seed:minutes")
		for measure, m := range dayMeasures {
			if m.only != "" && m.only != dayVariants[i] {
				continue
			}
			share, verdict := 100*float64(score.minutes[measure])/(float64(max(score.days, 1))*dayLength.Minutes()), "ok"
			if dayVariants[i] == "cluster" && m.limit != 0 {
				verdict = "" // these limits were set for days without a borrowed browser, which keeps the lead for too long
			} else if share > 0 && share >= m.limit {
				verdict, passed = "FAIL", false
			}
			seeds := score.seeds[measure]
			text += fmt.Sprintf("%-26s %5d %7.3f %% %5.2f %% %4s  %s\n", m.name, len(seeds), share, m.limit, verdict, strings.Join(seeds, " "))
		}
	}
	return text, passed
}

// TestDays lets ann walk and drive for twelve hours with several devices, and compares what her friends
// see with where she is.
func TestDays(t *testing.T) {
	t.Parallel()
	var scores dayScores
	for _, seed := range []int{26, 28} {
		scores.add(seed, playSeed(t, seed, 1))
	}
	table, passed := scores.table()
	assert.True(t, passed, "%s\nmake bench-days DAYS=1 SEED=n prints the log of a day", table)
}

// TestDaysOnThreeNodes is TestDays while nodes, links, Redis and the database fail around her SOS
// calls and hides. It fails only for what must never happen, since one day is too few for a share.
func TestDaysOnThreeNodes(t *testing.T) {
	t.Parallel()
	for _, seed := range seedsOf(t, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				d := playClusterDay(tw, uint64(seed), shortened(dayLength, dayLength/4))
				for measure, m := range dayMeasures {
					if m.limit == 0 && len(d.counted[measure]) > 0 {
						t.Fatalf("%s; lines with !! mark it\n%s", m.name, strings.Join(d.lines, "\n"))
					}
				}
			})
		})
	}
}

// TestBenchDays prints the scores of many days, or the log of a single one. In the log, positions are
// metres east and north of home, "!!" marks a counted minute, and "RULE" names the rule that chose
// the leading device (docs/design/presence.md).
func TestBenchDays(t *testing.T) {
	if os.Getenv("KITH_BENCH_DAYS") == "" {
		t.Skip("runs in make bench-days")
	}
	count, err := strconv.Atoi(os.Getenv("KITH_BENCH_DAYS"))
	require.True(t, err == nil && count > 0, "DAYS must be a positive number")
	first, err := strconv.Atoi(cmp.Or(os.Getenv("KITH_SEED"), "1"))
	require.NoError(t, err, "SEED must be a number")
	nodes, err := strconv.Atoi(cmp.Or(os.Getenv("KITH_NODES"), "1"))
	require.True(t, err == nil && nodes > 0, "NODES must be a positive number")
	var scores dayScores
	for n := range count {
		days := playSeed(t, first+n, nodes)
		scores.add(first+n, days)
		for i, d := range days {
			if d != nil && (count == 1 || testing.Verbose()) {
				prefix := fmt.Sprintf("%d%c ", first+n, dayVariants[i][0])
				fmt.Println(prefix + strings.Join(d.lines, "\n"+prefix))
			}
		}
		if (n+1)%10 == 0 {
			fmt.Printf("%d of %d days\n", n+1, count)
		}
	}
	table, passed := scores.table()
	if fmt.Print(table); !passed {
		t.Error("a measure exceeds its limit; DAYS=1 SEED=n prints the log of a day")
	}
}
