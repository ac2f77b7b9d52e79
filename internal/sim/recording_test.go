package sim

import (
	"bytes"
	"encoding/csv"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRecording(t *testing.T) {
	r := Recording{Seed: 1, Users: 4, Mix: Mix{walking: 1}, Length: 10 * time.Hour, Every: time.Minute, Silent: 0.05, Outliers: 3}
	var first, again, other bytes.Buffer
	require.NoError(t, r.WriteCSV(&first))
	require.NoError(t, r.WriteCSV(&again))
	require.Equal(t, first.String(), again.String(), "M1")
	r.Seed = 2
	require.NoError(t, r.WriteCSV(&other))
	require.NotEqual(t, first.String(), other.String())

	lines, err := csv.NewReader(&first).ReadAll()
	require.NoError(t, err)
	require.Equal(t, "user,t_unix,lat,lng,accuracy_m,outlier", strings.Join(lines[0], ","))
	number := func(line []string, column int) float64 {
		v, err := strconv.ParseFloat(line[column], 64)
		require.NoError(t, err)
		return v
	}
	home, last, heard := spotAt(Cities()[0].Lat, Cities()[0].Lng).vector(), 0.0, map[string]float64{}
	silences, outliers := 0, 0
	for _, line := range lines[1:] {
		at := number(line, 1)
		require.GreaterOrEqual(t, at, last, "in order of time")
		if was, known := heard[line[0]]; known && at-was > 600 {
			silences++
		}
		last, heard[line[0]] = at, at
		here := spotAt(number(line, 2), number(line, 3)).vector()
		if line[5] == "1" {
			outliers++
			require.Greater(t, metres(&home, &here), 40_000.0)
		} else {
			require.Less(t, metres(&home, &here), 2000.0)
		}
	}
	require.Len(t, heard, r.Users)
	require.Equal(t, r.Outliers, outliers)
	require.Greater(t, silences, 10)

	r.Length = time.Second
	require.ErrorContains(t, r.WriteCSV(&first), "make the recording longer")
}
