package scenarios

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// plaza is a ground whose users open the app for a moment, with tokens for the pools fair and club.
type plaza struct {
	*ground
	centre geo.Point
}

func newPlaza(tw *town, changes ...func(*config.Config)) *plaza {
	tw.now.from, tw.cfg.Presence.StaleAfter = dawn, 24*time.Hour
	p := &plaza{ground: &ground{town: tw.start(changes...)}, centre: presence.AreaGrid.Snap(point(tw.t, 37.5, 127))}
	p.tick()
	return p
}

func (p *plaza) ticketed(user string) *caller { return p.inPools(user, "fair", "club") }

// choose opts in under the user's name.
func (p *plaza) choose(user string, fields msg) {
	p.t.Helper()
	body := msg{"for_s": 86400, "name": user}
	maps.Copy(body, fields)
	p.optingIn(user, body, "fair", "club").expect(http.StatusOK, "PUT /v1/me/strangers", body)
}

// opens connects, and reports one fix.
func (p *plaza) opens(user string, at geo.Point, accuracy float64) *rawClient {
	s := p.user(user)
	p.reports(s, at, accuracy)
	return s
}

func (p *plaza) reports(s *rawClient, at geo.Point, accuracy float64) {
	lat, lng := at.Degrees()
	s.send(msg{"type": "fix", "seq": p.seq.Add(1), "lat": lat, "lng": lng, "acc": accuracy})
	s.await("ack", nil)
	p.quiesce()
}

// visit has users opt in, report one fix and put their phones away.
func (p *plaza) visit(fields msg, users ...string) {
	p.t.Helper()
	for _, user := range users {
		p.choose(user, fields)
		p.opens(user, p.centre, 10).hangUp()
	}
	p.away()
}

// away waits until no user has an actor, and all cells are stored.
func (p *plaza) away() {
	p.t.Helper()
	eventually(p.t, func() bool { return !slices.ContainsFunc(p.nodes(), func(n *Node) bool { return n.Hub.Len() > 0 }) })
	p.later(p.cfg.Presence.OfflineGrace + time.Second)
	p.stored()
}

func (p *plaza) stored() {
	for _, n := range p.nodes() {
		require.NoError(p.t, n.Listings.Queue.Flush(p.t.Context()))
	}
}

type strangerPage struct {
	Near []struct {
		ID, Name, Bucket, Seen string
		Card                   json.RawMessage
	}
	Status, More, Name, Pool string
	Until                    int64
	Linger                   bool
}

func (p *plaza) page(user, cursor string) strangerPage {
	p.t.Helper()
	p.quiesce()
	return decodeAs[strangerPage](p.t, p.ask(user, http.MethodGet, "/v1/strangers?cursor="+cursor, nil))
}

// lists waits until a user's list has these names.
func (p *plaza) lists(user, names string) {
	p.t.Helper()
	listed := func() string { p.quiesce(); return strings.Join(slices.Sorted(maps.Keys(p.names(user))), " ") }
	if p.clustered() {
		eventually(p.t, func() bool { return listed() == names }, "%s should see %q", user, names)
	}
	require.Equal(p.t, names, listed(), "the list of %s", user)
}

// hasCell reports whether the database has a cell of the user.
func (p *plaza) hasCell(user presence.PublicID) bool {
	latest := fmt.Sprintf("(SELECT cell FROM listing WHERE user = %d ORDER BY since DESC LIMIT 1)", uint64(p.id(string(user))))
	return p.rows(latest+" WHERE cell <> 0") > 0
}

var stayListed = msg{"linger": true}

func TestS1_APoolHasMutualFirstPagesAndReachesEverybody(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw, func(c *config.Config) { c.Strangers.Most = 5 })
		var members []string
		for i := range 14 {
			members = append(members, fmt.Sprintf("m%02d", i))
			p.choose(members[i], msg{"pool": "fair"})
			p.opens(members[i], p.centre, 10)
		}
		p.here(p.centre, "a", "b", "c")
		p.tick()
		p.lists("a", "b c")
		for _, user := range members {
			first, all := p.page(user, ""), []string{user}
			require.Len(t, first.Near, 4)
			for _, s := range first.Near {
				require.Contains(t, p.names(s.Name), user)
			}
			for page := first; ; page = p.page(user, page.More) {
				for _, s := range page.Near {
					all = append(all, s.Name)
				}
				if page.More == "" {
					break
				}
			}
			require.ElementsMatch(t, members, all)
		}
		p.as("m00", anyNode).expect(http.StatusBadRequest, "GET /v1/strangers?cursor=x", nil)
	})
}

func TestS2_PeopleLingerWithoutActors(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		p.visit(stayListed, "a", "b", "c", "moves")
		p.visit(nil, "passes")
		s := p.opens("moves", p.centre, 10)
		p.later(time.Minute)
		p.reports(s, geo.Offset(p.centre, 5000, 0), 10)
		s.hangUp()
		p.away()
		p.choose("viewer", nil)
		s = p.opens("viewer", p.centre, 10)
		p.lists("viewer", "") // they came during this tick
		s.hangUp()
		p.away()
		for range 3 {
			p.tick()
		}
		require.Zero(t, p.node.Host.Users()+p.node.Host.Count(protocol.CellKind))

		p.opens("viewer", p.centre, 10)
		p.lists("viewer", "a b c")
		require.Equal(t, "1h", p.page("viewer", "").Near[0].Seen)
	})
}

func TestS3_ARestartShowsTheSameTickAgain(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		p.visit(stayListed, "a", "renames", "changes", "unhides")
		p.share("unhides", msg{"mode": "none"})
		for _, user := range []string{"viewer", "online"} {
			p.choose(user, nil)
			p.opens(user, p.centre, 10)
		}
		p.tick()
		p.lists("viewer", "a changes online renames")
		before := p.page("viewer", "").Near

		p.choose("renames", msg{"name": "renamed", "card": msg{"text": "new"}})
		p.choose("changes", msg{"pool": "fair"})
		p.share("unhides", msg{"mode": "exact"})
		p.choose("arrives", stayListed)
		p.opens("arrives", p.centre, 10)
		p.restart()
		p.opens("viewer", p.centre, 10)
		require.Equal(t, before, p.page("viewer", "").Near)
		p.tick()
		p.lists("viewer", "a arrives renamed unhides")
	})
}

func TestS3_ListsReturnAfterAnOutageAcrossATick(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		meet := func() {
			for _, user := range []string{"a", "b", "viewer"} {
				p.opens(user, p.centre, 10)
			}
		}
		for _, user := range []string{"a", "b", "viewer"} {
			p.choose(user, nil)
		}
		meet()
		p.tick()
		p.close()
		p.now.by.Add(int64(p.cfg.Strangers.Tick))
		p.open()
		meet()
		p.lists("viewer", "a b")
	})
}

func TestS7_TheOptInIsKnownWhileOffline(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		require.Equal(t, "off", p.page("ann", "").Status)
		p.choose("ann", msg{"linger": true, "pool": "fair"})
		page := p.page("ann", "")
		require.Equal(t, []any{"no_fix", "ann", "fair", true}, []any{page.Status, page.Name, page.Pool, page.Linger})
		require.Equal(t, p.now.now().Add(24*time.Hour).UnixMilli(), page.Until)
		s := p.user("ann")
		p.later(2 * time.Second)
		s.until(`"status":"no_fix"`)
		p.reports(s, p.centre, 10)
		require.Equal(t, "ok", p.page("ann", "").Status)
		s.hangUp()
		p.away()
		require.Equal(t, "lingering", p.page("ann", "").Status)
		p.share("ann", msg{"mode": "none"})
		p.away()
		require.Equal(t, "hidden", p.page("ann", "").Status)
	})
}

func TestS8_TheStatusGivesTheReason(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw, func(c *config.Config) { c.Strangers.CellsPerDay = 1 })
		p.visit(stayListed, "a", "b", "c", "blurs", "travels")
		p.choose("rough", stayListed)
		p.opens("rough", p.centre, 2000)
		require.Equal(t, "rough", p.page("rough", "").Status)
		blurs, travels := p.opens("blurs", p.centre, 10), p.opens("travels", p.centre, 10)
		p.opens("a", p.centre, 10)
		p.tick()
		p.lists("travels", "a b blurs c")

		far := geo.Offset(p.centre, 33_000, 0)
		p.later(10 * time.Minute)
		for range 2 {
			p.reports(blurs, far, 2000)
			p.reports(travels, far, 10)
			p.later(10 * time.Second)
		}
		require.Equal(t, "rough", p.page("blurs", "").Status)
		p.tick()
		p.lists("a", "b c")
		p.lists("travels", "")
		require.Equal(t, "limit", p.page("travels", "").Status)
	})
}

func TestStrangers_WideCellsTakeCoarseFixes(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		for _, far := range []bool{true, false} {
			p := newPlaza(tw.another(), func(c *config.Config) { c.Strangers.CellM, c.Presence.Far = 4000, far })
			centre := p.node.Strangers.Snap(p.centre)
			p.centre = geo.Offset(centre, 5600, 45)
			p.visit(stayListed, "x", "y", "z")
			for i, user := range []string{"a", "b", "coarse", "rough"} {
				p.choose(user, stayListed)
				p.opens(user, geo.Offset(centre, 1000, float64(i)*90), []float64{10, 10, 2000, 3001}[i]).hangUp()
			}
			p.away()
			p.tick()
			s := p.opens("coarse", geo.Offset(centre, 3000, 180), 2000) // beyond the edge, but within its accuracy
			require.EqualValues(t, 4000, s.hello["config"].(map[string]any)["cell_m"])
			want := map[string]string{"a": "<5", "b": "<5"}
			if bucket, near := p.node.Strangers.Apart(centre, p.node.Strangers.Snap(p.centre)); near {
				want["x"], want["y"], want["z"] = bucket.String(), bucket.String(), bucket.String()
			}
			require.Equal(t, want, p.names("coarse"))
			p.close()
		}
	})
}

func TestStrangers_ChoicesOfOfflinePeopleApplyAtTheTick(t *testing.T) {
	onOneAndThreeRealNodes(t, func(t *testing.T, tw *town) {
		if tw.clustered() {
			onPostgres(t)(&tw.cfg)
		}
		p := newPlaza(tw)
		p.visit(stayListed, "a", "b", "blocks", "erased", "hides", "leaves", "suspended", "timed")
		p.choose("viewer", nil)
		p.opens("viewer", p.centre, 10)
		p.stored()
		p.tick()
		const all = "a b blocks erased hides leaves suspended timed"
		p.lists("viewer", all)

		choose := func(user string, choice msg) { p.ask(user, http.MethodPost, "/v1/me/choices", msg{"choice": choice}) }
		choose("hides", msg{"type": "share", "mode": "none"})
		choose("timed", msg{"type": "share", "mode": "exact", "until": p.now.now().Add(time.Minute).UnixMilli()})
		choose("blocks", msg{"type": "friend", "op": "block", "user": "viewer"})
		p.as("leaves", anyNode).expect(http.StatusNoContent, "DELETE /v1/me/strangers", nil)
		require.False(t, p.hasCell("leaves"))
		p.ask("erased", http.MethodDelete, "/v1/me", nil)
		p.holder(nodetest.Key, anyNode).ok(http.MethodPut, "/v1/users/suspended/suspension", nil)
		p.lists("viewer", all)
		p.tick()
		p.lists("viewer", "a b")

		if n := p.nodes(); tw.clustered() {
			cell := uint64(n[0].Strangers.Cells.At(p.centre))
			p.kill(slices.IndexFunc(n, func(n *Node) bool { return n.Others.Cells.Owner(cell) == 0 }))
			p.converge()
		} else {
			p.restart()
		}
		p.opens("viewer", p.centre, 10)
		p.lists("viewer", "a b")
		p.tick()
		p.lists("viewer", "a b")
	})
}

func TestStrangers_TheCellIsDeletedWhenTheOptInExpires(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		p.visit(stayListed, "stays")
		p.visit(msg{"linger": true, "for_s": 600, "pool": "fair"}, "expires")
		require.True(t, p.hasCell("expires"))
		p.later(time.Hour)
		time.Sleep(2 * time.Minute)
		require.Equal(t, []bool{false, true}, []bool{p.hasCell("expires"), p.hasCell("stays")})
		p.ask("expires", http.MethodPut, "/v1/me/strangers", msg{})
		page := p.page("expires", "")
		require.Equal(t, []any{"", "", false}, []any{page.Name, page.Pool, page.Linger})
	})
}

func TestStrangers_OneCellAndOnePoolPerTick(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		p.visit(msg{"linger": true, "pool": "fair"}, "f1", "f2", "viewer")
		p.visit(msg{"linger": true, "pool": "club"}, "c1", "c2")
		c1, s := p.opens("c1", p.centre, 10), p.opens("viewer", p.centre, 10)
		p.tick()
		p.choose("viewer", msg{"pool": "club"})
		p.lists("viewer", "f1 f2")
		p.tick()
		p.lists("viewer", "c1 c2")
		p.lists("c1", "c2 viewer")

		p.ask("viewer", http.MethodDelete, "/v1/me/strangers", nil)
		p.choose("viewer", msg{"pool": "fair"})
		p.lists("viewer", "")
		p.tick()
		p.lists("viewer", "f1 f2")

		s.hangUp()
		c1.hangUp()
		p.centre = geo.Offset(p.centre, 20_000, 0)
		p.visit(msg{"linger": true, "pool": "fair"}, "g1", "g2", "g3")
		p.tick()
		p.opens("f1", geo.Offset(p.centre, 20_000, 180), 10)
		p.restart()
		s = p.opens("f1", p.centre, 10)
		p.later(10 * time.Second)
		p.reports(s, p.centre, 10)
		p.lists("f1", "")
		p.tick()
		p.lists("f1", "g1 g2 g3")
	})
}

func TestStrangers_OptInFieldsAreChecked(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		plain, s := p.as("ann", anyNode), p.user("ann")
		refused := func(fields msg, code, field string) {
			t.Helper()
			_, body := plain.do(http.MethodPut, "/v1/me/strangers", fields)
			fields["type"], fields["on"] = "strangers", true
			s.request(fields)
			for _, answer := range []string{body, s.last} {
				got := decodeAs[struct{ Code, Field string }](t, answer)
				require.Equal(t, [2]string{code, field}, [2]string{got.Code, got.Field}, answer)
			}
		}
		refused(msg{"card": msg{"text": strings.Repeat("x", 502)}}, "too_large", "card")
		refused(msg{"card": "text"}, "bad_field", "card")
		refused(msg{"name": strings.Repeat("x", 65)}, "bad_field", "name")
		refused(msg{"pool": "a\nb"}, "bad_field", "pool")
		refused(msg{"for_s": 86401}, "bad_field", "for_s")
		refused(msg{"pool": "fair"}, "forbidden", "pool")
		require.Equal(t, "ok", p.ticketed("ann").connect("other").request(msg{"type": "strangers", "on": true, "pool": "fair", "name": "Kim"})["type"])
		refused(msg{}, "forbidden", "pool") // a renewal
		plain.ok(http.MethodPut, "/v1/me/strangers", msg{"pool": ""})
		require.Empty(t, p.page("ann", "").Name)

		card := `{"text":"<b>` + strings.Repeat("&", 498) + `"}`
		p.as("ben", anyNode).ok(http.MethodPut, "/v1/me/strangers", `{"name":"<i>\"","card":`+card+`}`)
		p.at("ben", p.centre)
		p.at("ann", p.centre)
		p.here(p.centre, "cy")
		p.tick()
		near := p.page("cy", "").Near
		require.Len(t, near, 2)
		ben := near[slices.IndexFunc([]string{near[0].Name, near[1].Name}, func(name string) bool { return name != "" })]
		require.Equal(t, []string{`<i>"`, card}, []string{ben.Name, string(ben.Card)})
	})
}

func TestSoakOnly_Cluster_ListsAreEmptyWhileCellSizesDiffer(t *testing.T) {
	t.Parallel()
	p := newPlaza(planTown(t, 3, nil))
	p.visit(stayListed, "a", "b", "c")
	p.cfg.Strangers.CellM = 4000
	for slot, want := range []string{"", "", "b c"} {
		p.drain(slot)
		p.open(slot)
		p.visit(stayListed, "a", "b", "c")
		s := p.opens("a", p.centre, 10)
		p.later(10 * time.Second)
		p.reports(s, p.centre, 10)
		p.stored()
		p.tick()
		p.lists("a", want)
		require.Equal(t, want == "", p.answer("a")[1] == "settings")
		s.hangUp()
	}
}
