package httpapi

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/appregion"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The OwnTracks apps report at once when they cross a region, so they are sent the user's places as
// regions. Only changes are sent, because an app forgets on which side of a replaced region it was.

const (
	// regionEpoch plus a slot is the tst of a region, by which the Android app identifies it. The
	// regions that a user creates in the app have the time of their creation, which is later.
	regionEpoch = 1_000_000_000
	// regionPrefix and a slot form the rid of a region.
	regionPrefix = "kith-"
	// regionLookup is how long a slow database can delay the fix of a transition.
	regionLookup = time.Second
	// iosRegions leaves room for the user's own regions among the 20 that iOS monitors.
	iosRegions = 16
	// regionKept scales the distance of a place that has a region, so that two places at a similar
	// distance do not replace each other with every report.
	regionKept = 0.8
	// regionsRenewal is how often all regions are sent, because the apps do not confirm them.
	regionsRenewal = presence.Millis(7 * day * 1000)
	// regionsRetry is how often they are sent to an app that seems to lack them. It may never accept commands.
	regionsRetry = presence.Millis(60 * 60 * 1000)
)

// sentRegions is what an app has been sent. It is stored, so its members must keep their names.
type sentRegions struct {
	Slots []regionSlot `json:"slots"`
	// Last are the slots in the response to the report with the checksum Report. An app sends
	// a report again if it has not received the response.
	Last    []int           `json:"last"`
	Report  uint32          `json:"report"`
	Retried presence.Millis `json:"retried"` // see regionsRetry
}

// regionSlot holds one region. The zero value is a free slot.
type regionSlot struct {
	Place model.PlaceID `json:"place"`
	Sum   uint32        `json:"sum"` // of the name and the circle
}

type trackerWaypoint struct {
	Type string `json:"_type"`
	TST  int64  `json:"tst"`
	RID  string `json:"rid"` // identifies it in the iOS app
	Desc string `json:"desc"`
	Lat  degree `json:"lat"`
	Lon  degree `json:"lon"`
	Rad  int    `json:"rad"`
}

// regionNames disarms the characters with which the name of a region makes it a beacon, switches the
// iOS app's monitoring mode, or makes it follow the phone. The name may be a friend's choice.
var regionNames = strings.NewReplacer(":", "：", "|", "｜", "+", "＋")

// regionName is unique, also among the user's own regions, because iOS monitors only one region of each name.
func regionName(place *model.OwnPlace, slot int) string {
	return fmt.Sprintf("%s (Kith %d)", regionNames.Replace(place.Name), slot+1)
}

// missedBy reports whether a location is certainly inside a region that was sent, but does not list it.
func (s *sentRegions) missedBy(r *trackerReport, places []model.OwnPlace) bool {
	return !r.transition && len(r.Fixes) > 0 && slices.ContainsFunc(places, func(p model.OwnPlace) bool {
		slot, margin := slices.Index(s.Slots, slotOf(&p)), p.Radius-float32(geo.Distance(r.Fixes[0].At, p.At))
		return slot >= 0 && margin > 0 && !(r.Fixes[0].Accuracy > margin) && !slices.Contains(r.regions, regionName(&p, slot))
	})
}

func slotOf(place *model.OwnPlace) regionSlot {
	return regionSlot{place.ID, crc32.ChecksumIEEE(fmt.Append(nil, place.Name, place.At.Lat, place.At.Lng, place.Radius))}
}

// nearest returns the limit places whose edges are nearest to a report. Of equally near places, and
// for a report without a position, it prefers those that have a region.
func (s *sentRegions) nearest(places []model.OwnPlace, r *trackerReport, limit int) []model.OwnPlace {
	if len(places) <= limit {
		return places
	}
	cost := func(place *model.OwnPlace) float64 {
		metres := 1.0 // above 0, so that regionKept breaks ties
		if len(r.Fixes) > 0 {
			metres += max(0, geo.Distance(r.Fixes[0].At, place.At)-float64(place.Radius))
		}
		if slices.ContainsFunc(s.Slots, func(slot regionSlot) bool { return slot.Place == place.ID }) {
			return regionKept * metres
		}
		return metres
	}
	byCost := func(a, b model.OwnPlace) int { return cmp.Compare(cost(&a), cost(&b)) }
	return slices.SortedStableFunc(slices.Values(places), byCost)[:limit]
}

// update gives each place a slot, frees the other slots, and returns those that have changed. With renew,
// these include all that are in use.
func (s *sentRegions) update(places []model.OwnPlace, renew bool) (changed []int) {
	before := slices.Clone(s.Slots)
	var added []regionSlot
	clear(s.Slots)
	for i := range places {
		slot := slotOf(&places[i])
		if at := slices.IndexFunc(before, func(b regionSlot) bool { return b.Place == slot.Place }); at >= 0 {
			s.Slots[at] = slot
		} else {
			added = append(added, slot)
		}
	}
	for _, slot := range added {
		if at := slices.Index(s.Slots, regionSlot{}); at >= 0 {
			s.Slots[at] = slot
		} else {
			s.Slots = append(s.Slots, slot)
		}
	}
	for i, slot := range s.Slots {
		if i >= len(before) || slot != before[i] || renew && slot.Place != "" {
			changed = append(changed, i)
		}
	}
	return changed
}

// command returns the message that sets the regions of s.Last.
func (s *sentRegions) command(places []model.OwnPlace, android bool) any {
	all := make([]trackerWaypoint, len(s.Last))
	for i, slot := range s.Last {
		w := trackerWaypoint{Type: "waypoint", TST: regionEpoch + int64(slot), RID: fmt.Sprint(regionPrefix, slot), Desc: "Deleted place"}
		// Invalid coordinates delete a region. Recent Android versions ignore them, so there the
		// region gets the radius 0, which turns it off.
		if at := slices.IndexFunc(places, func(p model.OwnPlace) bool { return p.ID == s.Slots[slot].Place }); at >= 0 {
			lat, lng := places[at].At.Degrees()
			w.Desc, w.Lat, w.Lon, w.Rad = regionName(&places[at], slot), degree(lat), degree(lng), int(math.Round(float64(places[at].Radius)))
		} else if !android {
			w.Lat, w.Lon = 100, 200
		}
		all[i] = w
	}
	return map[string]any{"_type": "cmd", "action": "setWaypoints", "waypoints": map[string]any{"_type": "waypoints", "waypoints": all}}
}

// crossedSlot returns the slot of the region that a transition names, or a negative number.
func crossedSlot(message map[string]jsontext.Value) int {
	if event := jsonText(message["event"]); event != "enter" && (event != "leave" || trackerRegion(message) != model.LeftRegion) {
		return -1
	}
	if number, ok := strings.CutPrefix(jsonText(message["rid"]), regionPrefix); ok {
		if slot, err := strconv.Atoi(number); err == nil {
			return slot
		}
	}
	if tst, _, _ := jsonNumber(message["wtst"]); tst >= regionEpoch && tst < regionEpoch+model.MaxGeofences {
		return int(tst - regionEpoch)
	}
	return -1
}

// namePlace adds to a transition the place that its region stands for, unless the place has changed
// since it was sent. After a failure, the region counts as one of the user's own.
func (p *publicAPI) namePlace(ctx context.Context, r *trackerReport) {
	port := p.ports.Places
	if port == nil || r.slot < 0 || r.Region == model.NoRegion {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, regionLookup)
	defer cancel()
	c := callerOf(ctx)
	places, state, _, err := port.TrackerRegions(ctx, c.id, c.device(r.Device))
	var sent sentRegions
	if err != nil || json.Unmarshal([]byte(state), &sent) != nil || r.slot >= len(sent.Slots) {
		return
	}
	if slot := sent.Slots[r.slot]; slices.ContainsFunc(places, func(place model.OwnPlace) bool { return slotOf(&place) == slot }) {
		r.Region = appregion.Join(r.Region, slot.Place, places)
	}
}

// regionCommand returns the message that brings an app's regions up to date, or nil. A failure
// leaves the changes for its next report.
func (p *publicAPI) regionCommand(ctx context.Context, r *trackerReport, report []byte, android bool) any {
	port := p.ports.Places
	if port == nil {
		return nil
	}
	c, now, sum := callerOf(ctx), p.millis(), crc32.ChecksumIEEE(report)
	places, state, renewed, err := port.TrackerRegions(ctx, c.id, r.Device)
	if err != nil {
		_ = p.fail(err) // logs an unexpected error
		return nil
	}
	var sent sentRegions
	_ = json.Unmarshal([]byte(state), &sent) // a new device has no state
	limit, renew := iosRegions, r.manual || now-renewed >= regionsRenewal || c.key != nil && c.key.Created > renewed
	if android {
		limit = model.MaxGeofences
	}
	if now-sent.Retried >= regionsRetry && sent.missedBy(r, places) {
		renew, sent.Retried = true, now
	}
	changed := sent.update(sent.nearest(places, r, limit), renew)
	if sum == sent.Report {
		changed = slices.Compact(slices.Sorted(slices.Values(append(changed, sent.Last...))))
	}
	if len(changed) == 0 {
		return nil
	}
	sent.Last, sent.Report = changed, sum
	if renew {
		renewed = now
	}
	if err := port.SetTrackerRegions(ctx, c.id, r.Device, string(mustJSON(sent)), renewed); err != nil {
		_ = p.fail(err)
		return nil
	}
	return sent.command(places, android)
}
