package stage_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/stage"
)

// TestScenarios plays the plans that are kept: those of known
// failure scenarios, those that show how long something takes, and
// the least of each plan that ever found a fault. Nothing may be wrong, and
// lines that begin with expect say what is to come of it:
//
//	expect = 1 claim silent             so often it has happened, or >= 1
//	expect no deaths                    nobody was claimed, and nothing reaped
//	expect gone a/1 within 2m5s         the first life of a, since it died or beat last
//	expect claimed a/1 after 1m40s      no earlier, since then
//	expect leaderless within 8s         never longer while somebody could lead
func TestScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/plans/*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			b, err := os.ReadFile(file)
			require.NoError(t, err)
			var plan, expected []string
			for line := range strings.Lines(string(b)) {
				if rest, ok := strings.CutPrefix(line, "expect "); ok {
					expected = append(expected, strings.TrimSpace(rest))
				} else {
					plan = append(plan, line)
				}
			}
			p, err := stage.Parse(strings.NewReader(strings.Join(plan, "")))
			require.NoError(t, err)
			s := stage.New(p)
			s.Exact = true
			s.World.Tracing = os.Getenv("KITH_TRACE") != ""
			failure := s.Run()
			for _, line := range s.World.Trace {
				fmt.Println(line)
			}
			require.Empty(t, failure)
			for _, e := range expected {
				if how := unmet(s, e); how != "" {
					t.Errorf("expect %s: %s\n%+v\n%v", e, how, s.Stories(), s.Tally)
				}
			}
		})
	}
}

// unmet says how an expectation is not met; "" = it is.
func unmet(s *stage.Stage, expected string) string {
	word := strings.Fields(expected)
	switch {
	case expected == "no deaths":
		for _, name := range []string{"claim silent", "claim absent", "claim left", "claim superseded", "peer reaped", "fenced"} {
			if n := s.Tally[name]; n != 0 {
				return fmt.Sprintf("%s: %d", name, n)
			}
		}
		return ""
	case word[0] == "leaderless":
		return longer(s.Leaderless(), word[2])
	case word[0] == "gone", word[0] == "claimed":
		life, err := find(s, word[1])
		if err != "" {
			return err
		}
		since := life.Beat
		if life.Died != 0 && (life.Gone == 0 || life.Died < life.Gone) {
			since = life.Died
		}
		switch {
		case word[0] == "claimed":
			if longer(life.Claimed-since, word[3]) == "" {
				return fmt.Sprintf("claimed after %v", life.Claimed-since)
			}
			return ""
		case life.Gone == 0:
			return "it is still there"
		}
		return longer(life.Gone-since, word[3])
	}
	n, err := strconv.Atoi(word[1])
	have := s.Tally[strings.Join(word[2:], " ")]
	if err != nil || (word[0] == "=" && have != n) || (word[0] == ">=" && have < n) || (word[0] != "=" && word[0] != ">=") {
		return fmt.Sprintf("it is %d", have)
	}
	return ""
}

func longer(d time.Duration, most string) string {
	limit, err := time.ParseDuration(most)
	if err != nil || d > limit {
		return fmt.Sprintf("it took %v", d)
	}
	return ""
}

// find is the life called name/number, from 1.
func find(s *stage.Stage, name string) (stage.Story, string) {
	name, number, _ := strings.Cut(name, "/")
	n := 0
	for _, life := range s.Stories() {
		if life.Name != name {
			continue
		}
		if n++; strconv.Itoa(n) == number {
			return life, ""
		}
	}
	return stage.Story{}, fmt.Sprintf("there were %d lives of %s", n, name)
}
