package scenarios

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dustin/go-humanize/english"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// This file is the whole table that docs/privacy.md#what-ends-what summarizes. consent_run_test.go plays it on whole nodes.

// gain is a column of the table: something that another person can get of kim.
type gain string

const (
	livePosition  gain = "Near position"
	farPosition   gain = "Far position"
	lastPosition  gain = "Last position"
	presentPlace  gain = "Place"
	runningSOS    gain = "Position in an SOS"
	newAlerts     gain = "Alerts"
	pastArrivals  gain = "Recent arrivals"
	queuedNotices gain = "Queued notifications"
	messages      gain = "Conversation"
	strangerEntry gain = "List of strangers"
	roomPosition  gain = "Room"
	guestPosition gain = "His guests in a room"
	linkPosition  gain = "Follow link"
)

var gains = []gain{
	livePosition, farPosition, lastPosition, presentPlace, runningSOS, newAlerts, pastArrivals, queuedNotices,
	messages, strangerEntry, roomPosition, guestPosition, linkPosition,
}

// gainOfChannel assigns each of channels to a column. "" marks one that no person receives by a consent of kim.
var gainOfChannel = map[string]gain{
	"friends": livePosition, "nearby": livePosition, "OwnTracks": livePosition, "far": farPosition, "last known": lastPosition,
	"SOS": runningSOS, "arrivals": pastArrivals, "strangers": strangerEntry, "follow links": linkPosition,
	"rooms": roomPosition, "kept rooms": roomPosition, "OwnTracks rooms": roomPosition,
	"room actors":   "", // the operator's program
	"introductions": "", // an introduction shows nothing before it becomes a friendship
}

// reasonsToStay are cited by the cells, by number.
var reasonsToStay = []string{
	"It comes from another choice, which Kim must end separately. Viewers of a link are anonymous, so a block cannot cover them.",
	"A conversation carries no position. Kim ends it by deleting it, or by removing or blocking him.",
	"Other people never see the history. They lose only the arrivals and departures of that time, with their queued notifications.",
}

// bond is how max is related to kim before the ending.
type bond int

const (
	matchForTheEvent bond = iota // a match, with whom she shares exactly until her opt-in ends
	matchForGood                 // a match, with whom she shares exactly without an end
	friendForAWhile              // an ordinary friend, with whom she shares exactly until the time of the ending
	greetedByKim                 // a stranger who has answered her greeting
	greeterOfKim                 // a stranger whose greeting she has answered
)

func (b bond) isFriendship() bool { return b < greetedByKim }

// endingRow is a row of the table.
type endingRow struct {
	name  string
	bond  bond
	cells string // for each of gains: - if it ends, or else the number of the reason why it stays
	end   func(*cast)

	expires  bool // her opt-in runs out at the time of the ending
	optedOut bool // she is no longer in the event's pool afterwards
	hides    bool // it takes the grace period
	locksOut bool // she can do nothing afterwards
	keepsSOS bool // he still gets her SOS, without a position
}

var endingRows = []endingRow{
	{name: "Opts out of strangers", bond: matchForTheEvent, cells: "- - - - - - - - 2 - - - 1", optedOut: true, keepsSOS: true, end: func(c *cast) {
		c.kim.ok(http.MethodDelete, "/v1/me/strangers", nil)
	}},
	{name: "Lets her opt-in run out", bond: matchForTheEvent, cells: "- - - - - - - - 2 - - - 1", optedOut: true, expires: true, keepsSOS: true, end: byTheClock},
	{name: "Changes her pool", bond: matchForTheEvent, cells: "- - - - - - - - 2 - - - 1", optedOut: true, keepsSOS: true, end: func(c *cast) {
		c.optIn(c.kim, "kim", otherPool)
	}},
	{name: "Is removed from her pool", bond: matchForTheEvent, cells: "- - - - - - - - 2 - - - 1", optedOut: true, keepsSOS: true, end: func(c *cast) {
		c.operator().ok(http.MethodPost, c.account()+"/invites", msg{"pools": []string{otherPool}})
	}},
	{name: "Declines his greeting", bond: greeterOfKim, cells: "- - - - - - - - - 1 1 1 1", end: (*cast).closeGreetings},
	{name: "Withdraws her greeting", bond: greetedByKim, cells: "- - - - - - - - - 1 1 1 1", end: (*cast).closeGreetings},
	{name: "Lets a timed share with a friend end", bond: friendForAWhile, cells: "- - - - - - - - 2 1 - - 1", hides: true, keepsSOS: true, end: byTheClock},
	{name: "Hides from him", bond: matchForGood, cells: "- - - - - - - - 2 1 - - 1", hides: true, keepsSOS: true, end: func(c *cast) {
		c.chooseAbout(msg{"type": "share", "mode": "none"}, c.max, c.fay)
	}},
	{name: "Hides from everyone", bond: matchForGood, cells: "- - - - - - - - 2 - - - -", hides: true, keepsSOS: true, end: func(c *cast) {
		c.choose(msg{"type": "share", "mode": "none"})
	}},
	{name: "Unfriends him", bond: matchForGood, cells: "- - - - - - - - - 1 1 1 1", end: func(c *cast) {
		c.chooseAbout(msg{"type": "friend", "op": "remove"}, c.max, c.fay)
	}},
	{name: "Blocks him", bond: matchForGood, cells: "- - - - - - - - - - - - 1", end: func(c *cast) {
		c.chooseAbout(msg{"type": "friend", "op": "block"}, c.max, c.fay, c.sam)
	}},
	{name: "Is suspended", bond: matchForGood, cells: "- - - - - - - - - - - - -", locksOut: true, end: func(c *cast) {
		c.operator().ok(http.MethodPut, c.account()+"/suspension", nil)
	}},
	{name: "Is erased", bond: matchForGood, cells: "- - - - - - - - - - - - -", locksOut: true, end: func(c *cast) {
		c.kim.ok(http.MethodDelete, "/v1/me", nil)
	}},
	{name: "Leaves the room", bond: matchForGood, cells: "1 1 1 1 1 1 1 1 1 1 - - 1", end: func(c *cast) {
		c.choose(msg{"type": "room", "op": "leave", "room": c.room()})
		c.kimHasLeft = true
	}},
	{name: "Has him kicked from the room", bond: matchForGood, cells: "1 1 1 1 1 1 1 1 1 1 - - 1", end: func(c *cast) {
		owner := c.sam.connect("laptop")
		defer owner.hangUp()
		for _, member := range []*onlooker{c.max, c.fay} {
			owner.do("kick", msg{"room": c.room(), "user": member.name})
		}
	}},
	{name: "Ends the follow link", bond: matchForGood, cells: "1 1 1 1 1 1 1 1 1 1 1 1 -", end: func(c *cast) {
		c.kim.ok(http.MethodDelete, "/v1/me/links/"+c.link.ID, nil)
	}},
	{name: "Deletes her history", bond: matchForGood, cells: "3 3 3 3 3 3 - - 3 3 3 3 3", end: func(c *cast) {
		c.operator().ok(http.MethodDelete, c.account()+"/history", nil)
	}},
}

// byTheClock is an ending that needs no call.
func byTheClock(*cast) {}

func (r *endingRow) cell(g gain) string { return strings.Fields(r.cells)[slices.Index(gains, g)] }

func (r *endingRow) ends(g gain) bool { return r.cell(g) == "-" }

func TestConsent_EveryRowAndColumnHasItsCells(t *testing.T) {
	for _, row := range endingRows {
		require.Regexp(t, fmt.Sprintf(`^([-1-%d] ){%d}$`, len(reasonsToStay), len(gains)), row.cells+" ", row.name)
	}
	for _, g := range gains {
		// Without a cell that stays, a column whose observation is broken would pass.
		assert.True(t, slices.ContainsFunc(endingRows, func(r endingRow) bool { return !r.ends(g) }), "%s never stays", g)
		assert.True(t, slices.ContainsFunc(endingRows, func(r endingRow) bool { return r.ends(g) }), "%s never ends", g)
	}
	for _, channel := range channels {
		assert.Contains(t, gainOfChannel, channel, "a way of showing a position needs a column")
	}
}

// phrases name the columns in the manual.
var phrases = map[gain]string{
	pastArrivals: "her recent arrivals", queuedNotices: "their queued notifications", messages: "their conversation",
	strangerEntry: "her entry in lists of strangers", roomPosition: "her position in the room", guestPosition: "his guests' view of it",
	linkPosition: "the follow link",
}

// loss says what max loses, by the shorter of the two lists.
func (r *endingRow) loss(t *testing.T) string {
	ends, stays := slices.DeleteFunc(slices.Clone(gains), func(g gain) bool { return !r.ends(g) }), slices.DeleteFunc(slices.Clone(gains), r.ends)
	start, listed := "Everything except ", stays
	switch {
	case len(stays) == 0:
		return "Everything"
	case len(ends) < len(stays):
		start, listed = "Only ", ends
	}
	var words []string
	for _, g := range listed {
		require.Contains(t, phrases, g)
		words = append(words, phrases[g])
	}
	return start + english.OxfordWordSeries(words, "and")
}

// The manual joins rows that have the same cells, and names only the exceptions.
func TestConsent_TheTableIsThatOfTheManual(t *testing.T) {
	page, err := os.ReadFile("../../docs/privacy.md")
	require.NoError(t, err)
	_, table, _ := strings.Cut(string(page), "| Kim | Max loses |\n|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	stated, played := map[string]string{}, map[string]string{}
	for line := range strings.Lines(table) {
		actions, loss, _ := strings.Cut(strings.Trim(line, "| \n"), " | ")
		for action := range strings.SplitSeq(actions, "; ") {
			stated[strings.ToLower(action)] = loss
		}
	}
	for _, row := range endingRows {
		played[strings.ToLower(row.name)] = row.loss(t)
	}
	require.Equal(t, played, stated)
}
