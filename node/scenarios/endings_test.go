package scenarios

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// endings are the columns of the table in docs/backend.md. The last two are restores.
var endings = []string{"Sign-out", "`revoke --all`", "Disconnect", "Suspension", "Erasure", "Restore", "Restore after a loss"}

// accessRow is a row of that table: something that gives access or receives alerts.
type accessRow struct {
	name  string
	table string // that stores its secret or endpoint
	cells string // one for each of endings
	issue func(*grantee) (works func() bool)
}

var accessRows = []accessRow{
	{"User token", "", "stays ends ends stays ends stays stays", func(g *grantee) func() bool { return g.token.authenticates }},
	{"Browser key", "device_key", "ends ends ends stays ends stays stays", func(g *grantee) func() bool { return g.browser.authenticates }},
	{"App key", "device_key", "stays ends ends stays ends stays stays", func(g *grantee) func() bool {
		return g.holder(g.pixelKey(anyNode, g.name), anyNode).authenticates
	}},
	{"Operator's sign-in invite", "sign_in", "stays ends ends stays ends stays ends", func(g *grantee) func() bool {
		return g.signsIn(decodeAs[httpapi.OwnInviteBody](g.t, g.backend.ok(http.MethodPost, "/v1/users/"+g.name+"/invites", "{}")))
	}},
	{"Invite for another browser", "sign_in", "ends ends ends stays ends stays ends", func(g *grantee) func() bool {
		return g.signsIn(g.browser.invite(""))
	}},
	{"Invite for a new user", "sign_in", "ends ends ends ends ends stays ends", func(g *grantee) func() bool {
		return g.signsIn(g.browser.invite(`{"name":"Ben"}`))
	}},
	{"Room invite", "invite", "stays ends ends ends ends stays ends", func(g *grantee) func() bool {
		return g.admits("invite", g.roomInvite(g.browser))
	}},
	{"Operator's room invite", "invite", "stays stays stays stays stays stays ends", func(g *grantee) func() bool {
		return g.admits("invite", g.roomInvite(g.backend))
	}},
	{"Admitted guest", "guest", "stays stays stays stays stays stays ends", func(g *grantee) func() bool {
		return g.admits("token", g.enter("invite", g.roomInvite(g.browser))["token"])
	}},
	{"Follow link", "room", "stays ends ends ends ends stays ends", func(g *grantee) func() bool {
		return g.admits("invite", g.browser.createLink(msg{}).secret)
	}},
	{"Link's viewer", "guest", "stays ends ends ends ends stays ends", func(g *grantee) func() bool {
		return g.admits("token", g.enter("invite", g.browser.createLink(msg{}).secret)["token"])
	}},
	{"Push subscription", "push_subscription", "ends ends ends stays ends stays ends", func(g *grantee) func() bool { return g.subscribe(g.browser) }},
	{"ntfy topic", "push_subscription", "ends ends ends stays ends stays ends", func(g *grantee) func() bool { return g.subscribeTopic(g.browser) }},
	{"Push subscription or ntfy topic added with a user token", "push_subscription", "stays ends ends stays ends stays ends", func(g *grantee) func() bool {
		browser, topic := g.subscribe(g.token), g.subscribeTopic(g.token)
		return func() bool {
			works := browser()
			assert.Equal(g.t, works, topic())
			return works
		}
	}},
}

// grantee is a user who has one of each accessRow. The user is a friend of pal, and a member
// of a room that pal owns.
type grantee struct {
	*town
	name                    string
	token, browser, backend *caller
	service                 *pushtest.Service
	works                   []func() bool // for each of accessRows
}

func newGrantee(tw *town, service *pushtest.Service, name string) *grantee {
	tw.befriend(name, "pal")
	g := &grantee{town: tw, name: name, service: service, token: tw.as(name, anyNode), browser: tw.browserOf(name), backend: tw.holder(nodetest.Key, anyNode)}
	g.backend.ok(http.MethodPut, "/v1/rooms/"+name, msg{"owner": "pal", "open": true})
	socket := g.browser.connect("phone")
	socket.do("join", msg{"room": name, "invite": g.roomInvite(g.backend)})
	socket.hangUp()
	for _, row := range accessRows {
		g.works = append(g.works, row.issue(g))
	}
	return g
}

func (c *caller) authenticates() bool {
	resp, _ := c.do(http.MethodGet, "/v1/nearby", nil)
	require.Contains(c.tw.t, []int{200, 401, 404}, resp.StatusCode)
	return resp.StatusCode == http.StatusOK
}

func (g *grantee) signsIn(invite httpapi.OwnInviteBody) func() bool {
	_, secret, _ := strings.Cut(invite.URL, "/#signin=")
	return func() bool {
		status, _ := g.call(http.MethodPost, "/v1/signin/preview", "", msg{"invite": secret})
		require.Contains(g.t, []int{200, 401}, status)
		return status == http.StatusOK
	}
}

func (g *grantee) roomInvite(by *caller) any {
	return decodeAs[msg](g.t, by.ok(http.MethodPost, "/v1/rooms/"+g.name+"/invites", msg{"role": "member"}))["invite"]
}

// enter connects as a guest or a viewer, and returns the frame connected, or nil after a refusal.
func (g *grantee) enter(field string, secret any) msg {
	s := g.anonymous().dial(msg{field: secret, "name": "Sam"})
	defer s.hangUp()
	hello := s.await("connected closed", nil)
	if hello["type"] == "closed" {
		require.EqualValues(g.t, 4001, hello["close"])
		return nil
	}
	return hello
}

func (g *grantee) admits(field string, secret any) func() bool {
	return func() bool { return g.enter(field, secret) != nil }
}

// subscribe returns whether the subscription has received a message since the previous call.
func (g *grantee) subscribe(by *caller) func() bool {
	b := g.service.NewBrowser()
	by.ok(http.MethodPut, "/v1/me/push", msg{"endpoint": b.Subscription.Endpoint, "keys": msg{"p256dh": b.Subscription.P256DH, "auth": b.Subscription.Auth}})
	return func() (received bool) {
		for ; b.Unread() > 0; received = true {
			b.Next()
		}
		return received
	}
}

// subscribeTopic is subscribe for ntfy.
func (g *grantee) subscribeTopic(by *caller) func() bool {
	var received atomic.Bool
	by.ok(http.MethodPut, "/v1/me/push", msg{"ntfy": g.serve(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { received.Store(true) })) + "/topic"})
	return func() bool { return received.Swap(false) }
}

// check compares what works with a column of the table.
func (g *grantee) check(column int, when string) {
	for i, row := range accessRows {
		got := "ends"
		if g.works[i]() {
			got = "stays"
		}
		assert.Equal(g.t, strings.Fields(row.cells)[column], got, "%s, %s%s", row.name, endings[column], when)
		g.wait(100 * time.Millisecond) // refusals are rate-limited
	}
}

func TestEndings_EachGrantEndsOrStays(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		key := push.NewKey()
		service := pushtest.StartOn(t, push.PublicKey(key), tw.serve)
		tw.start(memberInvites, func(c *config.Config) {
			c.Push.PrivateKey, c.Push.Private, c.Auth.AutoCreate = config.Secret(key), true, false
		})
		calls := []string{"POST /v1/signin/end", "DELETE /devices?all=true", "POST /disconnect", "PUT /suspension", "DELETE ", ""}
		var all []*grantee
		for i := range calls {
			all = append(all, newGrantee(tw, service, fmt.Sprint("user", i)))
		}
		const restored, lost = 5, 6
		file, backup := filepath.Join(tw.cfg.Node.Data, "kith.db"), filepath.Join(t.TempDir(), "backup.db")
		require.NoError(t, sqlite.Backup(t.Context(), file, backup))
		restores, wasLost := 0, false
		restore := func(lose bool) {
			if tw.close(); lose {
				require.NoError(t, os.Remove(file))
			}
			restores++
			report, err := sqlite.Restore(t.Context(), backup, file, sqlite.RestoreOptions{Aside: fmt.Sprint(backup, restores), Now: tw.now.now()})
			require.NoError(t, err)
			wasLost = wasLost || lose
			require.Equal(t, wasLost, report.Gap != nil, report.Gap)
			tw.open()
		}
		alert := func() {
			for _, on := range []bool{true, false} {
				tw.ask("pal", http.MethodPost, "/v1/me/sos", msg{"on": on})
				tw.wait(10 * time.Second)
			}
		}

		tw.wait(time.Second) // a disconnect refuses the tokens of earlier seconds
		all[0].browser.expect(http.StatusNoContent, calls[0], "")
		for i := 1; i < restored; i++ {
			method, path, _ := strings.Cut(calls[i], " ")
			all[i].backend.ok(method, "/v1/users/"+all[i].name+path, nil)
		}
		all[3].backend.ok(http.MethodDelete, "/v1/users/"+all[3].name+"/suspension", nil)
		alert()
		for i, g := range all[:restored] {
			g.check(i, "")
		}
		all[restored].check(restored, ", before it")

		restore(false)
		alert()
		for i, g := range all {
			g.check(i, ", after the restore of an earlier backup")
		}

		restore(true)
		alert()
		all[restored].check(lost, "")
		restore(false)
		alert()
		all[restored].check(lost, ", and then another restore")
	})
}

func TestEndings_AreThoseOfTheManual(t *testing.T) {
	want := "| | " + strings.Join(endings, " | ") + " | Late request |\n|" + strings.Repeat("---|", len(endings)+2) + "\n"
	for _, row := range accessRows {
		late := " |"
		if _, ok := lateRequests[row.name]; ok {
			late = " refused |"
		}
		want += "| " + row.name + " | " + strings.ReplaceAll(row.cells, " ", " | ") + " |" + late + "\n"
	}
	page, err := os.ReadFile("../../docs/backend.md")
	require.NoError(t, err)
	require.True(t, strings.Contains(string(page), "\n\n"+want+"\n"), "docs/backend.md must have this table:\n%s", want)
}

func TestEndings_CoverEveryTableWithASecretOrAnEndpoint(t *testing.T) {
	sensitive := regexp.MustCompile(`secret|token|hash|password|credential|auth|endpoint|url|topic|address|key|invite`)
	// These columns have such a name, but give no access and receive nothing.
	harmless := strings.Fields(`secret.name secret.value choice.key spot.key room_message.key durable_actor.key introduction.invited
		stay_inviter.room stay_inviter.peer stay_inviter.depth stay_inviter.inviter stay_inviter.former stay_inviter.bypassed webhook.secrets`)
	for _, file := range []string{"../../internal/store/sqlite/catalog.json", "../../internal/store/postgres/catalog/kith_version.json"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		found := 0
		for _, o := range decodeAs[[]struct{ Kind, Table, Name string }](t, string(text)) {
			if column := o.Table + "." + o.Name; o.Kind == "column" && sensitive.MatchString(column) && !slices.Contains(harmless, column) {
				found++
				assert.True(t, slices.ContainsFunc(accessRows, func(row accessRow) bool { return row.table == o.Table }), "%s needs a row in accessRows, or an entry in harmless", column)
			}
		}
		require.NotZero(t, found, file)
	}
}
