package httpapi

import (
	"encoding/json/jsontext"
	"math"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/gateway/apps"
)

// Other apps send OwnTracks messages with their own names and units.

// addTrackerAliases fills in the members that Colota's templates name differently.
func addTrackerAliases(message map[string]jsontext.Value) {
	for _, names := range [...][2]string{{"cog", "bear"}, {"cog", "bearing"}, {"tst", "timestamp"}, {"batt", "bat"}} {
		if message[names[0]] == nil {
			message[names[0]] = message[names[1]]
		}
	}
}

// trackerLookalike reports whether a message has the shape of Colota's: a battery status, and none
// of the members that the OwnTracks apps add to it.
func trackerLookalike(message map[string]jsontext.Value) bool {
	return message["bs"] != nil && !slices.ContainsFunc([]string{"topic", "created_at", "conn", "m", "vac"}, func(name string) bool { return message[name] != nil })
}

// trackerSpeedUnit returns the factor that converts vel to m/s, or 0 if the sender is not known.
// OwnTracks sends whole km/h. Colota sends m/s, and does not name itself.
func trackerSpeedUnit(message map[string]jsontext.Value, agent string) float64 {
	speed, _, _ := jsonNumber(message["vel"])
	switch status := apps.Text(message["bs"]); {
	case status == "true", status == "false": // the published recipe for GPSLogger; OwnTracks sends a number
		return 1
	case !trackerLookalike(message):
		return 1 / 3.6
	case speed == 0, speed != math.Trunc(speed), message["bear"] != nil, jsonText(message["tid"]) == "AA",
		strings.HasPrefix(agent, "Dalvik/"): // Android's default, which OwnTracks replaces
		return 1
	}
	return 0
}
