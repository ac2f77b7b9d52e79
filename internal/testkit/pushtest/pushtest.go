// Package pushtest runs a push service on loopback. It decrypts each message (RFC 8291) and
// verifies its VAPID token (RFC 8292) with the standard library alone, and fails the test if
// either is wrong. A node needs push.private to reach it.
package pushtest

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/kith-nearby/kith/internal/model"
)

const (
	patience    = 30 * time.Second
	maxBody     = 4096 // the size that every push service must accept; RFC 8030, section 7.2
	maxMessages = 1024 // unread, per browser
)

var base64url = base64.RawURLEncoding

// Service is a push service that stops at the end of the test.
type Service struct {
	t       testing.TB
	key     string
	mux     *http.ServeMux
	url     string
	closing chan struct{}
}

// Start starts a service that accepts messages signed for publicKey, an applicationServerKey.
func Start(t testing.TB, publicKey string) *Service {
	return StartOn(t, publicKey, func(h http.Handler) string {
		server := httptest.NewServer(h)
		t.Cleanup(server.Close)
		return server.URL
	})
}

// StartOn is Start on the caller's server: serve runs a handler and returns its URL.
func StartOn(t testing.TB, publicKey string, serve func(http.Handler) (url string)) *Service {
	s := &Service{t: t, key: publicKey, mux: http.NewServeMux(), closing: make(chan struct{})}
	s.url = serve(s.mux)
	t.Cleanup(func() { close(s.closing) })
	return s
}

// Browser is one subscription at a Service.
type Browser struct {
	Subscription model.PushSubscription

	service  *Service
	key      *ecdh.PrivateKey
	auth     []byte
	messages chan Message

	mu      sync.Mutex
	answers []Answer
}

// Message is a valid request, whatever its answer was.
type Message struct {
	Payload string // decrypted, without padding
	Length  int    // of the encrypted body
	TTL     time.Duration
	Urgency string
	Contact string // the token's sub
}

// Answer is a response to one request.
type Answer struct {
	Body   string
	Status int
	Header http.Header
	Hang   bool // send no response
}

// NewBrowser returns a subscription with a new endpoint and new keys.
func (s *Service) NewBrowser() *Browser {
	key, _ := ecdh.P256().GenerateKey(rand.Reader) // crypto/rand does not fail
	b := &Browser{service: s, key: key, auth: make([]byte, 16), messages: make(chan Message, maxMessages)}
	_, _ = rand.Read(b.auth)
	path := "/" + rand.Text()
	b.Subscription = model.PushSubscription{
		Endpoint: s.url + path, P256DH: base64url.EncodeToString(key.PublicKey().Bytes()), Auth: base64url.EncodeToString(b.auth),
	}
	s.mux.HandleFunc(path, b.serve)
	return b
}

// Answer queues the responses to the next requests. All others get 201.
func (b *Browser) Answer(answers ...Answer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.answers = append(b.answers, answers...)
}

// Next waits for the next message, and fails the test if none arrives.
func (b *Browser) Next() Message {
	b.service.t.Helper()
	select {
	case m := <-b.messages:
		return m
	case <-time.After(patience):
		b.service.t.Fatal("pushtest: no message arrived")
		return Message{}
	}
}

// Unread returns the number of messages that Next has not returned yet.
func (b *Browser) Unread() int { return len(b.messages) }

func (b *Browser) serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	if err != nil {
		return // the sender has stopped
	}
	m, err := b.check(r, body)
	if err != nil {
		b.service.t.Errorf("pushtest: %v", err)
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	answer := Answer{Status: http.StatusCreated}
	b.mu.Lock()
	if len(b.answers) > 0 {
		answer, b.answers = b.answers[0], b.answers[1:]
	}
	b.mu.Unlock()
	select {
	case b.messages <- m:
	default:
		b.service.t.Error("pushtest: too many unread messages")
	}
	if answer.Hang {
		select {
		case <-r.Context().Done():
		case <-b.service.closing:
		}
		panic(http.ErrAbortHandler)
	}
	maps.Copy(w.Header(), answer.Header)
	w.WriteHeader(answer.Status)
	_, _ = io.WriteString(w, answer.Body)
}

func (b *Browser) check(r *http.Request, body []byte) (m Message, err error) {
	seconds, err := strconv.ParseUint(r.Header.Get("TTL"), 10, 31)
	m = Message{Length: len(body), TTL: time.Duration(seconds) * time.Second, Urgency: r.Header.Get("Urgency")}
	switch {
	case err != nil:
		return m, fmt.Errorf("the TTL header: %w", err)
	case r.Method != http.MethodPost || r.Header.Get("Content-Encoding") != "aes128gcm" || len(body) > maxBody:
		return m, errors.New("not a POST of at most 4096 bytes in aes128gcm")
	case !slices.Contains([]string{"", "very-low", "low", "normal", "high"}, m.Urgency):
		return m, fmt.Errorf("unknown urgency %q", m.Urgency)
	}
	if m.Contact, err = verify(r.Header.Get("Authorization"), b.service.key, b.service.url, time.Now()); err != nil {
		return m, err
	}
	payload, err := decrypt(body, b.key, b.auth)
	m.Payload = string(payload)
	return m, err
}
