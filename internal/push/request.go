package push

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	webpush "github.com/SherClockHolmes/webpush-go"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
)

const (
	// bodyLength is the length to which the library pads every request. It leaves 1,945 bytes
	// for the payload, enough for the longest ids and names with every character escaped.
	bodyLength  = 2048
	maxResponse = 4096 // bytes read of a response, so that its connection can be reused
	maxReason   = 200  // characters
)

// reply is the outcome of a request.
type reply struct {
	result     result
	status     int // 0 = no response
	retryAfter time.Duration
}

// refused reports whether somebody must repair a token, a key or a proxy before a retry can succeed.
func (r reply) refused() bool {
	return r.status/100 == 3 || r.status == http.StatusUnauthorized || r.status == http.StatusForbidden
}

// encodePayload returns a new slice, since the library appends its padding in place.
func encodePayload(m *store.PushMessage) []byte {
	text, _ := json.Marshal(notify.Payload(m.Alert, m.UserName)) // cannot fail on integers and strings
	return text
}

// send makes one request. The push service may keep the message for ttl.
func (s *sender) send(ctx context.Context, m *store.PushMessage, ttl time.Duration) reply {
	if service, ok := strings.CutSuffix(m.To.Service, ntfyService); ok {
		return s.publish(ctx, m, service)
	}
	if s.publicKey == "" { // the sender runs only for topics
		return reply{result: withheld}
	}
	r := s.sendToBrowser(ctx, m, ttl)
	if r.result == accepted && strings.HasSuffix(m.To.Service, ".push.apple.com") && (!s.sos || !m.Alert.On) {
		r.result = s.repeatSOS(ctx, m.To)
	}
	return r
}

// repeatSOS sends the newest active SOS of a friend again, because Apple may keep only the last
// message for a device that is offline.
func (s *sender) repeatSOS(ctx context.Context, to store.PushSubscription) result {
	within, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	calls, err := s.store.ActiveSOS(within, to.User, s.now())
	if err != nil {
		return retried
	}
	for _, call := range slices.Backward(calls) {
		alert := &model.Alert{Kind: model.SOSAlert, User: call.User, On: true, TS: max(call.Since, call.Pressed)}
		ttl := sosQueue.lifetime - time.Duration(s.now()-alert.TS)*time.Millisecond
		switch caller, err := s.store.User(within, call.User); {
		case err != nil:
			return retried
		case caller.ID != to.User && ttl >= time.Second:
			return s.sendToBrowser(ctx, &store.PushMessage{To: to, Alert: alert, UserName: caller.Card.Name}, ttl).result
		}
	}
	return accepted
}

func (s *sender) sendToBrowser(ctx context.Context, m *store.PushMessage, ttl time.Duration) reply {
	switch _, err := checkEndpoint(m.To.Endpoint, s.cfg.Private); {
	case errors.Is(err, errNoService): // earlier releases accept it
		return reply{result: gone}
	case err != nil: // push.private was set when it subscribed
		return s.failed(ctx, m.To.Service, webhook.ErrPrivate)
	}
	to := &webpush.Subscription{Endpoint: m.To.Endpoint, Keys: webpush.Keys{P256dh: m.To.P256DH, Auth: m.To.Auth}}
	response, err := webpush.SendNotificationWithContext(ctx, encodePayload(m), to, &webpush.Options{
		HTTPClient: s.client, RecordSize: bodyLength, TTL: int(ttl.Seconds()), Urgency: webpush.UrgencyHigh, // a phone that dozes gets no others
		VAPIDPublicKey: s.publicKey, VAPIDPrivateKey: encode(decode(s.cfg.PrivateKey)),
		Subscriber: strings.TrimPrefix(s.cfg.contact(), "mailto:"), // the library adds this scheme
	})
	if err != nil {
		return s.failed(ctx, m.To.Service, err)
	}
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	_ = response.Body.Close()
	return s.judge(m.To.Service, response, reasonOf(body))
}

// judge classifies a response. reason is logged.
func (s *sender) judge(service string, response *http.Response, reason string) reply {
	r := reply{result: retried, status: response.StatusCode}
	switch status := r.status; {
	case status/100 == 2:
		r.result = accepted
	case status == http.StatusNotFound || status == http.StatusGone:
		r.result = gone
	case r.refused():
		s.warn("push: a push service refused a message; will retry", "service", service, "status", status, "reason", reason)
	case status == http.StatusTooManyRequests, status == http.StatusNotAcceptable, status == http.StatusRequestTimeout, status >= 500: // Windows throttles with 406
		s.warn("push: a push service is unavailable; will retry", "service", service, "status", status, "reason", reason)
		r.retryAfter = webhook.RetryAfter(response.Header, s.cfg.Now())
	default:
		s.warn("push: a push service rejected a message", "service", service, "status", status, "reason", reason)
		r.result = rejected
	}
	return r
}

// secretWord matches what could be part of an endpoint, a token or a key.
var secretWord = regexp.MustCompile(`\S*(/|\S{24})\S*`)

// reasonOf returns the explanation in a push service's response, for the log.
func reasonOf(body []byte) string {
	var fields struct{ Reason, Message string }
	_ = json.Unmarshal(body, &fields) // others answer in plain text
	text := secretWord.ReplaceAllString(cmp.Or(fields.Reason, fields.Message, string(body)), "…")
	runes := []rune(strings.Join(strings.Fields(text), " "))
	return string(runes[:min(len(runes), maxReason)])
}

// failed classifies a request without a response. It does not log err, which names the endpoint.
func (s *sender) failed(ctx context.Context, service string, err error) reply {
	var request *url.Error
	switch {
	case errors.Is(err, webhook.ErrPrivate):
		s.warn("push: dropped a message for an endpoint that is not public; see push.private")
		return reply{result: rejected}
	case !errors.As(err, &request):
		s.warn("push: dropped a message that could not be encrypted")
		return reply{result: rejected}
	case ctx.Err() == nil:
		s.warn("push: a push service did not respond; will retry", "service", service, "timeout", request.Timeout(), "dns", errors.As(err, new(*net.DNSError)))
	}
	return reply{result: retried}
}
