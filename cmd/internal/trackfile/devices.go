package trackfile

import (
	"fmt"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/model"
)

// device is one that a file names without naming its owner.
type device struct {
	name    string
	track   string // the title of its first named track
	tracker bool   // it is identified as a tracker, of which a person normally carries one
	leg     leg[*device]
}

// devices compares those of a file, whose points may be in any order.
type devices struct {
	byName   map[string]*device // at most maxNames
	overlap  overlap[*device]
	trackers [2]*device // the first, and another; preferably one in a track with another name
}

func (all *devices) add(column, name string, t *track, f *model.Fix) {
	d := all.byName[name]
	if d == nil {
		if len(all.byName) == maxNames || len(name) > maxValue {
			return
		}
		if all.byName == nil {
			all.byName = map[string]*device{}
		}
		column = table.Name(column)
		d = &device{name: strings.Clone(name), tracker: column == "imei" || column == "trackerid"}
		if all.byName[d.name] = d; t != nil && t.name != "" {
			d.track = t.title()
		}
		switch first := all.trackers[0]; {
		case !d.tracker:
		case first == nil:
			all.trackers[0] = d
		case all.trackers[1] == nil || first.unlike(d):
			all.trackers[1] = d
		}
	}
	all.overlap.addAfter(&d.leg, d, f)
}

// unlike reports whether two devices are in tracks with different names.
func (d *device) unlike(other *device) bool {
	return d.track != "" && other.track != "" && d.track != other.track
}

// choices names two devices so that Options.Only can choose one.
func choices(pair [2]*device) string {
	if pair[0].unlike(pair[1]) {
		return fmt.Sprintf("%q and %q", pair[0].track, pair[1].track)
	}
	return fmt.Sprintf("%q and %q", printable(pair[0].name), printable(pair[1].name))
}

// checkDevices refuses the trackers of several people. Other devices only cause a warning, because
// a person may leave a tablet at home.
func (r *reader) checkDevices() error {
	o, trackers := &r.devices.overlap, r.devices.trackers
	switch {
	case o.conflicts() && o.pair[0].tracker && o.pair[1].tracker && !r.ignores("track"):
		return refusal{fmt.Errorf("the trackers %s are in different places at the same time; %s", choices(o.pair), chooseOrMerge)}
	case o.conflicts():
		r.noteAt(0, "warning: the devices %s are in different places at the same time; if they belong to different people, choose one with --only NAME", choices(o.pair))
	case trackers[1] == nil:
	case o.together > 0:
		r.noteAt(0, "the trackers %s overlap in time and are merged; --only NAME chooses one", choices(trackers))
	case trackers[0].unlike(trackers[1]) && !r.ignores("track"): // satellite trackers may report too rarely for a comparison
		return refusal{fmt.Errorf("the tracks %s are of different trackers; %s", choices(trackers), chooseOrMerge)}
	default:
		r.noteAt(0, "several trackers are read as one person's, among them %s; --only NAME chooses one", choices(trackers))
	}
	return nil
}
