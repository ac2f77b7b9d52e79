package scenarios

import (
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

const optInPath = "/v1/me/strangers"

// sweep lets the background jobs run after the clock was set forward.
func (p *plaza) sweep() { p.wait(2 * time.Minute) }

func TestPools_ALateRenewalStaysInThePool(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		p.here(p.centre, "a", "b", "c")
		for _, user := range []string{"f1", "f2", "late"} {
			p.choose(user, msg{"pool": "fair"})
			p.at(user, p.centre)
		}
		p.choose("late", msg{"for_s": 60})
		p.later(60500 * time.Millisecond)
		p.choose("late", nil)
		p.tick()
		p.lists("a", "b c")
		p.lists("f1", "f2 late")
	})
}

func TestPools_TheLastPoolIsKeptForADay(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		optOut := func(user string) { p.ask(user, http.MethodDelete, optInPath, nil) }
		ends := map[string]func(user string){
			"expires": func(user string) { p.choose(user, msg{"for_s": 1}) },
			"http":    optOut,
			"choice":  func(user string) { p.town.choose(user, msg{"type": "strangers", "on": false}) },
			"socket": func(user string) {
				s := p.user(user)
				require.Equal(t, "ok", s.request(msg{"type": "strangers", "on": false, "pool": ""})["type"])
				s.hangUp()
			},
		}
		for how, end := range ends {
			for _, user := range []string{how + "-kept", how + "-forgotten"} {
				p.choose(user, msg{"pool": "club"})
				p.choose(user, msg{"pool": "fair"})
				end(user)
			}
		}
		p.later(24*time.Hour - time.Second)
		p.sweep()
		p.restart()
		for how := range ends {
			p.choose(how+"-kept", nil)
			require.Equal(t, "fair", p.page(how+"-kept", "").Pool, how)
			optOut(how + "-forgotten") // does not begin the day again
		}
		p.later(2 * time.Second)
		for how := range ends {
			p.ticketed(how+"-forgotten").expect(http.StatusForbidden, "PUT "+optInPath, msg{})
			p.ask(how+"-forgotten", http.MethodPut, optInPath, msg{}) // with a token that has no pools
			require.Empty(t, p.page(how+"-forgotten", "").Pool, how)
		}

		optOut("http-kept")
		p.ask("http-kept", http.MethodDelete, "/v1/me", nil)
		p.later(time.Second) // an erasure ends the tokens of its second
		p.ask("http-kept", http.MethodPut, optInPath, msg{})
		require.Empty(t, p.page("http-kept", "").Pool, "after erasure")
	})
}

func TestPools_OnlyAnEmptyPoolLeavesAtOnce(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		// Each path returns the code of the refusal, or nil.
		for user, optIn := range map[string]func(*caller, msg) any{
			"http": func(c *caller, fields msg) any {
				_, body := c.do(http.MethodPut, optInPath, fields)
				return decodeAs[msg](t, body)["code"]
			},
			"socket": func(c *caller, fields msg) any {
				s, frame := c.connect("phone"), msg{"type": "strangers", "on": true}
				defer s.hangUp()
				maps.Copy(frame, fields)
				return s.request(frame)["code"]
			},
		} {
			leave := func() {
				p.choose(user, msg{"pool": "fair"})
				p.ask(user, http.MethodDelete, optInPath, nil)
			}
			joins := func(pool string, c *caller, fields msg) {
				t.Helper()
				require.Nil(t, optIn(c, fields), user)
				page := p.page(user, "")
				require.Equal(t, []any{pool, true}, []any{page.Pool, page.Until > 0}, user)
			}
			for _, absent := range []msg{{}, {"pool": nil}} {
				leave()
				joins("fair", p.ticketed(user), absent)
			}
			leave()
			joins("", p.ticketed(user), msg{"pool": ""})
			p.ask(user, http.MethodDelete, optInPath, nil)
			joins("", p.as(user, anyNode), msg{})

			leave()
			joins("", p.as(user, anyNode), msg{"pool": ""})
			leave()
			p.later(10*time.Minute - time.Second)
			require.Equal(t, "forbidden", optIn(p.as(user, anyNode), msg{}), user)
			require.Equal(t, "off", p.page(user, "").Status)
			p.later(time.Second)
			require.Equal(t, "forbidden", optIn(p.inPools(user, "club"), msg{}), user)
			joins("", p.as(user, anyNode), msg{})
		}
	})
}

func TestPools_AMemberBecomesPublicOnlyByChoice(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		p.befriend("invited")
		invite := func(pools ...string) httpapi.OwnInviteBody {
			body := msg{"pools": append([]string{}, pools...)}
			return decodeAs[httpapi.OwnInviteBody](t, p.holder(nodetest.Key, anyNode).expect(201, "POST /v1/users/invited/invites", body))
		}
		browser := p.redeem(invite(), 201)
		sockets := map[string]*rawClient{"ticketed": p.ticketed("ticketed").connect("phone"), "invited": browser.connect("tablet")}
		invite("fair", "club") // after the browser's socket has connected

		for user, c := range map[string]*caller{"ticketed": p.ticketed("ticketed"), "invited": browser} {
			refused := func() {
				t.Helper()
				problem := decodeAs[msg](t, c.expect(403, "PUT "+optInPath, msg{"name": "Kim"}))
				require.Equal(t, "pool", problem["field"])
				require.Contains(t, problem["detail"], `"club", "fair"`)
				answer := sockets[user].request(msg{"type": "strangers", "on": true})
				require.Subset(t, answer, msg{"code": "forbidden", "field": "pool", "message": problem["detail"]})
				require.Equal(t, "off", p.page(user, "").Status)
			}
			refused()
			c.ok(http.MethodPut, optInPath, msg{"pool": ""})
			c.ok(http.MethodPut, optInPath, msg{"for_s": 60}) // a renewal keeps the choice
			require.NotZero(t, p.page(user, "").Until)
			c.ok(http.MethodDelete, optInPath, nil)
			refused()
		}
	})
}

func TestPools_ACursorIsRefusedRatherThanSkipAnybody(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw, func(c *config.Config) { c.Strangers.Most = 4 })
		for _, user := range strings.Fields("viewer a b c d e f g h i j") {
			p.choose(user, msg{"pool": "fair"})
			p.at(user, p.centre)
		}
		p.tick()
		viewer := p.as("viewer", anyNode)
		optOut := func(people []one) {
			for _, person := range people {
				p.ask(person.Name, http.MethodDelete, optInPath, nil)
			}
			p.tick()
		}
		pages := viewer.listPages()
		require.Len(t, pages, 3)
		optOut(pages[2].Near)
		require.Len(t, p.page("viewer", pages[0].More).Near, 4, "a change behind the cursor moves nobody before it")

		for _, left := range []int{6, 4} { // the second time, one page remains
			optOut(pages[0].Near[:2])
			require.Contains(t, viewer.expect(http.StatusBadRequest, "GET /v1/strangers?cursor="+pages[0].More, nil), `"field":"cursor"`)
			pages = viewer.listPages()
			require.Len(t, namesIn(pages), left)
		}
	})
}
