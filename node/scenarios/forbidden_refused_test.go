package scenarios

import (
	"database/sql"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// heldText is part of the error for a restriction that the store has refused.
const heldText = "nobody is shown a new position"

// refuseChoices makes every change of an account fail with SQLITE_FULL, which is also SQLite's
// error for a table that has no key left.
func (tw *town) refuseChoices() (free func()) {
	run := func(statements string) {
		db, err := sql.Open("sqlite", "file:"+filepath.Join(tw.cfg.Node.Data, "kith.db")+"?_busy_timeout=60000&_synchronous=OFF")
		require.NoError(tw.t, err)
		defer db.Close()
		_, err = db.Exec("BEGIN IMMEDIATE;" + statements + "COMMIT")
		require.NoError(tw.t, err)
	}
	create, drop := fmt.Sprintf("CREATE TABLE no_space (id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO no_space VALUES (%d);", int64(math.MaxInt64)), ""
	for _, table := range []string{"choice", "change_log"} {
		create += fmt.Sprintf("CREATE TRIGGER no_space_%[1]s BEFORE INSERT ON %[1]s BEGIN INSERT INTO no_space VALUES (NULL); END;", table)
		drop += "DROP TRIGGER no_space_" + table + ";"
	}
	run(create)
	return func() { run(drop + "DROP TABLE no_space;") }
}

// annsRestrictions are all that ann can choose. The type "link" ends her follow link.
var annsRestrictions = []msg{
	{"type": "share", "mode": "none"},
	{"type": "share", "mode": "area"},
	{"type": "share", "mode": "none", "user": "bob"},
	{"type": "share", "mode": "area", "user": "fay"},
	{"type": "friend", "op": "block", "user": "bob"},
	{"type": "friend", "op": "remove", "user": "otto"},
	{"type": "room", "op": "position", "room": "kept", "on": false},
	{"type": "room", "op": "leave", "room": "trip"},
	{"type": "strangers", "on": false},
	{"type": "link"},
}

// subjectOf names what a choice decides.
func subjectOf(choice msg) string {
	return fmt.Sprint(choice["type"], choice["user"], choice["room"], choice["op"] == "position", choice["op"] == "remove")
}

// replaceRefused follows a choice that the store has answered.
func (d *annsDay) replaceRefused(choice msg) {
	delete(d.refused, subjectOf(choice))
	if choice["mode"] == "exact" && choice["user"] == nil || choice["type"] == "sos" && choice["on"] == true {
		clear(d.refused)
	}
}

// forgetRefused follows a restart, which ends the effect of refused restrictions.
func (d *annsDay) forgetRefused() {
	clear(d.refused)
	for _, f := range d.fixes {
		for _, w := range f.taken {
			clear(w.refused)
		}
	}
}

// storeHides reports whether the stored share is none, as it can be after a restore has lost a wider one.
func (d *annsDay) storeHides(friend string) bool {
	t, db := d.tw.t, d.tw.nodes()[0].Store
	ann, err := db.User(t.Context(), "ann")
	require.NoError(t, err)
	share := ann.All
	if friend != "" {
		f, _ := db.Friend(t.Context(), ann.ID, d.tw.id(friend)) // the friendship may have ended
		share = f.Mine
	}
	return share.At(presence.Millis(d.tw.now.now().UnixMilli())) == presence.None
}

// attempt makes a choice that is never stored. It returns the answer.
func (d *annsDay) attempt(choice msg, overHTTP bool, device *annsDevice) (answer string) {
	answer, _ = d.refuse(choice, overHTTP, device, d.tw.loseRetries)
	return answer
}

// refuse makes a choice while the store refuses writes, lets a device report, and calls last before the store works again.
func (d *annsDay) refuse(choice msg, overHTTP bool, device *annsDevice, last func()) (answer string, held bool) {
	ann, now := d.tw.as("ann", anyNode), d.tw.now.now()
	laptop := ann.connect("laptop")
	defer laptop.hangUp()
	d.tw.wait(0)
	defer d.tw.refuseChoices()()
	defer last()
	d.wasRefused = true
	switch {
	case choice["type"] == "link":
		_, answer = ann.do(http.MethodDelete, "/v1/me/links/"+d.link.ID, nil)
	case overHTTP:
		_, answer = ann.do(http.MethodPost, "/v1/me/choices", msg{"choice": choice})
	default:
		answer = fmt.Sprint(laptop.request(choice))
	}
	d.note("the store is full: %v: %s", choice, answer)
	friend, _ := choice["user"].(string)
	widens := choice["mode"] == "exact" || choice["mode"] == "area" && (d.shares[friend].at(now) == noPosition || d.storeHides(friend))
	switch {
	case !strings.Contains(answer, "unavailable"): // a block or a restore has ended the friendship or link
		d.replaceRefused(choice)
	case !widens:
		d.refused[subjectOf(choice)] = now.Add(10 * time.Minute)
		held = true
	}
	d.pass(2 * time.Second)
	d.take(device, false)
	d.upload(device)
	d.pass(2 * time.Second)
	return answer, held
}

// Each restriction is refused, while ann's phone reports over HTTP.
func TestARefusedRestrictionHoldsForTenMinutes(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		d := newAnnsDay(tw, 0)
		phone := d.devices[0]
		report := func() {
			d.take(phone, false)
			d.upload(phone)
			d.pass(2 * time.Second)
		}
		requireShown := func(why any, steps ...func()) {
			clear(d.shown)
			for _, step := range steps {
				step()
			}
			require.Positive(t, d.shown["friends"]*d.shown["far"]*d.shown["rooms"]*d.shown["follow links"], "%v: %v", why, d.shown)
		}
		watchersMove := func() { d.reconnectWatchers(); d.pass(2 * time.Second) }
		requireShown("at first", report)
		for i, choice := range annsRestrictions {
			answer := d.attempt(choice, i%2 == 0, phone)
			d.poll()
			d.pass(9*time.Minute + 50*time.Second)
			report()
			d.take(phone, false)
			d.pass(10 * time.Second)
			d.upload(phone)
			watchersMove()
			require.Contains(t, answer, heldText)
			requireShown(choice, report)
		}

		hide, block := annsRestrictions[0], annsRestrictions[4]
		d.attempt(hide, false, phone)
		d.pass(9 * time.Minute)
		d.attempt(hide, true, phone)
		d.pass(9 * time.Minute) // the session has ended, and the next one reads the store
		report()
		watchersMove()
		d.poll()
		d.position("plain", true) // another subject
		report()
		d.share("", thePoint, 0, 0)
		requireShown("a later share", report)

		d.attempt(msg{"type": "friend", "op": "block", "user": "sam"}, false, phone)
		d.block("ann", "sam", true)
		requireShown("the stored block", report)

		d.share("otto", noPosition, 0, 0)
		for _, mode := range []string{"area", "exact"} {
			requireShown("a failed widening", func() {
				answer := d.attempt(msg{"type": "share", "mode": mode, "user": "otto"}, false, phone)
				require.Contains(t, answer, "unavailable")
				require.NotContains(t, answer, heldText)
			})
		}

		requireLatest := func(frames string) {
			bob := d.sockets["bob"]
			tw.wait(2 * time.Second)
			bob.mu.Lock()
			unread := slices.Clone(bob.unread)
			bob.mu.Unlock()
			lat := fmt.Sprintf("%.7f", d.fixes[len(d.fixes)-1].point.lat)[:7]
			require.True(t, slices.ContainsFunc(unread, func(text string) bool { return typeOf(text) == frames && strings.Contains(text, lat) }), unread)
		}
		d.attempt(block, false, phone)
		d.still(phone)
		d.pass(10 * time.Minute)
		watchersMove()
		d.still(phone)
		requireLatest("friends")

		d.attempt(block, false, phone)
		d.toggleSOS()
		requireLatest("sos")
		requireShown("an SOS", report)
	})
}

// In a cluster, ann has no home when she chooses, and gets one on another node.
func TestARefusedRestrictionReachesEveryHome(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		at := func(slot int) *caller { return tw.as("ann", slot%len(tw.slots)) }
		bob, link := tw.user("bob").at(0), at(0).createLink(nil)
		hide := msg{"choice": msg{"type": "share", "mode": "none", "key": "app#1"}}

		free := tw.refuseChoices()
		for call, body := range map[string]any{"DELETE /v1/me/links/" + link.ID: nil, "POST /v1/me/choices": hide} {
			method, path, _ := strings.Cut(call, " ")
			resp, answer := at(0).do(method, path, body)
			require.Equal(t, http.StatusServiceUnavailable, resp.StatusCode, answer)
		}
		tw.loseRetries()
		free()
		at(1).at(100)
		tw.quiesce()

		at(2).choose(msg{"type": "share", "mode": "exact", "until": tw.now.now().Add(time.Hour).UnixMilli(), "age_ms": 3_600_000}) // an older choice
		at(1).at(150)
		tw.quiesce()

		require.Equal(t, "ok", at(2).connect("laptop").request(msg{"type": "share", "mode": "exact"})["type"])
		tw.later(10 * time.Second)
		at(1).at(200)
		bob.sees("ann", 200)
		require.False(t, bob.saw("ann", 100) || bob.saw("ann", 150), "a position of the ten minutes is shown")
	})
}

// The isolated node does not learn of the restriction, and forwards ann's position after the partition.
func TestARefusedRestrictionCoversAForwardedPosition(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		bob, phone := tw.as("bob", 0).connect("phone"), tw.phoneAt(2)
		bob.send(msg{"type": "fixes", "fixes": []msg{tw.ago(0, 0)}})
		tw.cluster.Isolate(2)
		tw.wait(30 * time.Second)
		tw.as("ann", 0).ok(http.MethodPost, "/v1/fixes", msg{"device": "phone", "fixes": []msg{tw.ago(0, 100)}})
		bob.sees("ann", 100)
		tw.refuseHide()
		tw.wait(10 * time.Second)
		phone.send(msg{"type": "fixes", "fixes": []msg{tw.ago(0, 300)}})
		phone.await("ack", nil)
		tw.heal()
		tw.wait(2 * time.Minute)
		require.False(t, bob.saw("ann", 300), "a position of the ten minutes is shown")

		// The same viewer gets a position from the same node once the ten minutes are over.
		tw.wait(8 * time.Minute)
		bob.at(0)
		tw.phoneAt(2).send(msg{"type": "fixes", "fixes": []msg{tw.ago(0, 400)}})
		bob.sees("ann", 400)
		require.False(t, bob.saw("ann", 300), "a position of the ten minutes is shown after them")
	})
}

// refuseHide lets the store refuse ann's hide on the first node. The hide is never stored.
func (tw *town) refuseHide() {
	defer tw.refuseChoices()()
	defer tw.loseRetries()
	tw.as("ann", 0).expect(http.StatusServiceUnavailable, "POST /v1/me/choices", msg{"choice": msg{"type": "share", "mode": "none"}})
}

// phoneAt connects ann's phone, and makes that node her home.
func (tw *town) phoneAt(slot int) *rawClient {
	phone := tw.as("ann", slot).connect("phone")
	tw.quiesce()
	require.Equal(tw.t, slot, tw.homeOf("ann"))
	return phone
}

// reportAt sends one fix of ann's phone to a node, and disconnects.
func (tw *town) reportAt(slot int, metres float64) {
	phone := tw.phoneAt(slot)
	phone.send(msg{"type": "fixes", "fixes": []msg{tw.ago(0, metres)}})
	phone.await("ack", nil)
	phone.hangUp()
	tw.wait(10 * time.Second)
}
