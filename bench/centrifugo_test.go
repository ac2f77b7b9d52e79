package bench

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// BenchmarkCentrifugo compares server CPU per fix with Centrifugo, under the load of
// BenchmarkEndToEnd. Centrifugo has a channel per user, subscribed by the friends in
// range only, and keeps no history. Kith computes distances and writes durable history.
//
// At saturation both servers combine writes, and Kith also skips superseded positions.
// The fixed rate shows the cost when neither can.
func BenchmarkCentrifugo(b *testing.B) {
	path := os.Getenv("KITH_BENCH_CENTRIFUGO")
	if path == "" {
		b.Skip("set KITH_BENCH_CENTRIFUGO to a Centrifugo binary, or run make bench-rivals")
	}
	node, rival := serveTown(b, newTown(e2eUsers, degree, 4, perVillage)), serveCentrifugo(b, path, "")
	nodeLoad := startLoad(b, node.addr)
	rivalLoad := startOrder(b, loadOrder{Addrs: []string{rival.addr}, Users: e2eUsers, Centrifugo: true})
	for _, c := range []struct {
		name, label string
		phase       loadPhase
	}{
		{"rate=5000", "at 5 000 fixes/s", loadPhase{Seconds: 2, Rate: 5000}},
		{"saturated", "at saturation", loadPhase{Seconds: 3, InFlight: inFlight}},
	} {
		b.Run(c.name, func(b *testing.B) {
			var ours, theirs series
			for range 3 {
				ours = append(ours, nodeLoad.measure(b, node.PID(), c.phase))
				theirs = append(theirs, rivalLoad.measure(b, rival.PID(), c.phase))
			}
			cpu, rivalCPU := ours.median(measured.cpuPerFix), theirs.median(measured.cpuPerFix)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(cpu, "cpu-us/fix")
			b.ReportMetric(rivalCPU, "centrifugo-cpu-us/fix")
			b.ReportMetric(ours.median(measured.rate), "fixes/s")
			b.ReportMetric(theirs.median(measured.rate), "centrifugo-fixes/s")
			b.ReportMetric(ours.median(measured.supersededPercent), "superseded-%")
			results.add(figure{
				Name: "CPU of a node per fix " + c.label + ", durable", Unit: "µs", Value: cpu,
				Peer: "Centrifugo, no history", Than: rivalCPU, Ratio: rivalCPU / cpu, Goal: "≥ 2 × peer", Met: rivalCPU >= 2*cpu,
			})
		})
	}
}

// serveCentrifugo starts Centrifugo on loopback, with its endpoints at Kith's paths. more is
// further settings. Channels in the namespace "last" give each new subscriber their last message.
func serveCentrifugo(b *testing.B, path, more string) *process {
	b.Helper()
	addr, config := freeAddress(b), filepath.Join(b.TempDir(), "centrifugo.yaml")
	host, port, _ := net.SplitHostPort(addr)
	settings := fmt.Sprintf(`
usage_stats: {disabled: true}
http_server: {address: %[1]q, internal_address: %[1]q, port: %s}
http_api: {disabled: true}
health: {enabled: true, handler_prefix: /readyz}
websocket: {handler_prefix: /v1/ws}
client: {token: {hmac_secret_key: %q}, ping_interval: 55s}
channel:
  without_namespace: {allow_publish_for_client: true, allow_subscribe_for_client: true}
  namespaces:
    - {name: last, allow_publish_for_client: true, history_size: 1, history_ttl: 10m, force_recovery: true, force_recovery_mode: cache, auto_cache_recover: true}
log: {level: warn}
`, host, port, benchSecret) + more
	if err := os.WriteFile(config, []byte(settings), 0o600); err != nil {
		b.Fatal(err)
	}
	cmd := exec.Command(path, "--config", config)
	cmd.Env = []string{} // variables would override the file
	p, err := servers.Launch(cmd, b.TempDir())
	if err == nil {
		err = p.Ready(b.Context(), func() bool { return servers.Status(b.Context(), "http://"+addr+"/readyz") == http.StatusOK })
	}
	if err != nil {
		b.Fatal(err)
	}
	return stopAtEnd(b, &process{Process: p, addr: addr})
}

// enterCentrifugo connects user i with server-side subscriptions to the friends in range.
func enterCentrifugo(s *socket, t *town, i int) error {
	var channels []string
	for _, friend := range t.inRange(i) {
		channels = append(channels, fmt.Sprint("u", uint64(friend)))
	}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{
		"sub": publicID(presence.UserID(i + 1)), "channels": channels,
	}).SignedString([]byte(benchSecret))
	if err != nil {
		return err
	}
	if err := s.send(fmt.Appendf(nil, `{"id":1,"connect":{"token":%q}}`, token)); err != nil {
		return err
	}
	answer, err := s.next()
	if err == nil && !bytes.HasPrefix(answer, []byte(`{"id":1,"connect"`)) {
		err = fmt.Errorf("connect was answered by %s", answer)
	}
	return err
}

// appendPublish appends a command that publishes a fix of user i. Its id is the fix's seq.
func appendPublish(b []byte, i int, at geo.Point, seq uint64, ts int64) []byte {
	b = strconv.AppendUint(append(b, `{"id":`...), seq, 10)
	b = strconv.AppendInt(append(b, `,"publish":{"channel":"u`...), int64(i+1), 10)
	return append(appendFix(append(b, `","data":`...), at, seq, ts), "}}"...)
}

// onCentrifugo handles a frame, which has one message per line.
func (c *loadClient) onCentrifugo(frame []byte, now time.Duration) {
	for line := range bytes.SplitSeq(frame, []byte("\n")) {
		if user, rest, ok := numberAfter(line, []byte(`{"push":{"channel":"u`)); ok {
			ts, _, _ := numberAfter(rest, tsKey)
			c.shown(user, ts, now)
		} else if seq, rest, ok := numberAfter(line, []byte(`{"id":`)); ok && bytes.HasPrefix(rest, []byte(`,"publish"`)) {
			c.onAck(uint64(seq), now)
		} else if string(line) != "{}" || c.send(line) != nil { // ping and pong
			c.l.refuse(string(line))
		}
	}
}
