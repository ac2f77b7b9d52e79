package webhook

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// body is the event in JSON, the same each time but for a notification's user_name.
func body(e *store.Event) []byte {
	if e.Notification != nil {
		return notificationBody(e)
	}
	if e.Stranger != nil {
		return strangerBody(e)
	}
	if e.Alert != nil {
		return alertBody(e)
	}
	if e.Friendship != 0 {
		text, _ := json.Marshal(wire.FriendshipEvent{ // cannot fail: text and numbers
			Type: alertTypes[e.Friendship], Timestamp: isoTime(e.Of.At), Data: wire.FriendshipData{User: e.User, Friend: e.Friend, N: e.N},
		})
		return text
	}
	b := wire.Event{
		Type:      wire.FriendGone,
		Timestamp: isoTime(e.Of.At),
		Data:      wire.FriendData{User: e.User, Friend: e.Friend, N: e.N},
	}
	if e.Of.Near {
		metres := math.Round(float64(e.Of.Distance)*10) / 10
		b.Type, b.Data.Distance = wire.FriendNear, &metres
	}
	text, _ := json.Marshal(b) // cannot fail: text and numbers
	return text
}

func isoTime(at presence.Millis) string {
	return time.UnixMilli(int64(at)).UTC().Format("2006-01-02T15:04:05.000Z07:00")
}

var alertTypes = map[store.AlertEvents]string{
	store.ArrivalEvents: wire.PlaceArrived, store.DepartureEvents: wire.PlaceLeft, store.SOSEvents: wire.UserSOS,
	store.FriendshipStarts: wire.FriendshipStarted, store.FriendshipEnds: wire.FriendshipEnded, store.NotificationEvents: wire.Notification,
	store.GreetingEvents: wire.StrangerGreeted, store.ReportEvents: wire.StrangerReported,
}

func alertBody(e *store.Event) []byte {
	a := e.Alert
	b := wire.AlertEvent{
		Type: alertTypes[store.AlertEventOf(a)], Timestamp: isoTime(a.TS),
		Data: wire.AlertData{User: e.User, N: e.N, Place: a.Place, Name: a.Name},
	}
	if a.Kind == model.SOSAlert {
		b.Data.On = &a.On
	}
	text, _ := json.Marshal(b) // cannot fail: text and numbers
	return text
}

func strangerBody(e *store.Event) []byte {
	s, at := e.Stranger, isoTime(e.Of.At)
	kind := wire.StrangerGreeted
	if s.Reply {
		kind = wire.StrangerReplied
	}
	var b any = wire.GreetingEvent{Type: kind, Timestamp: at, Data: wire.GreetingData{User: e.User, From: e.Friend, Text: s.Text}}
	if s.Kind == store.ReportEvents {
		b = wire.ReportEvent{Type: wire.StrangerReported, Timestamp: at, Data: wire.ReportData{
			User: e.User, By: e.Friend, Reason: s.Reason, Name: s.Name, Card: []byte(s.Card), Text: s.Text, Earlier: []byte(s.Earlier), Messages: []byte(s.Messages),
		}}
	}
	text, _ := json.Marshal(b) // cannot fail: a stored card is valid JSON
	return text
}

// sign returns the value of webhook-signature: one signature for each key.
func sign(keys [][]byte, id, timestamp string, body []byte) string {
	all := make([]string, len(keys))
	for i, key := range keys {
		mac := hmac.New(sha256.New, key)
		_, _ = fmt.Fprintf(mac, "%s.%s.%s", id, timestamp, body) // a hash takes all
		all[i] = "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	}
	return strings.Join(all, " ")
}

// timeout is how long a receiver may take to answer.
const timeout = 15 * time.Second

// newClient returns a client that calls the endpoint alone, at a public address unless
// it may be private. It ignores HTTPS_PROXY, since a proxy would connect to any address.
func newClient(private bool) *http.Client {
	dialer := net.Dialer{Timeout: timeout / 3}
	if !private {
		dialer.Control = func(network, address string, c syscall.RawConn) error {
			if guard.Safe(network, address, c) != nil {
				return fmt.Errorf("it %w", ErrPrivate)
			}
			return nil
		}
	}
	return &http.Client{
		Timeout:       timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext:            dialer.DialContext,
			MaxConnsPerHost:        maxRequests,
			MaxIdleConnsPerHost:    Slots,
			IdleConnTimeout:        time.Minute,
			TLSHandshakeTimeout:    timeout / 3,
			MaxResponseHeaderBytes: mostAnswer,
			DisableCompression:     true,
		},
	}
}

// mostAnswer is how much is read of an answer, in bytes; nothing of it is used.
const mostAnswer = 64 << 10

// send sends an event once. nil = it was taken.
func (s *sender) send(ctx context.Context, e *store.Event) error {
	text := body(e)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.to.URL, bytes.NewReader(text))
	if err != nil {
		return ErrURL
	}
	timestamp := strconv.FormatInt(s.now().Unix(), 10)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "kith")
	request.Header.Set("Webhook-Id", e.Message)
	request.Header.Set("Webhook-Timestamp", timestamp)
	request.Header.Set("Webhook-Signature", sign(s.keys, e.Message, timestamp, text))
	answer, err := s.client.Do(request)
	if err != nil {
		if whole := (*url.Error)(nil); errors.As(err, &whole) {
			err = whole.Err // without the URL
		}
		return err
	}
	_, _ = io.CopyN(io.Discard, answer.Body, mostAnswer) // so that the connection can be used again
	_ = answer.Body.Close()
	if answer.StatusCode/100 != 2 {
		return &statusError{answer.StatusCode, retryAfter(answer.Header, s.now())}
	}
	return nil
}
