package scenarios

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

// pushServices stands in for Google's token service, FCM and APNs, over HTTP/2. Device tokens with
// "gone" are unregistered, and those with "bad" invalid. FCM passes messages for "ipad" on to APNs.
type pushServices struct {
	t      *testing.T
	server *httptest.Server
	google *rsa.PrivateKey
	apple  *ecdsa.PrivateKey

	mu          sync.Mutex
	accepted    []string // service, device token and title
	tokens      []string // the credentials that were issued or used, without repeats
	connections map[string]bool
	goAway      bool // each response ends its connection with GOAWAY
	failing     bool // the next message to APNs gets 503
	noAPNsKey   bool // FCM refuses messages for "ipad"
	// kept is what each device would get after being offline: both services keep one notification.
	kept map[string]phoneNotice
}

// phoneNotice is a notification as a phone presents it.
type phoneNotice struct {
	text   string // the title and the body
	urgent bool   // it sounds, and has the channel or the interruption level of an SOS
	hours  int    // for which the service keeps it
}

type noticeText struct{ Title, Body string }

func (n noticeText) String() string { return strings.TrimSuffix(n.Title+" / "+n.Body, " / ") }

type applePayload struct {
	APS struct {
		Alert noticeText
		Sound string
		Level string `json:"interruption-level"`
	}
}

func (p applePayload) notice(expiration string) phoneNotice {
	expires, _ := strconv.ParseInt(expiration, 10, 64)
	return phoneNotice{p.APS.Alert.String(), p.APS.Sound != "" && p.APS.Level == "time-sensitive", wholeHours(time.Until(time.Unix(expires, 0)))}
}

func wholeHours(d time.Duration) int { return int(d.Round(time.Hour).Hours()) }

func newPushServices(t *testing.T) *pushServices {
	s := &pushServices{t: t, connections: map[string]bool{}, kept: map[string]phoneNotice{}}
	var err error
	s.google, err = rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	s.apple, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	mux := http.NewServeMux()
	mux.HandleFunc("POST /token", s.token)
	mux.HandleFunc("POST /v1/projects/app/messages:send", s.fcm)
	mux.HandleFunc("POST /3/device/{token}", s.apns)
	s.server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, 2, r.ProtoMajor)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.connections[r.RemoteAddr] = true; s.goAway {
			w.Header().Set("Connection", "close")
		}
		mux.ServeHTTP(w, r)
	}))
	s.server.EnableHTTP2 = true
	s.server.StartTLS()
	t.Cleanup(s.server.Close)
	return s
}

func (s *pushServices) token(w http.ResponseWriter, r *http.Request) {
	claims := jwt.MapClaims{}
	_, err := jwt.ParseWithClaims(r.FormValue("assertion"), claims, func(*jwt.Token) (any, error) { return &s.google.PublicKey, nil },
		jwt.WithValidMethods([]string{"RS256"}), jwt.WithIssuer("sender@example.org"), jwt.WithAudience(s.server.URL+"/token"), jwt.WithExpirationRequired(), jwt.WithIssuedAt())
	assert.NoError(s.t, err)
	assert.Equal(s.t, "urn:ietf:params:oauth:grant-type:jwt-bearer", r.FormValue("grant_type"))
	assert.Equal(s.t, "https://www.googleapis.com/auth/firebase.messaging", claims["scope"])
	s.tokens = append(s.tokens, "google")
	_, _ = io.WriteString(w, `{"access_token":"granted","expires_in":3599}`)
}

// payload decodes a body within the size limit of both services.
func (s *pushServices) payload(r *http.Request, into any) {
	body, err := io.ReadAll(r.Body)
	if err != nil { // the test has killed the sender
		panic(http.ErrAbortHandler)
	}
	assert.LessOrEqual(s.t, len(body), 4096)
	assert.NoError(s.t, json.Unmarshal(body, into))
}

func (s *pushServices) fcm(w http.ResponseWriter, r *http.Request) {
	var in struct {
		Message struct {
			Token        string
			Notification noticeText
			Data         map[string]string
			Android      struct {
				Priority, TTL string
				Notification  struct {
					Sound   string
					Channel string `json:"channel_id"`
				}
			}
			APNS struct {
				Headers map[string]string
				Payload applePayload
			}
		}
	}
	s.payload(r, &in)
	m := &in.Message
	assert.Equal(s.t, []string{"Bearer granted", "HIGH"}, []string{r.Header.Get("Authorization"), m.Android.Priority})
	assert.Contains(s.t, m.Data["kith"], `"type":`)
	switch m.Token {
	case "gone":
		http.Error(w, `{"error":{"code":404,"details":[{"@type":"type.googleapis.com/google.firebase.fcm.v1.FcmError","errorCode":"UNREGISTERED"}]}}`, http.StatusNotFound)
	case "bad":
		http.Error(w, `{"error":{"code":400,"details":[{"errorCode":"INVALID_ARGUMENT"}]}}`, http.StatusBadRequest)
	case "ipad":
		if s.noAPNsKey {
			http.Error(w, `{"error":{"code":401,"details":[{"errorCode":"THIRD_PARTY_AUTH_ERROR"}]}}`, http.StatusUnauthorized)
			return
		}
		s.kept[m.Token] = m.APNS.Payload.notice(m.APNS.Headers["apns-expiration"])
	default:
		ttl, err := time.ParseDuration(m.Android.TTL)
		assert.NoError(s.t, err)
		s.kept[m.Token] = phoneNotice{m.Notification.String(), m.Android.Notification.Sound != "" && m.Android.Notification.Channel == "sos", wholeHours(ttl)}
		s.accepted = append(s.accepted, "fcm "+m.Token+" "+m.Notification.Title)
	}
}

func (s *pushServices) apns(w http.ResponseWriter, r *http.Request) {
	var in applePayload
	s.payload(r, &in)
	credential := strings.TrimPrefix(r.Header.Get("Authorization"), "bearer ")
	token, err := jwt.Parse(credential, func(*jwt.Token) (any, error) { return &s.apple.PublicKey, nil },
		jwt.WithValidMethods([]string{"ES256"}), jwt.WithIssuer("TEAM123456"), jwt.WithIssuedAt())
	if assert.NoError(s.t, err) && !slices.Contains(s.tokens, credential) {
		assert.Equal(s.t, "KEY1234567", token.Header["kid"])
		s.tokens = append(s.tokens, credential)
	}
	assert.Equal(s.t, []string{"org.example.app", "alert"}, []string{r.Header.Get("Apns-Topic"), r.Header.Get("Apns-Push-Type")})
	assert.LessOrEqual(s.t, len(r.Header.Get("Apns-Collapse-Id")), 64)
	switch device := r.PathValue("token"); {
	case device == "gone-ios":
		http.Error(w, `{"reason":"Unregistered"}`, http.StatusGone)
	case device == "bad-ios":
		http.Error(w, `{"reason":"BadDeviceToken"}`, http.StatusBadRequest)
	case s.failing:
		s.failing = false
		http.Error(w, `{"reason":"ServiceUnavailable"}`, http.StatusServiceUnavailable)
	default:
		s.kept[device] = in.notice(r.Header.Get("Apns-Expiration"))
		s.accepted = append(s.accepted, "apns "+device+" "+in.APS.Alert.Title)
	}
}

// environment writes the example's credentials, and returns its settings.
func (s *pushServices) environment(dir string) []string {
	write := func(name string, content []byte) string {
		require.NoError(s.t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
		return filepath.Join(dir, name)
	}
	private := func(key any) []byte {
		der, err := x509.MarshalPKCS8PrivateKey(key)
		require.NoError(s.t, err)
		return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	}
	account, err := json.Marshal(msg{"project_id": "app", "client_email": "sender@example.org", "private_key": string(private(s.google)), "token_uri": s.server.URL + "/token"})
	require.NoError(s.t, err)
	return []string{
		"NODE_EXTRA_CA_CERTS=" + write("ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.server.Certificate().Raw})),
		"FCM_URL=" + s.server.URL, "FCM_CREDENTIALS=" + write("account.json", account),
		"APNS_URL=" + s.server.URL, "APNS_KEY=" + write("key.p8", private(s.apple)), "APNS_KEY_ID=KEY1234567", "APNS_TEAM_ID=TEAM123456", "APNS_TOPIC=org.example.app",
	}
}

func (s *pushServices) locked(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

// notifyExample is a process of examples/notify.mjs.
type notifyExample struct {
	*pushServices
	address, devices string
	out              *nodetest.Buffer
	kill             func()
}

const annsPhones = `{"ann":[{"service":"fcm","token":"ipad"}, {"service":"fcm","token":"pixel"}, {"service":"apns","token":"iphone"}]}`

func newNotifyExample(t *testing.T, devices string) *notifyExample {
	servers.Need(t, "node")
	t.Parallel()
	e := &notifyExample{pushServices: newPushServices(t), devices: filepath.Join(t.TempDir(), "devices.json"), kill: func() {}}
	require.NoError(t, os.WriteFile(e.devices, []byte(devices), 0o600))
	e.restart()
	return e
}

func (e *notifyExample) restart() {
	const program = "../../examples/notify.mjs"
	e.kill()
	_, err := os.Stat(program) // makes the test cache depend on the file
	require.NoError(e.t, err)
	e.address, err = port.Spare()
	require.NoError(e.t, err)
	_, number, err := net.SplitHostPort(e.address)
	require.NoError(e.t, err)
	cmd := exec.CommandContext(e.t.Context(), "node", program)
	cmd.Env = slices.Concat(os.Environ(), e.environment(filepath.Dir(e.devices)), []string{"SECRET=" + webhookSecret, "PORT=" + number, "DEVICES=" + e.devices})
	e.out = &nodetest.Buffer{}
	cmd.Stdout, cmd.Stderr = e.out, e.out
	require.NoError(e.t, cmd.Start())
	e.kill = func() { _, _ = cmd.Process.Kill(), cmd.Wait() }
	e.t.Cleanup(e.kill)
	eventually(e.t, func() bool { return strings.Contains(e.out.String(), "listening") }, e.out)
}

// tell sends the webhook with a notification for ann. It must be accepted, or Kith would hold back the next.
func (e *notifyExample) tell(id int, notification msg) {
	e.t.Helper()
	body, err := json.Marshal(msg{"type": "notification", "data": msg{"user": "ann", "notification": notification}})
	require.NoError(e.t, err)
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(webhookSecret, "whsec_"))
	require.NoError(e.t, err)
	mac, now := hmac.New(sha256.New, key), time.Now().Unix()
	fmt.Fprintf(mac, "%d.%d.%s", id, now, body)
	r, err := http.NewRequest(http.MethodPost, "http://"+e.address, strings.NewReader(string(body)))
	require.NoError(e.t, err)
	r.Close = true
	r.Header = http.Header{"Webhook-Id": {fmt.Sprint(id)}, "Webhook-Timestamp": {fmt.Sprint(now)}, "Webhook-Signature": {"v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))}}
	response, err := http.DefaultClient.Do(r)
	require.NoError(e.t, err)
	require.NoError(e.t, response.Body.Close())
	require.Equal(e.t, http.StatusNoContent, response.StatusCode, e.out)
}

func (e *notifyExample) keeps(want phoneNotice, devices ...string) {
	e.t.Helper()
	require.EventuallyWithT(e.t, func(t *assert.CollectT) {
		for _, device := range devices {
			e.locked(func() { assert.Equal(t, want, e.kept[device], device) })
		}
	}, time.Minute, 10*time.Millisecond)
}

func sosNotification(user string, on bool) msg { return msg{"type": "sos", "user": user, "on": on} }

func TestNotifications_TheExampleKeepsAnSOSForAnOfflinePhone(t *testing.T) {
	e, all := newNotifyExample(t, annsPhones), []string{"ipad", "pixel", "iphone"}
	arrival := msg{"type": "place", "user": "di", "name": "Home", "event": "arrived"}
	e.tell(1, sosNotification("bob", true))
	e.tell(2, arrival)
	e.keeps(phoneNotice{"SOS: bob needs help / di arrived at Home", true, 24}, all...)
	e.restart()
	e.tell(3, sosNotification("cy", true))
	e.keeps(phoneNotice{"SOS: cy and bob need help", true, 24}, all...)
	e.tell(4, sosNotification("bob", false))
	e.keeps(phoneNotice{"SOS: cy needs help / bob's SOS has ended", true, 24}, all...)
	e.tell(1, sosNotification("bob", true)) // a repeated webhook
	e.tell(5, sosNotification("cy", false))
	e.tell(6, arrival)
	e.keeps(phoneNotice{"di arrived at Home / cy's SOS has ended. bob's SOS has ended", false, 1}, all...)

	name := strings.Repeat("𝔅", 62) // all names together would exceed the size limit
	for i := range 20 {
		e.tell(10+i, msg{"type": "sos", "user": fmt.Sprintf("%0128d", i), "user_name": fmt.Sprint(name, i), "on": i%2 == 1})
	}
	e.keeps(phoneNotice{fmt.Sprintf("SOS: %s19, %[1]s17, and 8 more need help / %[1]s18's SOS has ended. %[1]s16's SOS has ended", name), true, 24}, all...)
}

func TestNotifications_TheExampleRetriesEachDeviceSeparately(t *testing.T) {
	e, call := newNotifyExample(t, annsPhones), phoneNotice{"SOS: bob needs help", true, 24}
	e.locked(func() { e.noAPNsKey = true })
	e.tell(1, sosNotification("bob", true))
	eventually(t, func() bool { return strings.Contains(e.out.String(), "THIRD_PARTY_AUTH_ERROR") }, e.out)
	e.tell(2, sosNotification("bob", false))
	e.keeps(phoneNotice{"bob's SOS has ended", false, 24}, "pixel", "iphone")
	e.tell(3, sosNotification("bob", true))
	e.keeps(call, "pixel", "iphone")
	e.restart()
	e.locked(func() { e.noAPNsKey = false })
	e.keeps(call, "ipad")
}

func TestNotifications_TheExampleSendsToFCMAndAPNs(t *testing.T) {
	s := newNotifyExample(t, `{"eve":[{"service":"fcm","token":"eve"}], "ann":[
		{"service":"fcm","token":"pixel"}, {"service":"fcm","token":"gone"}, {"service":"fcm","token":"bad"},
		{"service":"apns","token":"iphone"}, {"service":"apns","token":"gone-ios"}, {"service":"apns","token":"bad-ios"}]}`)
	address, devices, out := s.address, s.devices, s.out

	forged, err := http.Post("http://"+address, "application/json", strings.NewReader(`{"type":"notification","data":{"user":"eve"}}`))
	require.NoError(t, err)
	require.NoError(t, forged.Body.Close())
	require.Equal(t, http.StatusUnauthorized, forged.StatusCode)

	tw, sender, name := newTown(t, notificationsTo("http://"+address)), strings.Repeat("b", 128), strings.Repeat("𝔅", 64)
	tw.befriend("ann", sender)
	tw.ask(sender, http.MethodPut, "/v1/me", msg{"name": name})
	// After a timeout on a busy machine, a message may arrive twice.
	sos := func(on bool, title string) {
		tw.ask(sender, http.MethodPost, "/v1/me/sos", msg{"on": on})
		eventually(t, func() (done bool) {
			s.locked(func() {
				done = slices.Equal([]string{"apns iphone " + title, "fcm pixel " + title}, slices.Compact(slices.Sorted(slices.Values(s.accepted))))
			})
			return done && tw.metric("kith_webhook_waiting") == 0
		}, out)
		s.locked(func() { s.accepted = nil })
	}
	s.locked(func() { s.failing = true })
	sos(true, "SOS: "+name+" needs help")
	eventually(t, func() bool { return strings.Count(out.String(), " for ann by ") >= 6 }, out)
	require.Equal(t, 1, strings.Count(out.String(), "by fcm: sent"), "the retry was for the iPhone alone: %s", out)
	require.Contains(t, out.String(), "APNs answered 400 BadDeviceToken")
	left, err := os.ReadFile(devices)
	require.NoError(t, err)
	require.NotContains(t, string(left), "gone")
	require.Equal(t, 2, strings.Count(string(left), "bad"))

	var before int
	s.locked(func() { s.goAway, before = true, len(s.connections) })
	sos(false, name+"'s SOS has ended")
	tw.later(time.Minute)
	sos(true, "SOS: "+name+" needs help")
	s.locked(func() {
		require.Greater(t, len(s.connections), before)
		require.Len(t, slices.Compact(slices.Sorted(slices.Values(s.tokens))), 2, "one for each service")
	})
}
