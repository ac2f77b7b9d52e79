package httpapi

import (
	"encoding/binary"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"hash/fnv"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// The OwnTracks apps in HTTP mode post one JSON object for each event and take
// a list of such objects in return. What is read here is their location
// message: tst in unix seconds, vel in km/h, batt in percent.

const (
	// maxTST is the largest tst that is no time in milliseconds by mistake.
	maxTST = 99_999_999_999
	// gpsWeeks is after how many seconds GPS counts its weeks from 0 again. Old
	// receivers give a time that is so much too early.
	gpsWeeks = 1024 * 7 * 86_400
	day      = 86_400
	// trackerEvery is how often the apps report by themselves, but for the mode in
	// which they send every move.
	trackerEvery = presence.Millis(15 * 60 * 1000)
	movesMode    = 2
	// lastKnown is how much older than its message a position is that the app had
	// kept, in ms.
	lastKnown = presence.Millis(5 * 60 * 1000)
)

// errNoLocation is an OwnTracks message that holds no position.
var errNoLocation = errors.New("no location message")

// trackerTypes are the messages of the OwnTracks apps that say where nobody is.
var trackerTypes = map[string]bool{
	"beacon": true, "card": true, "cmd": true, "configuration": true, "dump": true, "lwt": true, "request": true,
	"status": true, "steps": true, "transition": true, "waypoint": true, "waypoints": true,
}

// trackerReport is a decoded OwnTracks message.
type trackerReport struct {
	model.Batch
	said       reportTime
	speedUnit  float64  // converts vel to m/s; 0 = it is not known
	overland   bool     // its time counts from 2001, as in Overland's OwnTracks mode
	slot       int      // of the region that was crossed; negative = none of Kith's
	regions    []string // the names of those that a location is in
	transition bool     // it is not a location
	manual     bool     // the user has asked the app to report
}

// trackerFix reads an OwnTracks message. errNoLocation means that there is
// nothing to record, a *wire.Error that the position can never be taken, and a
// *Problem that this is no OwnTracks message. A *wire.Error comes with a report without fixes.
func trackerFix(body []byte, agent string, now presence.Millis) (*trackerReport, error) {
	if len(body) == 0 { // what the apps send when a friend is deleted
		return nil, errNoLocation
	}
	var message map[string]jsontext.Value
	// Lenient, since the name of a Wi-Fi network must not cost a position.
	err := json.Unmarshal(body, &message, jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))
	if err != nil || message == nil {
		return nil, noTracker(badBody(err))
	}
	addTrackerAliases(message)
	r := &trackerReport{said: reportTime{at: now}, speedUnit: trackerSpeedUnit(message, agent), slot: crossedSlot(message)}
	r.Device = model.DeviceCalled(topicDevice(jsonText(message["topic"])))
	switch kind := jsonText(message["_type"]); {
	case kind == "encrypted":
		return r, wire.NewError(wire.BadField, "_type", "Encrypted messages cannot be read; remove the encryption key from the app.")
	case kind == "transition" && message["lat"] != nil && jsonText(message["event"]) != "":
	case trackerTypes[kind]:
		return nil, errNoLocation
	case kind != "location":
		return nil, noTracker(edge.BadField("_type", "not an OwnTracks message: _type is missing or unknown; other apps can use /in/KEY or /v1/fixes"))
	}
	if refused := r.read(message, now); refused != nil {
		named := *refused // some refusals are shared
		if name, ok := trackerNames[named.Field]; ok {
			if rest, ok := strings.CutPrefix(named.Message, named.Field); ok {
				named.Message = name + rest
			}
			named.Field = name
		}
		return r, &named
	}
	return r, nil
}

// read fills r from a location message.
func (r *trackerReport) read(message map[string]jsontext.Value, now presence.Millis) *wire.Error {
	_ = json.Unmarshal(message["inregions"], &r.regions, jsontext.AllowInvalidUTF8(true))
	r.transition, r.manual = jsonText(message["_type"]) == "transition", jsonText(message["t"]) == "u" && !trackerLookalike(message)
	if mode, _, _ := jsonNumber(message["m"]); mode != movesMode {
		r.Every, r.Region = trackerEvery, trackerRegion(message)
	}
	if level, there, ok := jsonNumber(message["batt"]); there && ok && level >= 0 && level <= 100 {
		status := apps.Text(message["bs"]) // 2 is charging and 3 full; GPSLogger's recipe has a boolean
		r.Power = model.Power{Level: float32(level / 100), Known: true, Charging: status == "2" || status == "3" || status == "true"}
	}
	if created, _, refused := apps.Time(apps.Text(message["created_at"]), now); refused == nil {
		r.said = reportTime{at: min(presence.Millis(created), now), stated: true}
	}
	raw, refused := r.raw(message, now)
	if refused != nil {
		return refused
	}
	if (raw.Has|raw.Bad)&(wire.FixLat|wire.FixLng) == 0 && jsonText(message["t"]) == "p" {
		r.Rests = r.said.at
		return nil
	}
	fix, refused := wire.Checker{Now: now, SeqRequired: true}.Fix(&raw)
	switch {
	case refused != nil:
		return refused
	case fix.At == geo.Point{}:
		r.Rests = max(trackerRests(message, &fix, now), min(fix.TS, now))
		return apps.ErrZeroZero
	}
	r.Fixes, r.Rests = []model.Fix{fix}, trackerRests(message, &fix, now)
	r.said.undatedPing = r.Rests != 0 && !r.said.stated
	return nil
}

// trackerRegion returns what a message says of the app's own regions.
func trackerRegion(message map[string]jsontext.Value) model.Region {
	var regions []jsontext.Value
	_ = json.Unmarshal(message["inregions"], &regions, jsontext.AllowInvalidUTF8(true))
	switch event := jsonText(message["event"]); {
	case event != "" && jsonText(message["t"]) == "l": // the Android app derives it from this one fix, which may be a stray
		return model.NoRegion
	case event == "enter", len(regions) > 0:
		return model.InRegion
	case event == "leave" && jsonText(message["t"]) != "b": // a beacon may cover a single room
		return model.LeftRegion
	}
	return model.NoRegion
}

// trackerRests is when the app said that the phone still is where fix says: of a
// phone at rest comes a ping with the last known position, however old. 0 = fix is
// new itself.
func trackerRests(message map[string]jsontext.Value, fix *model.Fix, now presence.Millis) presence.Millis {
	ping := jsonText(message["t"]) == "p"
	created, _, _ := jsonNumber(message["created_at"])
	if !(created > 0 && created <= maxTST) { // older apps do not say
		if ping {
			return now
		}
		return 0
	}
	said := min(presence.Millis(created)*1000, now)
	if ping || said-fix.TS >= lastKnown {
		return said
	}
	return 0
}

// noTracker is p for a body that may be worth keeping, but not for Kith: the apps
// that read statuses take 422 for that.
func noTracker(p *edge.Problem) *edge.Problem {
	p.Status, p.Title = http.StatusUnprocessableEntity, http.StatusText(http.StatusUnprocessableEntity)
	return p
}

// trackerNames are the names that OwnTracks has for members of a fix.
var trackerNames = map[string]string{"lng": "lon", "ts": "tst", "timestamp": "tst", "seq": "tst", "speed": "vel", "heading": "cog", "battery": "batt"}

// raw makes seq of the time and the place, so that a message sent again is the same
// fix again, and two of one second are two.
func (r *trackerReport) raw(message map[string]jsontext.Value, now presence.Millis) (wire.RawFix, *wire.Error) {
	var raw wire.RawFix
	number := func(name string, field wire.FixField, into *float64, scale float64) {
		v, there, ok := jsonNumber(message[name])
		if !there {
			return
		}
		if !ok {
			raw.Bad |= field & (wire.FixLat | wire.FixLng) // what else is no number is left out
			return
		}
		*into = v * scale
		raw.Has |= field
	}
	number("lat", wire.FixLat, &raw.Lat, 1)
	number("lon", wire.FixLng, &raw.Lng, 1)
	number("acc", wire.FixAcc, &raw.Acc, 1)
	number("alt", wire.FixAlt, &raw.Alt, 1)
	if r.speedUnit != 0 {
		number("vel", wire.FixSpeed, &raw.Speed, r.speedUnit)
	}
	if message["vel"] == nil && trackerLookalike(message) {
		number("speed", wire.FixSpeed, &raw.Speed, 1)
	}
	number("cog", wire.FixHeading, &raw.Heading, 1)
	number("batt", wire.FixBattery, &raw.Battery, 0.01)
	raw.Seq, raw.Has = uint64(now), raw.Has|wire.FixSeq
	text := apps.Text(message["tst"])
	if text == "" {
		return raw, nil
	}
	var refused *wire.Error
	if raw.TS, r.overland, refused = apps.Time(text, now); refused != nil {
		return raw, refused
	}
	if created, _, _ := jsonNumber(message["created_at"]); created <= maxTST && created-raw.TS/1000 >= gpsWeeks-day {
		raw.TS += gpsWeeks * 1000
	}
	place := fnv.New32a()
	_ = binary.Write(place, binary.LittleEndian, [2]float64{raw.Lat, raw.Lng}) // a hash takes all
	raw.Seq, raw.Has = uint64(raw.TS/1000)*1000+uint64(place.Sum32()%1000), raw.Has|wire.FixTS
	if r.transition {
		raw.Seq-- // a location with the same time and place may follow, and has more fields
	}
	return raw, nil
}

// jsonNumber reads a JSON number, also within a string; null and "" are as good as absent. What no
// float64 can hold becomes infinite, which the checker refuses.
func jsonNumber(v jsontext.Value) (n float64, there, ok bool) {
	text := apps.Text(v)
	n, err := strconv.ParseFloat(text, 64)
	return n, text != "", err == nil || errors.Is(err, strconv.ErrRange)
}

// jsonText is what a JSON string says; "" for anything else.
func jsonText(v jsontext.Value) string {
	var s string
	if len(v) == 0 || v.Kind() != jsontext.KindString || json.Unmarshal(v, &s) != nil {
		return ""
	}
	return s
}

// topicDevice is the device of owntracks/USER/DEVICE.
func topicDevice(topic string) string {
	parts := strings.Split(topic, "/")
	if len(parts) < 3 {
		return ""
	}
	return parts[2]
}

// trackerFriend is a friend's position as an OwnTracks app shows it.
type trackerFriend struct {
	Type  string `json:"_type"`
	TID   string `json:"tid"`
	Topic string `json:"topic"`
	Lat   degree `json:"lat"`
	Lon   degree `json:"lon"`
	TST   int64  `json:"tst"`
	Acc   *int64 `json:"acc,omitempty"`
	Vel   *int64 `json:"vel,omitempty"`
	Cog   *int64 `json:"cog,omitempty"`
	Batt  *int64 `json:"batt,omitempty"`
}

// trackerCard gives a friend's name.
type trackerCard struct {
	Type string `json:"_type"`
	TID  string `json:"tid"`
	Name string `json:"name"`
}

// degree is written without an exponent, which one of the apps cannot read.
type degree float64

func (d degree) MarshalJSON() ([]byte, error) { return []byte(degrees(float64(d))), nil }

// trackerAnswer is the view for an OwnTracks app: a location and a card for each
// friend who has a card. Transitions come first, so that the locations decide where and
// when the app last saw each friend.
func trackerAnswer(near []model.Near, cards map[presence.PublicID]trackerCard, transitions ...model.PlaceTransition) []any {
	near = slices.Clone(near)
	slices.SortFunc(near, func(a, b model.Near) int {
		return strings.Compare(string(a.Position.User), string(b.Position.User))
	})
	list := append(make([]any, 0, 2*len(near)), trackerTransitions(transitions, near, cards)...)
	for _, n := range near {
		if card, ok := cards[n.Position.User]; ok {
			list = append(list, trackerLocation(n.Position, card.TID), card)
		}
	}
	return list
}

func trackerLocation(f *presence.Position, tid string) trackerFriend {
	lat, lng := f.At.Degrees()
	accuracy := f.Accuracy
	if f.Precision == presence.Area { // the app would show a point where nobody is
		accuracy = float32(presence.AreaGrid.Reach())
		if f.Coarse() {
			accuracy += f.Accuracy
		}
	}
	return trackerFriend{
		Type: "location", TID: tid, Topic: trackerTopic(f.User),
		Lat: degree(lat), Lon: degree(lng), TST: int64(f.TS / 1000),
		Acc: whole(accuracy, 1), Vel: whole(f.Speed, 3.6), Cog: whole(f.Heading, 1), Batt: whole(f.Battery, 100),
	}
}

func trackerTopic(user presence.PublicID) string { return "owntracks/" + string(user) + "/kith" }

func whole(v float32, scale float64) *int64 {
	if !presence.IsSet(v) {
		return nil
	}
	n := int64(math.Round(float64(v) * scale))
	return &n
}
