package main

import (
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A phone drives north at 10 m/s, stops for 20 minutes, and drives on.
func TestReplay_ScoresAStayAndThePassesAroundIt(t *testing.T) {
	dir := t.TempDir()
	file, err := os.Create(filepath.Join(dir, "drive.csv.gz"))
	require.NoError(t, err)
	rows := "person,t_unix,lat,lng,acc,speed\n"
	for s := 0; s < 2400; s += 10 {
		rows += fmt.Sprintf("p,%d,%f,11,10,\n", 1_800_000_000+s, 48+float64(min(s, 600)+max(s-1800, 0))*10/111_195)
	}
	packed := gzip.NewWriter(file)
	_, err = packed.Write([]byte(rows))
	require.NoError(t, err)
	require.NoError(t, packed.Close())
	require.NoError(t, file.Close())

	all, err := load(dir)
	require.NoError(t, err)
	require.Len(t, all, 1)
	var kith, circle tally
	kith.replay(all[0], reportings[0].reports(all[0].fixes), rules[0])
	circle.replay(all[0], reportings[0].reports(all[0].fixes), rules[2])
	require.Equal(t, []int{1, 1, 0, 0}, []int{kith.stays, kith.announced, kith.announcedPasses, kith.falseEvents})
	require.Positive(t, circle.announcedPasses)
}

func FuzzParse(f *testing.F) {
	f.Add("person,t_unix,lat,lng,acc\np,1,48,11,\n")
	f.Add("person,t_unix,lat,lng,acc\np,x,91,11,5\n")
	f.Fuzz(func(t *testing.T, text string) {
		all, _ := parse(strings.NewReader(text))
		for _, fixes := range all {
			for _, fix := range fixes {
				require.LessOrEqual(t, max(fix.at.Lat, -fix.at.Lat), int32(90e7))
			}
		}
	})
}
