// Zones is kith with a careless durable actor, which ignores erasures. POST /{key}?add=N&user=U on
// ZONES_LISTEN adds to a zone's count, and answers with it. Without user, nothing is saved.
package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cmd/command"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
)

const zoneKind = actors.FirstAppKind

type visit struct {
	actors.Msg
	Add  int
	User presence.PublicID
}

type zone struct{ count int }

func (z *zone) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Began:
		z.count, _ = strconv.Atoi(string(m.State))
	case visit:
		if m.Add < 0 {
			panic("negative")
		}
		z.count += m.Add
		if m.User != "" {
			out.Call(actors.Save{State: []byte(strconv.Itoa(z.count)), Users: []presence.PublicID{m.User}})
		}
		out.Reply(out.Asker, z.count)
	}
}

func main() {
	spec := host.Spec{Kind: zoneKind, Name: "zone", New: func(uint64, time.Time) actors.Core { return &zone{} }}
	command.Main(node.Options{Kinds: []node.Kind{{Spec: spec, Scope: node.Durable}}, Messages: map[string]any{"visit": visit{}}}, serve)
}

func serve(ctx context.Context, n *node.Node) error {
	server := &http.Server{Addr: os.Getenv("ZONES_LISTEN"), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		add, _ := strconv.Atoi(r.FormValue("add"))
		count, err := n.Request(r.Context(), actors.Name{Kind: zoneKind, Key: r.URL.Path[1:]}, visit{Add: add, User: presence.PublicID(r.FormValue("user"))})
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprint(w, count)
	})}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	return server.ListenAndServe()
}
