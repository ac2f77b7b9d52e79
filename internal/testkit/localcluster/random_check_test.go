//go:build faults

package localcluster

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const sosWithin = 20 * time.Second

// journal records when each choice was stored, and the time of each last known position.
const journal = `CREATE TABLE journal (what text, id bigint, is_on boolean, ts bigint, at timestamptz DEFAULT clock_timestamp());
CREATE TABLE names (id bigint, public text);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	IF TG_TABLE_NAME = 'user' AND TG_OP = 'INSERT' THEN
		INSERT INTO names VALUES (NEW.id, NEW.public);
	ELSIF TG_TABLE_NAME = 'user' THEN
		INSERT INTO journal VALUES ('user', NEW.id, NEW.mode <> 0);
	ELSIF TG_TABLE_NAME = 'last_known' THEN
		INSERT INTO journal SELECT 'last_known', NEW."user", true, (nullif(NEW.fix, '')::json->>'TS')::bigint;
	ELSE
		INSERT INTO journal VALUES (TG_TABLE_NAME, coalesce(NEW."user", OLD."user"), (TG_OP = 'INSERT') <> (TG_TABLE_NAME = 'friendship'));
	END IF;
	RETURN NULL;
END $$;
CREATE TRIGGER note AFTER INSERT OR UPDATE OF mode ON "user" FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER note AFTER INSERT OR DELETE ON blocked FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER note AFTER INSERT OR DELETE ON friendship FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER note AFTER INSERT OR DELETE ON sos FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER note AFTER INSERT ON last_known FOR EACH ROW EXECUTE FUNCTION note()`

type write struct {
	What, User string
	On         bool
	TS         int64 // of a last known position
	At         time.Time
}

func checkPromises(t *testing.T, c *Cluster, pairs []*pair, places *placeEvents) {
	var writes []write
	require.NoError(t, json.Unmarshal([]byte(c.sql(t, `SELECT json_agg(json_build_object('What', what, 'User', public, 'On', is_on, 'TS', ts, 'At', at) ORDER BY at)
		FROM journal JOIN names USING (id)`)), &writes))
	var commands, failed, positions, events int
	var slowest time.Duration
	for _, p := range pairs {
		of := func(table string) []write {
			return slices.DeleteFunc(slices.Clone(writes), func(w write) bool { return w.User != p.subject || w.What != table })
		}
		if p.name == "place" {
			events += places.check(t, p)
		} else {
			p.checkOrder(t, of(p.table))
		}
		if p.name == "sos" {
			slowest = max(slowest, p.checkSOS(t))
		}
		p.mu.Lock()
		for _, s := range p.shown {
			assert.False(t, p.withheld(s), "at %s, %s was shown a position of %s", s.at.Format(time.StampMilli), p.viewer, p.subject)
		}
		positions += len(p.shown)
		p.mu.Unlock()
		for _, w := range of("last_known") {
			assert.False(t, p.name == "hide" && p.withheld(sighting{w.TS, w.At}), "at %s, a last known position of %s was stored", w.At.Format(time.StampMilli), p.subject)
		}
		for _, c := range p.commands {
			if commands++; c.confirmed.IsZero() {
				failed++
			}
		}
	}
	assert.Positive(t, min(commands-failed, failed, positions, events))
	t.Logf("RESULT %d commands, %d of them unconfirmed; %d positions shown; %d place events; slowest SOS %v", commands, failed, positions, events, slowest.Round(100*time.Millisecond))
}

// checkOrder requires that each write has a command that no later one had replaced by then,
// and that the last command holds.
func (p *pair) checkOrder(t *testing.T, writes []write) {
	on := false
	for _, w := range writes {
		asked := w.At.Before(p.commands[0].sent) // by the set-up
		for _, c := range p.commands {
			replaces := !c.confirmed.IsZero() && c.confirmed.Before(w.At)
			asked = asked && !replaces || c.on == w.On && c.sent.Before(w.At)
		}
		assert.True(t, asked, "%s: an old command set the choice to %t at %s", p.subject, w.On, w.At.Format(time.StampMilli))
		on = w.On
	}
	assert.Equal(t, p.commands[len(p.commands)-1].on, on, "the last choice of %s", p.subject)
}

// withheld reports whether a position was sent after a confirmed choice that hides it, and
// shown before the subject asked to undo that choice.
func (p *pair) withheld(s sighting) (hidden bool) {
	for _, c := range p.commands {
		switch {
		case !c.on && c.sent.Before(s.at):
			hidden = false
		case c.on && !c.confirmed.IsZero() && c.confirmed.Add(p.delay).Before(time.UnixMilli(s.ts)):
			hidden = p.hides
		}
	}
	return hidden
}

// checkSOS returns the longest time that the viewer waited for an SOS.
func (p *pair) checkSOS(t *testing.T) (slowest time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, c := range p.commands {
		if !c.on || c.confirmed.IsZero() {
			continue
		}
		until := time.Now()
		if i+1 < len(p.commands) {
			until = p.commands[i+1].sent
		}
		if i > 0 && p.commands[i-1].confirmed.IsZero() && p.showsSOS(c.sent, until) { // the attempt to end it had no effect
			continue
		}
		if k := slices.IndexFunc(p.sos, c.sent.Before); k >= 0 && p.sos[k].Before(until) {
			until = p.sos[k]
		}
		assert.LessOrEqual(t, until.Sub(c.confirmed), sosWithin, "the SOS of %s at %s; the viewer was disconnected:\n%s",
			p.subject, c.confirmed.Format(time.StampMilli), strings.Join(p.closes, "\n"))
		slowest = max(slowest, until.Sub(c.confirmed))
	}
	return slowest
}

// showsSOS reports whether the viewer knew of an SOS at from, and was not told of its end before until.
func (p *pair) showsSOS(from, until time.Time) bool {
	var told time.Time
	for _, at := range p.sos {
		if at.Before(from) {
			told = at
		}
	}
	return !told.IsZero() && !slices.ContainsFunc(p.ended, func(at time.Time) bool { return at.After(told) && at.Before(until) })
}

// placeEvents is a webhook for arrivals and departures.
type placeEvents struct {
	url     string
	mu      sync.Mutex
	arrived map[string]map[uint64]bool // by user and event number
}

func listenForPlaces(t *testing.T, host string) *placeEvents {
	l, err := net.Listen("tcp", host+":0")
	require.NoError(t, err)
	e := &placeEvents{url: "http://" + l.Addr().String(), arrived: map[string]map[uint64]bool{}}
	server := &http.Server{Handler: e}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	return e
}

func (e *placeEvents) settings() string {
	return fmt.Sprintf("webhooks: [{url: %q, secret: whsec_a2l0aC10cmllcy13ZWJob29rcy1oZXJl, private: true, events: [place.arrived, place.left]}]\n", e.url)
}

func (e *placeEvents) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var event webhookEvent
	if json.NewDecoder(r.Body).Decode(&event) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.arrived[event.Data.User] == nil {
		e.arrived[event.Data.User] = map[uint64]bool{}
	}
	e.arrived[event.Data.User][event.Data.N] = strings.HasSuffix(event.Type, "arrived")
}

// check requires events that alternate, none without a move, and a last one that is true. A
// stay may be missed if the subject had no connection for all of it.
func (e *placeEvents) check(t *testing.T, p *pair) (events int) {
	var arrived []bool
	eventually(t, time.Minute, func() error {
		e.mu.Lock()
		defer e.mu.Unlock()
		arrived = nil
		for _, n := range slices.Sorted(maps.Keys(e.arrived[p.subject])) {
			arrived = append(arrived, e.arrived[p.subject][n])
		}
		if len(arrived) == 0 || arrived[len(arrived)-1] != p.atWork.Load() {
			return fmt.Errorf("the events of %s are %v after %d moves", p.subject, arrived, len(p.commands))
		}
		return nil
	})
	assert.LessOrEqual(t, len(arrived), len(p.commands), "events of %s", p.subject)
	for i, is := range arrived {
		assert.Equal(t, i%2 == 0, is, "the events of %s are %v", p.subject, arrived)
	}
	return len(arrived)
}
