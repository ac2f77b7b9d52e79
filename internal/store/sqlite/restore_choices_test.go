package sqlite

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
)

// Each case makes a choice, takes a backup, and then withdraws the choice. The query must give the same after a restore.
func TestRestore_KeepsWithdrawnChoices(t *testing.T) {
	t.Parallel()
	const now = restoreTime - 1000
	optIn := func(name, card string, linger bool) func(*site) {
		return func(s *site) {
			s.ok(s.OptIn(s.ctx, s.id("ann"), store.OptIn{Now: now, Tick: now - 10, MeetingChange: model.MeetingChange{Until: now + 1e6, Name: &name, Card: &card, Linger: &linger}}))
		}
	}
	card := func(name, color string) func(*site) {
		return func(s *site) { s.ok(s.SetCard(s.ctx, s.id("ann"), model.CardChange{Name: &name, Color: &color})) }
	}
	alerts := func(c model.AlertChoice) func(*site) {
		return func(s *site) { s.ok(s.ChooseForAll(s.ctx, s.id("ann"), c)) }
	}
	run := func(statement string) func(*site) {
		return func(s *site) { s.ok(s.exec(statement)) }
	}
	room := func(s *site) {
		s.ok(s.exec(`INSERT INTO room (public, name, owner, open, capacity, created, until, rev, keep) VALUES ('r', 'Clinic', 1, 1, 100, 1, 2e12, 1, 1);
			INSERT INTO stay (room, user, role, here, visit, since) VALUES (1, 1, 1, 0, 1, 1), (1, 2, 1, 0, 1, 1);
			INSERT INTO spot VALUES (1, 'meet', 5, 6, 'My home');
			INSERT INTO room_message (room, n, user, public, name, ts) VALUES (1, 1, 1, 'ann', '', 1), (1, 2, 2, 'bob', '', 1)`))
	}
	place := func(name string, lat int32) func(*site) {
		return func(s *site) {
			s.ok(s.PutGeofence(s.ctx, s.id("ann"), model.Geofence{ID: "p", Name: name, At: geo.Point{Lat: lat, Lng: 1}, Radius: 100}, new(model.Fence), now))
		}
	}
	do := func(op store.Op) func(*site) { return func(s *site) { s.do(op, "ann", "bob") } }
	const (
		meeting = "SELECT concat_ws(' ', name, card, linger, instr(was_name || was_card, 'Ann')) FROM meeting"
		choices = "SELECT concat_ws(' ', near, places, silent, battery) FROM alert_choice UNION ALL SELECT concat_ws(' ', near, places, silent, battery) FROM alert_default"
	)
	all := model.AlertChoice{Near: true, Places: true, Silent: true, Battery: true}
	for name, c := range map[string]struct {
		before, after func(*site)
		query         string
	}{
		"card and linger removed":  {optIn("Kim", `{"a":1}`, true), optIn("Kim", "", false), meeting},
		"alias and card replaced":  {optIn("Ann", `{"is":"Ann"}`, true), optIn("Kim", `{}`, true), "SELECT concat_ws(' ', name, card, linger) FROM meeting"},
		"name replaced":            {card("Ann Lee", "#ff0000"), card("A", ""), "SELECT name || color FROM user"},
		"alerts reduced":           {alerts(all), alerts(model.AlertChoice{Places: true}), choices},
		"alerts off":               {alerts(all), alerts(model.AlertChoice{}), choices},
		"place renamed and moved":  {place("Clinic", 1), place("Errand", 90_000), "SELECT concat_ws(' ', name, lat, lng, radius) FROM geofence"},
		"room renamed and reduced": {room, run("UPDATE room SET name = '', capacity = 2"), "SELECT name || capacity FROM room"},
		"pin moved":                {room, run("UPDATE spot SET lat = 7, name = 'Station'"), "SELECT lat || name FROM spot"},
		"messages of a kick":       {room, run("DELETE FROM stay WHERE user = 2; DELETE FROM room_message WHERE user = 2"), "SELECT public FROM room_message"},
		"stranger blocked by name": {do(store.Shun), do(store.Block), "SELECT stranger FROM blocked"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, "ann", "bob")
			s.do(store.Befriend, "ann", "bob")
			c.before(s)
			backup, earlier := s.backup(), s.list(c.query)
			c.after(s)
			want := s.list(c.query)
			require.NotEqual(t, earlier, want)
			for range 2 { // the second time, the replaced database is a restored one
				require.NotEmpty(t, s.restore(backup).Applied)
				require.Equal(t, want, s.list(c.query))
			}
		})
	}
}

func (s *site) exec(statement string) error {
	return (&reapplier{ctx: s.ctx, db: s.DB}).exec(statement)(nil)
}
