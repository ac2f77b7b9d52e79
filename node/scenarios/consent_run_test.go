package scenarios

import (
	"net/http"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// situation is a way of playing the table.
type situation struct {
	nodes         int
	kimOffline    bool // at the time of the ending
	othersOffline bool // likewise
	newConsent    bool // follows the ending
	restore       restoreOrder
}

type restoreOrder int

const (
	noRestore           restoreOrder = iota
	restoreBeforeEnding              // of a backup that has the friendship
	restoreAfterEnding               // of a backup that has the friendship
	restoreOfGreeting                // after the ending, of a backup in which the greeting still waits
)

func TestConsent_EndsAsTheTableSays(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]situation{
		"one node":                              {nodes: 1},
		"three nodes":                           {nodes: 3},
		"while she is offline":                  {nodes: 1, kimOffline: true},
		"while she is offline, three nodes":     {nodes: 3, kimOffline: true},
		"while he is offline":                   {nodes: 1, othersOffline: true},
		"followed by a new consent":             {nodes: 1, newConsent: true},
		"after a restore":                       {nodes: 1, restore: restoreBeforeEnding},
		"followed by a restore":                 {nodes: 1, restore: restoreAfterEnding},
		"followed by a restore of her greeting": {nodes: 1, restore: restoreOfGreeting},
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, s.nodes, func(_ *testing.T, tw *town) {
				r := newConsentRun(tw, s)
				r.meet()
				r.share()
				r.end()
				r.goOn()
				r.judge()
			})
		})
	}
}

const (
	consentTick = 30 * time.Second
	endsWithin  = 5 * time.Second
)

// consentRun plays all rows side by side in one town, each with a cast of its own.
type consentRun struct {
	*town
	situation
	casts  []*cast
	endsAt time.Time
	backup string

	topics     topicLog
	topicsURL  string
	topicsDown atomic.Bool
}

// unless returns a handler that records nothing, and answers 503, while down is set.
func (l *topicLog) unless(down *atomic.Bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if down.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		l.ServeHTTP(w, r)
	})
}

func newConsentRun(tw *town, s situation) *consentRun {
	r := &consentRun{town: tw, situation: s, backup: filepath.Join(tw.t.TempDir(), "backup.db")}
	r.topicsURL = tw.serve(r.topics.unless(&r.topicsDown))
	tw.start(keepingLastKnown, instantPlaces, func(c *config.Config) {
		c.Presence.KeepArrivals, c.Presence.StaleAfter, c.Push.NtfyServer = time.Hour, time.Hour, r.topicsURL
		c.Strangers.Tick, c.Strangers.MinPeople = consentTick, 1
	})
	// Exactly one tick lies between the ending and the end of a hide's grace period.
	rules := tw.node.Strangers
	tick := rules.TickTime(rules.TickAt(presence.Millis(time.Now().UnixMilli())) + 7)
	r.endsAt = time.UnixMilli(int64(tick)).Add(consentTick / 3)
	for i := range endingRows {
		r.casts = append(r.casts, &cast{consentRun: r, row: &endingRows[i], number: i})
	}
	return r
}

func (r *consentRun) each(do func(*cast)) {
	for _, c := range r.casts {
		do(c)
	}
}

// moveKims takes each kim to a point, and gives the others time to hear of it.
func (r *consentRun) moveKims(north float64) {
	r.each(func(c *cast) { c.moveKim(north) })
	r.wait(11 * time.Second) // the position of an SOS changes every 10 s
}

func (r *consentRun) waitUntil(at time.Time) {
	require.False(r.t, time.Now().After(at), "the preparations take too long")
	r.wait(time.Until(at))
}

func (r *consentRun) meet() {
	r.each((*cast).arrive)
	r.wait(consentTick + consentTick/4)
	r.each((*cast).greet)
	if r.restore == restoreOfGreeting {
		r.takeBackup()
	}
	r.each((*cast).befriendKim)
	if r.restore == restoreBeforeEnding {
		r.takeBackup()
		r.restoreBackup()
	}
}

// share gives the others all that they can get, with notifications waiting in the queue.
func (r *consentRun) share() {
	r.waitUntil(r.endsAt.Add(-80 * time.Second))
	r.topicsDown.Store(true)
	r.moveKims(kimsStart + 10)
	r.each(func(c *cast) {
		c.forget()
		c.max.ok(http.MethodPut, "/v1/me/push", msg{"ntfy": r.topicsURL + "/" + c.max.name})
		c.kim.ok(http.MethodPost, "/v1/me/sos", msg{"on": true})
		if !c.row.bond.isFriendship() {
			c.kim.writeToAll("One moment")
		}
	})
	r.moveKims(kimsClinic)
	r.each(func(c *cast) {
		c.watch()
		if c.row.bond.isFriendship() {
			c.poll()
		}
		c.pollStrangers()
		had := []gain{strangerEntry, roomPosition, guestPosition, linkPosition}
		if c.row.bond.isFriendship() {
			had = append(had, livePosition, farPosition, presentPlace, runningSOS, newAlerts, pastArrivals)
		}
		for _, g := range had {
			assert.NotEmpty(r.t, c.got[g], "%s: %s is missing before the ending", c.row.name, g)
		}
		if r.kimOffline {
			c.disconnectKim()
		}
		if r.othersOffline {
			c.eachOnlooker((*onlooker).close)
		}
	})
	if r.restore == restoreAfterEnding {
		r.takeBackup()
	}
}

// end makes the endings, and looks at each when its time is over.
func (r *consentRun) end() {
	r.waitUntil(r.endsAt)
	r.each(func(c *cast) {
		c.row.end(c)
		c.kimIsLockedOut = c.row.locksOut
	})
	look := func(hides bool) {
		due := slices.DeleteFunc(slices.Clone(r.casts), func(c *cast) bool { return c.row.hides != hides })
		for _, c := range due {
			c.forget()
			c.watch()
		}
		for _, c := range due {
			c.poll()
			c.pollOwnTracks()
		}
	}
	r.waitUntil(r.endsAt.Add(endsWithin))
	look(false)
	r.topicsDown.Store(false)
	r.waitUntil(r.endsAt.Add(r.cfg.Presence.OfflineGrace + endsWithin))
	look(true)
	r.each((*cast).pollStrangers)
}

// goOn lets kim go home and close the app, while the others try all that they can.
func (r *consentRun) goOn() {
	switch {
	case r.restore == restoreAfterEnding, r.restore == restoreOfGreeting:
		r.restoreBackup()
	case r.newConsent:
		r.each((*cast).consentToOthers)
	case r.othersOffline:
		r.each((*cast).reopen)
	}
	r.each(func(c *cast) {
		c.pester()
		if !c.kimIsLockedOut {
			c.kim.ok(http.MethodPost, "/v1/me/sos", msg{"on": true})
		}
	})
	r.moveKims(kimsClinic + 10)
	r.moveKims(kimsHome)
	r.wait(consentTick)
	r.lookEverywhere()
	r.each((*cast).disconnectKim)
	r.wait(r.cfg.Presence.OfflineGrace + endsWithin)
	r.lookEverywhere()
	r.each((*cast).readNotifications)
}

// lookEverywhere uses the open sockets, new ones, and HTTP.
func (r *consentRun) lookEverywhere() {
	r.each(func(c *cast) {
		c.watch()
		c.pollStrangers()
		c.poll()
		c.pollOwnTracks()
		c.reopen()
	})
	r.wait(3 * time.Second)
	r.each((*cast).watch)
}

func (r *consentRun) judge() {
	for _, c := range r.casts {
		for _, g := range gains {
			evidence, got := c.got[g]
			if c.row.ends(g) {
				assert.False(r.t, got, "%s: %s must end, but he has %s", c.row.name, g, evidence)
			} else if !r.restoreLoses(g) {
				assert.True(r.t, got, "%s: %s must stay", c.row.name, g)
			}
		}
	}
}

// restoreLoses reports whether the restore itself may take away something that the ending leaves.
func (r *consentRun) restoreLoses(g gain) bool {
	switch r.restore {
	case restoreAfterEnding:
		return slices.Contains([]gain{lastPosition, presentPlace, pastArrivals, queuedNotices}, g)
	case restoreOfGreeting:
		return true
	}
	return false
}

func (c *cast) eachOnlooker(do func(*onlooker)) {
	for _, o := range c.onlookers() {
		do(o)
	}
}

func (c *cast) reopen() { c.eachOnlooker(func(o *onlooker) { o.open(c) }) }

func (r *consentRun) databaseFile() string { return filepath.Join(r.cfg.Node.Data, "kith.db") }

func (r *consentRun) takeBackup() {
	require.NoError(r.t, sqlite.Backup(r.t.Context(), r.databaseFile(), r.backup))
}

// restoreBackup stops the node for the restore. What the others get is counted anew afterwards.
func (r *consentRun) restoreBackup() {
	r.each(func(c *cast) {
		c.disconnectKim()
		c.eachOnlooker((*onlooker).close)
		c.got = map[gain]string{}
	})
	r.topics.mu.Lock()
	r.topics.lines = nil
	r.topics.mu.Unlock()
	r.close()
	report, err := sqlite.Restore(r.t.Context(), r.backup, r.databaseFile(), sqlite.RestoreOptions{Aside: r.backup + ".replaced", Now: time.Now()})
	require.NoError(r.t, err)
	require.NoError(r.t, report.Gap)
	r.open()
	r.each((*cast).reopen)
}
