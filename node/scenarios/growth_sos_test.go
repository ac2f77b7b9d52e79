package scenarios

import (
	"net/http"
	"time"
)

// witnessesCrowd is friendsCrowd, in which alice calls for help.
func witnessesCrowd(g *growth, size int) []operation {
	friendsCrowd(g, size)
	alice := g.user("alice")
	press := func(on bool) { g.ask("alice", http.MethodPost, "/v1/me/sos", msg{"on": on}) }
	press(true)
	return []operation{{
		name: "each friend sees the SOS", parts: size,
		do: func(int) {
			for i := range size {
				g.ask(crowdUser(i), http.MethodPut, "/v1/me/sos/seen/alice", nil)
				g.wait(100 * time.Millisecond)
			}
			g.wait(time.Duration(size) * 50 * time.Millisecond)
			alice.await("sos", func(m msg) bool { seen, _ := m["seen"].([]any); return len(seen) == size })
		},
		undo: func() { press(false); press(true); g.wait(time.Second); alice.seen = nil },
	}}
}
