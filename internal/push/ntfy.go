package push

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/presence"
)

// Release 0.6 takes every subscription for a browser's, so a topic is stored in a form that it
// handles safely. The service ends in .invalid, so it does not count the user as reachable. The
// keys are valid and the endpoint's port is not, so its request fails before any lookup or
// connection, and it leaves the message queued for a newer node.
const (
	ntfyService  = ".ntfy.invalid" // follows the server's host; the store knows it too
	ntfyEndpoint = "https://ntfy:99999/?"
	ntfyP256DH   = "BGsX0fLhLEJH-Lzm5WOkQPJ3A32BLeszoPShOUXYmMKWT-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU" // the curve's generator
	ntfyAuth     = "AAAAAAAAAAAAAAAAAAAAAA"

	maxTopicURL = 400 // bytes; escaped, it fits into maxEndpoint together with a token
)

var (
	topicPath   = regexp.MustCompile(`^/[-_A-Za-z0-9]{1,64}/?$`)
	accessToken = regexp.MustCompile(`^[!-~]{0,200}$`)
)

// SubscribeTopic implements ports.Notifications.
func (s *Service) SubscribeTopic(ctx context.Context, user presence.UserID, device model.DeviceID, topic, token string) (string, error) {
	u, err := s.cfg.checkTopic(strings.TrimSpace(topic))
	if token = strings.TrimSpace(token); err == nil && !accessToken.MatchString(token) {
		err = fmt.Errorf("%w: copy it from the ntfy server; it begins with tk_", ports.ErrNtfyToken)
	}
	if err != nil {
		return "", err
	}
	// Unlike a browser, a topic can be shared, so one user does not take it from another.
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", int64(user), u))
	stored := store.PushSubscription{
		PushSubscription: model.PushSubscription{
			Endpoint: ntfyEndpoint + url.Values{"topic": {u.String()}, "token": {token}}.Encode(), P256DH: ntfyP256DH, Auth: ntfyAuth, Device: device,
		},
		ID: hex.EncodeToString(sum[:16]), User: user, Service: u.Host + ntfyService,
	}
	if err := s.store.AddPushSubscription(ctx, stored, s.now()); err != nil {
		return "", account.GatewayError(err)
	}
	s.activate()
	return stored.ID, nil
}

// checkTopic returns the normal form of an acceptable topic's URL. It admits no query, in which
// ntfy would accept templates, attachments and forwarding by email.
func (c *Config) checkTopic(topic string) (*url.URL, error) {
	u, err := url.Parse(topic)
	if err != nil || len(topic) > maxTopicURL || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" || !topicPath.MatchString(u.Path) {
		return nil, fmt.Errorf("%w: write https://SERVER/TOPIC, where TOPIC has up to 64 letters, digits, - and _", ports.ErrNtfyTopic)
	}
	u = &url.URL{Scheme: u.Scheme, Host: strings.ToLower(u.Host), Path: strings.TrimSuffix(u.Path, "/")}
	if err := webhook.CheckURL(u.String(), c.Private || c.trusts(u)); err != nil {
		return nil, fmt.Errorf("%w: it %w; the operator can allow a private server with push.ntfy_server", ports.ErrNtfyTopic, err)
	}
	if len(u.String()) > maxTopicURL || strings.HasSuffix(strings.TrimSuffix(u.Hostname(), "."), ".invalid") {
		return nil, fmt.Errorf("%w: its host does not exist", ports.ErrNtfyTopic)
	}
	return u, nil
}

// trusts reports whether a topic is on the operator's own server.
func (c *Config) trusts(topic *url.URL) bool {
	return topic.Scheme+"://"+topic.Host == strings.ToLower(strings.TrimSuffix(c.NtfyServer, "/"))
}

// pageFor returns the address that a tap on a message opens, or "" without a public URL.
func (c *Config) pageFor(a *model.Alert) string {
	page, err := url.Parse(strings.TrimRight(c.PublicURL, "/") + "/")
	if err != nil || page.Host == "" {
		return ""
	}
	page.User = nil
	if a.Kind == notify.GreetingAlert {
		page.Fragment = "greeting=" + string(a.Place)
	}
	return page.String()
}

// publish posts a message to its topic. Names appear only in the body, which ntfy shows as plain text.
func (s *sender) publish(ctx context.Context, m *store.PushMessage, service string) reply {
	stored, _ := url.ParseQuery(strings.TrimPrefix(m.To.Endpoint, ntfyEndpoint))
	topic, err := s.cfg.checkTopic(stored.Get("topic"))
	if err != nil { // the configuration allowed it when it subscribed
		return s.failed(ctx, service, webhook.ErrPrivate)
	}
	text := sentence(notify.Payload(m.Alert, m.UserName), s.now())
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, topic.String(), strings.NewReader(text))
	if err != nil {
		return reply{result: rejected}
	}
	title, priority := "Kith", "3"
	if m.Alert.Kind == model.SOSAlert && m.Alert.On {
		title, priority = "Kith SOS", "5"
	}
	request.Header = http.Header{"Content-Type": {"text/plain; charset=utf-8"}, "X-Title": {title}, "X-Priority": {priority}}
	if page := s.cfg.pageFor(m.Alert); page != "" {
		request.Header.Set("X-Click", page)
	}
	if token := stored.Get("token"); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	client := s.client
	if s.cfg.trusts(topic) {
		client = s.trusting
	}
	response, err := client.Do(request)
	if err != nil {
		return s.failed(ctx, service, err)
	}
	_ = response.Body.Close() // it may repeat the topic or the text, so it is not logged
	status := response.StatusCode
	if status == http.StatusNotFound { // a topic always exists, so this is a proxy whose ntfy server is down
		s.warn("push: a push service is unavailable; will retry", "service", service, "status", status)
		return reply{result: retried, status: status}
	}
	return s.judge(service, response, "")
}

// lateAfter is the age from which a sentence states it, since ntfy shows the time of arrival.
const lateAfter = 2 * time.Minute

// sentence has the wording of the map page's notifications (web/src/notice.js).
func sentence(p notify.NotificationPayload, now presence.Millis) string {
	who, text := cmp.Or(oneLine(p.UserName), oneLine(string(p.User))), "Open Kith to see an update"
	switch p.Type {
	case "sos":
		if text = "SOS: " + who + " needs help"; !*p.On {
			text = who + "’s SOS has ended"
		}
	case "place":
		if text = who + " arrived at "; p.Event == "left" {
			text = who + " left "
		}
		text += cmp.Or(oneLine(*p.Name), "a place")
	case "near":
		text = who + " is nearby"
	case "battery":
		text = who + "’s battery is low"
	case "silent": // its time is that of the last report
		return "No recent location from " + who + "."
	case "sos_reminder":
		return "Your SOS is still on. Open Kith to end it."
	case "sign_in":
		text = "A new browser has signed in to your account"
	case "friend_request":
		text = "Friend request from " + who
	case "greeting":
		if p.Event == "accepted" {
			text = cmp.Or(oneLine(*p.Name), who) + " accepted your greeting"
		} else {
			text = "Message from " + cmp.Or(oneLine(p.UserName), "a stranger")
		}
	case "test":
		text = "Notifications from Kith work"
	}
	switch minutes := int64(now-p.TS) / time.Minute.Milliseconds(); {
	case minutes >= 120:
		text += fmt.Sprintf(" (%d hours ago)", minutes/60)
	case minutes >= int64(lateAfter/time.Minute):
		text += fmt.Sprintf(" (%d minutes ago)", minutes)
	}
	return text + "."
}

// oneLine keeps a name from starting a line of its own or reversing the text after it. It also
// repairs invalid UTF-8, which ntfy would turn into an attachment.
func oneLine(name string) string {
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(name, "\uFFFD"), func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
	}), " ")
}
