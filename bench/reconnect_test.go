package bench

import (
	"bytes"
	"cmp"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// BenchmarkCentrifugoReconnect resets all TCP connections to a single Kith node and to Centrifugo, in
// turns. The clients return 32 at a time without a pause, and neither server limits their rate. A
// server's CPU time includes the end of the old connections.
//
// Both check an HS256 token. With an open map, a client is back when it has the last positions of its
// four friends in range. Centrifugo takes their channels from the token and their positions from its
// memory; the backend that would choose those channels is not measured. In the background, a client
// has no view or subscription.
func BenchmarkCentrifugoReconnect(b *testing.B) {
	path := os.Getenv("KITH_BENCH_CENTRIFUGO")
	if path == "" {
		b.Skip("run make bench-reconnect")
	}
	clients, err := strconv.Atoi(cmp.Or(os.Getenv("CLIENTS"), "8000")) // this process opens two files for each
	require.True(b, err == nil && clients >= 2*perVillage, "CLIENTS must be a number from %d", 2*perVillage)
	t := newTown(clients, degree, 4, perVillage)
	sides := []*returners{{town: t, server: serveTown(b, t)}, {town: t, server: serveCentrifugo(b, path, ""), centrifugo: true}}
	for _, side := range sides {
		b.Cleanup(side.drop)
		side.reconnect(b, false)
		_, err := openAll(clients, func(i int) (*socket, error) { return nil, side.report(i) })
		require.NoError(b, err)
	}
	for _, state := range []string{"open", "closed"} {
		b.Run("map="+state, func(b *testing.B) {
			var seconds, cpu [2][]float64
			for range 3 {
				for k, side := range sides {
					took, used := side.reconnect(b, state == "open")
					seconds[k], cpu[k] = append(seconds[k], took.Seconds()), append(cpu[k], used.Seconds()*1e6/float64(clients))
				}
			}
			b.ReportMetric(0, "ns/op")
			for k, prefix := range []string{"", "centrifugo-"} {
				b.ReportMetric(median(seconds[k]), prefix+"return-s")
				b.ReportMetric(median(cpu[k]), prefix+"cpu-us/reconnect")
			}
			ours, theirs := median(cpu[0]), median(cpu[1])
			results.add(figure{Name: "CPU of a node per reconnect, map " + state, Unit: "µs", Value: ours, Peer: "Centrifugo", Than: theirs, Ratio: theirs / ours})
		})
	}
}

// returners is the clients of one server.
type returners struct {
	town       *town
	server     *process
	centrifugo bool
	sockets    []*socket
}

func (r *returners) drop() {
	for _, s := range r.sockets {
		if s != nil {
			_ = s.nc.(*net.TCPConn).SetLinger(0) // ports in TIME_WAIT would slow the later rounds
			_ = s.nc.Close()
		}
	}
}

// reconnect returns the time from the drop until all clients are back, and the server's CPU time.
func (r *returners) reconnect(b *testing.B, view bool) (took, cpu time.Duration) {
	connects, expected := make([][]byte, len(r.town.homes)), make([][]string, len(r.town.homes))
	for i := range connects {
		connects[i], expected[i] = r.connect(b, i, view)
	}
	before, start := threadsCPU(b, r.server.PID()), time.Now()
	r.drop()
	var err error
	r.sockets, err = openAll(len(connects), func(i int) (*socket, error) {
		s, err := dial(b.Context(), r.server.addr, i)
		if err != nil {
			return nil, err
		}
		return s, s.exchange(connects[i], expected[i]...)
	})
	took = time.Since(start)
	require.NoError(b, err)
	time.Sleep(500 * time.Millisecond) // work that a server has deferred counts too
	return took, threadsCPU(b, r.server.PID()) - before
}

// connect returns the first frame of user i, and the texts that the answers must contain.
func (r *returners) connect(b *testing.B, i int, view bool) (frame []byte, expected []string) {
	claims := jwt.MapClaims{"sub": publicID(presence.UserID(i + 1)), "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	var channels []string
	if view {
		for _, friend := range r.town.inRange(i) {
			channels = append(channels, fmt.Sprint("last:", publicID(friend)))
			expected = append(expected, fmt.Sprintf(`"user":%q`, publicID(friend)))
		}
	}
	if r.centrifugo && view {
		claims["channels"] = channels
	}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(benchSecret))
	require.NoError(b, err)
	if r.centrifugo {
		return fmt.Appendf(nil, `{"id":1,"connect":{"token":%q}}`, token), append(expected, `{"id":1,"connect"`)
	}
	return fmt.Appendf(nil, `{"type":"connect","device":"phone","token":%q,"rooms":true,"ping_s":300,"view":%t}`, token, view), append(expected, `{"type":"connected"`)
}

// report sends the position of user i, and waits for the acknowledgement.
func (r *returners) report(i int) error {
	fix, user := appendFix(nil, r.town.at(i, 0), 1, time.Now().UnixMilli()), publicID(presence.UserID(i+1))
	if r.centrifugo {
		return r.sockets[i].exchange(fmt.Appendf(nil, `{"id":2,"publish":{"channel":"last:%s","data":{"user":%q,%s}}`, user, user, fix[1:]), `{"id":2,"publish"`)
	}
	return r.sockets[i].exchange(fix, string(ackType))
}

// exchange sends a frame, and reads until each of the expected texts has arrived.
func (s *socket) exchange(frame []byte, expected ...string) error {
	if err := cmp.Or(s.nc.SetDeadline(time.Now().Add(20*time.Second)), s.send(frame)); err != nil {
		return err
	}
	for len(expected) > 0 {
		answer, err := s.next()
		if err != nil {
			return fmt.Errorf("waiting for %s: %w", expected, err)
		}
		expected = slices.DeleteFunc(expected, func(text string) bool { return bytes.Contains(answer, []byte(text)) })
	}
	return nil
}
