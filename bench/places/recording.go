package main

import (
	"compress/gzip"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/geo"
)

// fix is a row of a recording. Its times are Unix seconds.
type fix struct {
	t          int
	at         geo.Point
	acc, speed float64 // NaN = unknown
	note       string  // the fifth column, which in a track is the mode of travel
}

func (f fix) good() bool { return !(f.acc > 100) }

type stay struct {
	from, to int
	at       geo.Point
}

// moment is the truth at one time. It is known but not sure in the silence of a stay.
type moment struct {
	at          geo.Point
	known, sure bool
	mode        string
}

type recording struct {
	fixes        []fix
	stays        []stay
	start        int
	truth        []moment
	homes, roads []place
	days         float64
}

func dist(a, b geo.Point) float64 { return geo.Distance(a, b) }

// read returns the rows of a file by person, or nil if there is no such file.
func read(path string) (map[string][]fix, error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	plain, err := gzip.NewReader(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	all, err := parse(plain)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return all, nil
}

func parse(r io.Reader) (map[string][]fix, error) {
	rows, err := csv.NewReader(r).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 || len(rows[0]) < 5 {
		return nil, errors.New("expected a header with at least five columns")
	}
	all := map[string][]fix{}
	for line, row := range rows[1:] {
		n := func(i int) float64 {
			if i < len(row) {
				if v, err := strconv.ParseFloat(row[i], 64); err == nil {
					return v
				}
			}
			return math.NaN()
		}
		if !(n(1) > 0 && math.Abs(n(2)) <= 90 && math.Abs(n(3)) <= 180) {
			return nil, fmt.Errorf("line %d: expected a time, a latitude and a longitude", line+2)
		}
		all[row[0]] = append(all[row[0]], fix{int(n(1)), geo.Point{Lat: int32(n(2) * 1e7), Lng: int32(n(3) * 1e7)}, n(4), n(5), row[4]})
	}
	return all, nil
}

// load reads the sets in a directory; the package comment describes their files.
func load(dir string) (all []*recording, err error) {
	paths, _ := fs.Glob(os.DirFS(dir), "*.csv.gz") // the pattern is valid
	for _, path := range paths {
		set := strings.TrimSuffix(path, ".csv.gz")
		if strings.Contains(set, ".") {
			continue
		}
		var files [3]map[string][]fix
		for i, suffix := range []string{"", ".stays", ".track"} {
			if files[i], err = read(filepath.Join(dir, set+suffix+".csv.gz")); err != nil {
				return nil, err
			}
		}
		fixes, stays, tracks := files[0], files[1], files[2]
		for _, name := range slices.Sorted(maps.Keys(fixes)) {
			r := &recording{fixes: fixes[name]}
			person, _, _ := strings.Cut(name, ".") // phones that were carried together share their truth
			for _, s := range stays[person] {
				r.stays = append(r.stays, stay{s.t, int(s.acc), s.at})
			}
			track := tracks[person]
			if tracks == nil {
				track = despike(r.fixes)
			}
			if stays == nil {
				r.stays = detect(track, r.fixes)
			}
			r.label(track, tracks != nil)
			r.choosePlaces()
			all = append(all, r)
		}
	}
	return all, nil
}

func after(fixes []fix, t int) int {
	return sort.Search(len(fixes), func(i int) bool { return fixes[i].t >= t })
}
