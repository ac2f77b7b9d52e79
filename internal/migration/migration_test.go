package migration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func series(scripts ...string) Series {
	s := Series{Name: "store", Undeclared: 1}
	for i, script := range scripts {
		s.Files = append(s.Files, File{fmt.Sprintf("%05d_test", i+1), script})
	}
	return s
}

func declare(r Release) string { return fmt.Sprintf("-- +goose Up\n-- Oldest release: %v\n", r) }

func TestEveryNewMigrationMustDeclareARelease(t *testing.T) {
	require.NoError(t, series("", declare(Current)).Validate())
	for _, script := range []string{"", "-- Oldest release: next", declare(lastUndeclared), declare(Current + 1)} {
		require.ErrorContains(t, series("", script).Validate(), "00002_test: add the line", script)
	}
	require.ErrorContains(t, Series{Files: []File{{"00002_gap", declare(Current)}}}.Validate(), "number it 00001")
}

func TestTheHighestDeclarationCounts(t *testing.T) {
	s := series("", declare(6), declare(110), declare(9))
	for version, want := range []string{"0.5", "0.5", "0.6", "1.10", "1.10"} {
		require.Equal(t, want, s.Oldest(version).String())
	}
	require.Equal(t, Current, series("", "").Oldest(2))
}

// As text, 0.10 sorts before 0.9, and as a fraction it equals 0.1.
func TestReleasesAreOrderedByTheirMinorNumber(t *testing.T) {
	for text, want := range map[string]Release{"0.1": 1, "0.9": 9, "0.10": 10, "0.11": 11, "1.0": 100} {
		require.Equal(t, want, ParseRelease(text), text)
		require.Equal(t, text, want.String())
	}
	s := series("", "-- Oldest release: 0.9", "-- Oldest release: 0.10", "-- Oldest release: 0.9")
	require.NoError(t, s.Validate())
	require.Equal(t, "0.10", s.Status(4, 0).Oldest)
	require.NoError(t, s.Status(5, ParseRelease("0.9")).Refusal)
}

func TestStatus(t *testing.T) {
	s := series("", declare(Current))
	require.Equal(t, []string{"00001_test", "00002_test"}, s.Status(-1, 0).Pending)
	require.Empty(t, s.Status(2, 0).Pending)
	require.NoError(t, s.Status(2, 0).Refusal)
	require.NoError(t, s.Status(3, Current).Refusal)
	require.ErrorIs(t, s.Status(3, 0).Refusal, ErrNewer)
	require.ErrorContains(t, s.Status(3, 901).Refusal, "use Kith 9.1 or later, or restore a backup")
}

func FuzzParseRelease(f *testing.F) {
	for _, seed := range []string{"0.6", "0.10", "1.10", "0.100", "0.6-dev", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if r := ParseRelease(text); r != 0 {
			require.Equal(t, text, r.String())
		}
	})
}
