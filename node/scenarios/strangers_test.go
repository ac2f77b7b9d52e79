package scenarios

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// tickStrangers sets the clock to after the next tick, when all have been told.
func (tw *town) tickStrangers() {
	rules := tw.node.Strangers
	now := presence.Millis(tw.now.now().UnixMilli())
	next := rules.TickTime(rules.TickAt(now) + 1)
	tw.later(time.Duration(next-now-model.AreaSpread(rules.Tick)/8) * time.Millisecond)
	tw.later(time.Duration(model.AreaSpread(rules.Tick)/8+rules.Tick/8) * time.Millisecond)
	tw.later(0)
}

// meet lets strangers see p.
func (p *person) meet(name string) {
	p.t.Helper()
	require.NoError(p.t, p.MeetStrangers(p.t.Context(), time.Hour, name))
	p.sees("strangers") // the answer comes before that
}

// meets waits until p is shown so many strangers, and returns them by name.
func (p *person) meets(n int) map[string]kith.Stranger {
	p.t.Helper()
	eventually(p.t, func() bool { return len(p.Strangers()) == n }, "%v", p.Strangers())
	all := map[string]kith.Stranger{}
	for _, s := range p.Strangers() {
		all[s.Name] = s
	}
	return all
}

func TestE2E_StrangersMeet(t *testing.T) {
	onOneAndThreeRealNodes(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Presence.StaleAfter = time.Hour })
		ann, ben, cy := tw.person("ann", "phone"), tw.person("ben", "phone"), tw.person("cy", "phone")
		for _, p := range []*person{ann, ben, cy} {
			p.at(0)
			p.meet(string(p.user) + "!")
		}
		ann.meets(0)
		tw.tickStrangers()
		found := ann.meets(2)
		require.Equal(t, "<1", found["ben!"].Bucket)
		require.Equal(t, "10m", found["cy!"].Seen)
		ben.meets(2)

		status, body := tw.call(http.MethodGet, "/v1/strangers", tw.token("ann"), nil)
		require.Equal(t, http.StatusOK, status)
		require.Contains(t, body, found["ben!"].ID)

		require.NoError(t, ann.GreetStranger(t.Context(), found["ben!"].ID))
		greeting := tw.greetings("ben")[0].ID
		ben.sees("requested " + greeting)
		require.NoError(t, ben.Friend(t.Context(), "accept", greeting))
		ann.sees("accepted ben") // before or after his place
		eventually(t, func() bool { return ann.View()["ben"].Precision == "area" })
		cy.leave()
	})
}

// P9: Redis has nobody's place better than the cell who meets strangers, and has that of
// others, so that the test would find it.
func TestAttack_P9_Redis(t *testing.T) {
	t.Parallel()
	server := startRedis(t)
	tw := newCluster(t, func(c *config.Config) { c.Redis.URL, c.Strangers.Tick = server.url(), 500*time.Millisecond })
	dan := tw.person("dan", "phone")
	dan.at(123)
	ann, ben, cy := tw.person("ann", "phone"), tw.person("ben", "phone"), tw.person("cy", "phone")
	for i, p := range []*person{ann, ben, cy} {
		p.meet(string(p.user))
		p.at(float64(200 + 11*i))
	}
	ann.meets(2)
	said := server.contents
	eventually(t, func() bool { return strings.Count(said(), `"lat":52.50`) >= 4 })
	is := said()
	place := func(metres int) string { return fmt.Sprintf("%.6f", latNorth(float64(metres)))[:len("52.1234")] }
	require.Contains(t, is, place(123))
	for i := range 3 {
		require.NotContains(t, is, place(200+11*i))
	}
}

// What is wrong has a code, and changes nothing.
func TestStrangers_RefusesWhatIsWrong(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		g.at("ann", point(t, 52.5, 13.4))
		s := g.user("ann")
		for _, c := range [][3]string{
			{`"type":"strangers"`, "bad_field", "on"},
			{`"type":"strangers","on":1`, "bad_field", "on"},
			{`"type":"strangers","on":true,"for_s":0.5`, "bad_field", "for_s"},
			{`"type":"strangers","on":true,"for_s":86401`, "bad_field", "for_s"},
			{`"type":"strangers","on":true,"for_s":"long"`, "bad_field", "for_s"},
			{`"type":"strangers","on":true,"name":"` + strings.Repeat("x", 65) + `"`, "bad_field", "name"},
			{`"type":"strangers","on":true,"name":"two\nlines"`, "bad_field", "name"},
			{`"type":"friend","op":"request"`, "bad_field", "user"},
			{`"type":"friend","op":"request","user":"ben","stranger":"s~AAAAAAAAAAAAAAAA"`, "bad_field", "stranger"},
			{`"type":"friend","op":"accept","stranger":"s~AAAAAAAAAAAAAAAA"`, "bad_field", "op"},
			{`"type":"friend","op":"request","stranger":"s~short"`, "bad_field", "stranger"},
			{`"type":"friend","op":"request","stranger":"s~AAAAAAAAAAAAAAAA"`, "not_found", ""},
			{`"type":"friend","op":"block","stranger":"s~AAAAAAAAAAAAAAAA"`, "not_found", ""},
		} {

			s.request(decodeAs[msg](t, "{"+c[0]+"}"))
			answer := decodeAs[struct{ Code, Field string }](t, s.last)
			require.Equal(t, [2]string{c[1], c[2]}, [2]string{answer.Code, answer.Field}, c[0])
		}
		_, raw := g.sees("ann")
		require.JSONEq(t, `{"near":[],"min_people":3,"status":"off"}`, raw)

		off := newGround(tw.another(), func(c *config.Config) { c.Strangers.Enabled = false })
		require.Equal(t, "unavailable", off.user("ann").request(msg{"type": "strangers", "on": true})["code"])
	})
}

func TestStrangers_EachOptOutGetsOneFrameAfterItsAnswer(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		g.here(point(t, 37.5, 127), "ann")
		s := g.user("ann")
		s.until(`"type":"strangers"`)
		for _, on := range slices.Repeat([]bool{false, false, true}, 10) {
			s.send(msg{"type": "strangers", "on": on, "id": "choice"})
			s.until(`"id":"choice"`)
			frame := s.until(`"type":"strangers"`)
			require.Equal(t, !on, strings.Contains(frame, `"status":"off"`), frame)
			g.wait(0)
			require.Empty(t, s.all("strangers"))
		}
	})
}
