package push

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/presence"
)

// topicServer gives these statuses, and then 200. It reports the token and body of each request.
func topicServer(t *testing.T, statuses ...int) (url string, got chan string) {
	got, answers := make(chan string, 16), make(chan int, len(statuses))
	for _, status := range statuses {
		answers <- status
	}
	close(answers)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got <- r.Header.Get("Authorization") + "|" + string(body)
		w.WriteHeader(max(<-answers, http.StatusOK))
		_, _ = w.Write(body)
	}))
	t.Cleanup(server.Close)
	return server.URL, got
}

func (f *fixture) topic(user presence.UserID, url, token string) string {
	id, err := f.SubscribeTopic(f.t.Context(), user, "", url, token)
	require.NoError(f.t, err)
	return id
}

func TestP4_OnlyTheOperatorsNtfyServerMayBePrivate(t *testing.T) {
	f := newFixture(t)
	own, got := topicServer(t)
	other, unwanted := topicServer(t)
	f.topic(f.ann, other+"/earlier", "")
	f.restart(func(c *Config) { c.Private, c.NtfyServer = false, own+"/" })
	for _, topic := range []string{
		other + "/a", strings.Replace(other, "http:", "https:", 1) + "/a", strings.Replace(own, "//", "//user:password@", 1) + "/a",
		"", "a", own, own + "/", own + "/a/b", own + "/a?template=yes", own + "/a#b", own + "/a%0Ab", own + "/../a", own + "/" + strings.Repeat("a", 65),
	} {
		_, err := f.SubscribeTopic(t.Context(), f.ann, "", topic, "")
		require.ErrorIs(t, err, ports.ErrNtfyTopic, topic)
		require.NotContains(t, err.Error(), "127.0.0.1", "P7")
	}
	_, err := f.SubscribeTopic(t.Context(), f.ann, "", own+"/a", "tk_a\r\nX-Email: a")
	require.ErrorIs(t, err, ports.ErrNtfyToken)

	f.topic(f.ann, own+"/a", "")
	f.enqueue(f.ann, sos(f.now()))
	f.await(accepted, 1)
	f.await(rejected, 1)
	require.Equal(t, "|SOS: bob needs help.", <-got)
	require.Empty(t, unwanted)
}

func TestNtfy_AGreetingIsNamedByAliasAndOpensItself(t *testing.T) {
	a := &model.Alert{Kind: notify.GreetingAlert, User: "s~ID", Place: "s~ID", Name: "Fox\nSOS"}
	require.Equal(t, "Message from Fox SOS.", sentence(notify.Payload(a, "Robert"), 0))
	require.Equal(t, "https://kith.test/#greeting=s~ID", (&Config{PublicURL: "https://kith.test"}).pageFor(a))
	require.Empty(t, new(Config).pageFor(a))
}

func TestNtfy_ATopicCanBeSharedAndItsTokenChanged(t *testing.T) {
	f := newFixture(t)
	url, got := topicServer(t)
	id := f.topic(f.ann, url+"/family", "tk_old")
	require.NotEqual(t, id, f.topic(f.friend("cy"), url+"/family", ""))
	require.Equal(t, id, f.topic(f.ann, " "+url+"/family/ ", "tk_new\n"))
	require.EqualValues(t, 2, f.number("SELECT count(*) FROM push_subscription"))
	f.enqueue(f.ann, near(f.now()))
	f.await(accepted, 1)
	require.Equal(t, "Bearer tk_new|bob is nearby.", <-got)
}

func TestP1_ATopicSurvivesAnOutageAndARestartWithoutAKey(t *testing.T) {
	f := newFixture(t)
	url, got := topicServer(t, http.StatusNotFound, http.StatusOK, http.StatusBadRequest)
	f.topic(f.ann, url+"/a", "")
	f.browser(f.remote, f.ann)
	f.restart(func(c *Config) { c.PrivateKey = "" })
	f.enqueue(f.ann, sos(f.now()))
	f.await(retried, 1)
	f.await(withheld, 1) // the browser's
	f.advance(5 * time.Minute)
	f.await(accepted, 1)
	require.Equal(t, []string{"|SOS: bob needs help.", "|SOS: bob needs help (5 minutes ago)."}, []string{<-got, <-got})
	f.enqueue(f.ann, near(f.now()))
	f.await(rejected, 1)
	require.EqualValues(t, 2, f.number("SELECT count(*) FROM push_subscription"))
}

// sendToBrowser is how release 0.6 sends every message.
func TestNtfy_Release06LeavesItsMessagesQueued(t *testing.T) {
	f := newFixture(t)
	url, got := topicServer(t)
	f.topic(f.ann, url+"/a", strings.Repeat("&", 200))
	f.Close()
	f.enqueue(f.ann, sos(1))
	due, err := f.db.ClaimPush(t.Context(), store.PushClaim{Sender: 1, SOS: true, Now: f.now(), PerService: 1, Limit: 1})
	require.NoError(t, err)
	require.Len(t, due, 1)
	_, port, err := net.SplitHostPort(strings.Split(due[0].To.Endpoint, "/")[2])
	require.NoError(t, err)
	_, err = net.LookupPort("tcp", port)
	require.ErrorContains(t, err, "invalid port", "the dialer checks this before it resolves the host")
	for _, f.cfg.Private = range []bool{false, true} {
		r := newSender(f.Service, sosQueue).sendToBrowser(t.Context(), &due[0], time.Hour)
		require.Equal(t, retried, r.result)
	}
	require.Empty(t, got)
	recipients, err := f.db.SOSRecipients(t.Context(), f.bob, f.now())
	require.NoError(t, err)
	require.Equal(t, []store.SOSRecipient{{User: f.ann, Ntfy: true}}, recipients, "0.6 reads only Subscribed")
}

func FuzzTopic(f *testing.F) {
	for _, seed := range []string{"https://ntfy.example.com/a", "HTTPS://Ntfy.example.com:8443/a/", "http://127.0.0.1/a", "https://a@b/c?d#e", "https://[::1]/a"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, topic string) {
		var c Config
		u, err := c.checkTopic(topic)
		if err != nil {
			return
		}
		require.NoError(t, webhook.CheckURL(u.String(), false))
		again, err := c.checkTopic(u.String())
		require.NoError(t, err, "a stored topic must remain acceptable")
		require.Equal(t, u, again)
	})
}

func FuzzSentence(f *testing.F) {
	for _, seed := range []string{"Bob", "a\r\nX-Priority: 5", "\u202egnp.exe", "a\u2028b\u0085", "\xff"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, name string) {
		text := sentence(notify.Payload(&model.Alert{Kind: model.PlaceAlert, User: "bob", Name: name}, name), 0)
		require.True(t, utf8.ValidString(text))
		require.False(t, strings.ContainsAny(text, "\r\n\x00\u0085\u2028\u202e"), text)
	})
}
