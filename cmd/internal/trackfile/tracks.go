package trackfile

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
)

// track is a part of a file that one device recorded: a trk of GPX, an Activity of TCX, a line of
// GeoJSON, or a Placemark or Folder of KML. The tracks of a file may be one person's trips, or several people.
type track struct {
	name   string
	within *track // the KML folder around it
	number int    // in its file, from 1; 0 until it has a point
	points int
	fixes  int
	others int  // points that are not of Options.Only
	places bool // it is a KML folder of saved places
	verdict
}

func (t *track) numbered() string { return fmt.Sprint("track:", t.number) }

// title is a name by which Options.Only can choose the track.
func (t *track) title() string {
	if t.name == "" || printable(t.name) != t.name {
		return t.numbered()
	}
	return t.name
}

// countPoints notes that the file and the current track have n more points.
func (r *reader) countPoints(n int) {
	r.points += n
	t := r.track
	if n == 0 || t == nil {
		return
	}
	if t.points += n; t.number == 0 {
		r.tracks++
		t.number = r.tracks
		if v, known := r.file.verdicts[t.number]; known {
			v.virtual = v.virtual || t.virtual
			t.verdict = v
		}
		r.TrackNames.add(t.title())
	}
}

// inChosenTrack reports whether Options.Only names the current track, a folder around it, or the current point.
func (r *reader) inChosenTrack() bool {
	only := norm.NFC.String(r.Only)
	for t := r.track; t != nil; t = t.within {
		if norm.NFC.String(t.name) == only {
			return true
		}
	}
	return norm.NFC.String(r.label) == only || r.track != nil && r.track.numbered() == only
}

// endTrack names a track of which nothing was read. t may be nil.
func (r *reader) endTrack(t *track) {
	if r.track = nil; t == nil || t.number == 0 || t.fixes > 0 || t.damaged {
		return
	}
	name := fmt.Sprintf("%q", t.title())
	if r.file.name != "" {
		name += " in " + r.file.name
	}
	r.Tracks.add(name, "", whyNothing(t.others, t.virtual))
}

// whyNothing explains why a file or track with points gave no fix.
func whyNothing(others int, virtual bool) string {
	switch {
	case others > 0:
		return "not chosen by --only"
	case virtual:
		return "it is a virtual activity"
	}
	return "no point has a valid time and position"
}

// compare records where a fix puts the person. Fixes that name their person need no comparison,
// and neither do the devices in an export of Kith or Google, which is of one account.
func (r *reader) compare(l *layout, p *point, f *model.Fix) {
	if r.track != nil {
		r.track.fixes++
	}
	column, named := l.of[fDevice].title, !table.Missing(p[fDevice])
	switch {
	case p[fUser] != "", named && (p[fSeq] != "" || l.native && column == ""):
		return
	case named:
		r.devices.add(column, p[fDevice], r.track, f)
	case r.track != nil:
		r.ofTracks.add(r.track, f)
	}
	if r.track != nil && r.file.name != "" {
		r.ofFiles.add(r.file, f)
	}
}

const chooseOrMerge = "choose one with --only NAME, or pass --ignore track to merge them"

func (r *reader) ignores(name string) bool {
	return slices.ContainsFunc(r.Ignore, func(ignored string) bool { return strings.EqualFold(ignored, name) })
}

// checkTracks refuses a file whose tracks would become one zigzag.
func (r *reader) checkTracks() error {
	o := &r.ofTracks
	if !o.conflicts() && o.together < 2 {
		return nil
	}
	a, b := o.pair[0].title(), o.pair[1].title()
	if a == b {
		a, b = o.pair[0].numbered(), o.pair[1].numbered()
	}
	if o.conflicts() && !r.ignores("track") {
		return refusal{fmt.Errorf("the tracks %q and %q are in different places at the same time; %s", a, b, chooseOrMerge)}
	}
	r.noteAt(0, "the tracks %q and %q overlap in time and are merged; --only NAME chooses one", a, b)
	return nil
}

// checkFiles only warns, because one person's archive may have an unmarked virtual ride beside a real recording.
func (r *reader) checkFiles() {
	if o := &r.ofFiles; o.apart > 1 || o.conflicts() {
		r.note("warning: %s and %s are in different places at the same time and are merged; if they belong to different people, read them separately", o.pair[0].name, o.pair[1].name)
	}
}

const (
	maxSamples = 4096
	maxLeg     = 15 * 60 // seconds between two fixes; after a longer gap, the way between them is unknown
	tolerance  = 200     // metres by which two devices of one person may disagree
	detour     = 3       // metres per second that a person may stray between two fixes
)

// overlap finds sources of fixes that cover the same time. It samples their positions at the
// multiples of a step, which doubles whenever the samples reach their limit.
type overlap[S comparable] struct {
	samples map[int64]sample[S] // by Unix time, from the first source that covers it
	shift   uint                // the step is 1<<shift seconds

	last leg[S]

	together, apart int  // comparisons with each result
	pair            [2]S // the first sources that were apart, or else together
}

// leg is the previous fix of a source.
type leg[S comparable] struct {
	source S
	at     geo.Point
	time   int64
}

// sample says that a source was within reach metres of a position.
type sample[S comparable] struct {
	source S
	at     geo.Point
	reach  float32
}

// conflicts tolerates some disagreement, such as the first fixes after a cold start.
func (o *overlap[S]) conflicts() bool { return o.apart*10 > o.apart+o.together }

// add is addAfter for sources that follow one another.
func (o *overlap[S]) add(source S, f *model.Fix) { o.addAfter(&o.last, source, f) }

// addAfter samples the way from the previous fix to f. It leaves out a source's first fix, because
// consecutive tracks often share that moment but not its position.
func (o *overlap[S]) addAfter(previous *leg[S], source S, f *model.Fix) {
	last, start, end := *previous, previous.time, int64(f.TS)/1000
	if *previous = (leg[S]{source, f.At, end}); last.source != source {
		return
	}
	from, to, length := end, end, 0.0
	if gap := max(end-start, start-end); gap > 0 && gap <= maxLeg {
		from, to, length = min(end, start+1), max(end, start-1), geo.Distance(last.at, f.At)
	}
	after := func(t int64) int64 { return (t>>o.shift + 1) << o.shift }
	for t := after(from - 1); t <= to; t = after(t) {
		unobserved := min(t-from, to-t)
		o.compare(t, sample[S]{source, f.At, float32(length) + float32(unobserved*detour)})
	}
}

func (o *overlap[S]) compare(time int64, s sample[S]) {
	switch first, taken := o.samples[time]; {
	case !taken:
		o.keep(time, s)
	case first.source == s.source, first.at == s.at: // a copy is not stored twice
	case float32(geo.Distance(first.at, s.at)) > first.reach+s.reach+tolerance:
		if o.apart++; o.apart == 1 {
			o.pair = [2]S{first.source, s.source}
		}
	default:
		if o.together++; o.together+o.apart == 1 {
			o.pair = [2]S{first.source, s.source}
		}
	}
}

func (o *overlap[S]) keep(time int64, s sample[S]) {
	if o.samples == nil {
		o.samples = map[int64]sample[S]{}
	}
	for o.samples[time] = s; len(o.samples) > maxSamples; {
		// The counts so far are of a finer step, and would otherwise outweigh later ones.
		o.shift, o.together, o.apart = o.shift+1, (o.together+1)/2, (o.apart+1)/2
		maps.DeleteFunc(o.samples, func(t int64, _ sample[S]) bool { return t&(1<<o.shift-1) != 0 })
	}
}
