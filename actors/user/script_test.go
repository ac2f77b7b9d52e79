package user_test

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/scripttest"
	"github.com/kith-nearby/kith/presence"
)

var rewrite = flag.Bool("rewrite", false, "write what the scripts answer into testdata")

// The effects of a Core and their order are its contract (A2). Each script has
// messages to one user, id 1, and below each the effects that it must answer.
// In those called cached_… the node has a location cache.
func TestScripts(t *testing.T) {
	scripttest.Run(t, *rewrite, func(t *testing.T) func(string) string {
		cfg := user.Default()
		cfg.Cached = strings.Contains(t.Name(), "/cached_")
		now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
		core := user.New(&cfg, 1, model.Session(now.UnixMicro()))
		return func(line string) string {
			c := scripttest.ParseCommand(t, line)
			now = now.Add(c.After)
			return strings.ReplaceAll(scripttest.Step(core, now, scriptMessage(t, c, now)), "v=1796040000", "v=…")
		}
	})
}

// scriptMessage reads "verb key=value…".
func scriptMessage(t *testing.T, c scripttest.Command, now time.Time) actors.Message {
	args, number := c.Args, c.Number
	ids := func(key string) (list []presence.UserID) {
		for _, n := range c.Numbers(key) {
			list = append(list, presence.UserID(n))
		}
		return list
	}
	nodes := func(key string) (set mesh.Nodes) {
		for _, n := range ids(key) {
			set.Add(mesh.Node(n))
		}
		return set
	}
	// north is a point that many metres north of the start.
	north := func() geo.Point { return geo.Offset(point(t, 37.5, 127), float64(number("north")), 0) }
	ts := presence.Millis(now.UnixMilli())
	friendship := model.Friendship{Friend: presence.UserID(number("friend")), Rev: number("rev")}
	switch c.Verb {
	case "attach":
		return &protocol.Attach{Conn: model.ConnID(number("conn")), Device: model.DeviceID(args["device"]), Radius: float32(number("radius"))}
	case "detach":
		return &protocol.Detach{Conn: model.ConnID(number("conn"))}
	case "fix":
		fix := model.Fix{At: north(), Seq: number("seq"), TS: ts - 1000*presence.Millis(number("ago")), Accuracy: float32(number("acc"))}
		return &protocol.Report{Batch: &model.Batch{User: 1, Device: model.DeviceID(args["device"]), Conn: model.ConnID(number("conn")), Fixes: []model.Fix{fix}}}
	case "still":
		return &protocol.Rest{Device: model.DeviceID(args["device"]), Conn: model.ConnID(number("conn"))}
	case "loaded":
		m := &protocol.FriendsLoaded{Self: "ann", AsOf: max(1, number("as-of"))}
		for _, id := range ids("friends") {
			m.Friends = append(m.Friends, model.Friendship{Friend: id, Public: presence.PublicID(fmt.Sprintf("u%d", id)), Rev: 1})
		}
		return m
	case "failed":
		return &protocol.FriendsLoaded{Err: fmt.Errorf("the database is away")}
	case "gone":
		return &protocol.FriendsLoaded{Gone: true}
	case "located":
		m := &protocol.Located{Online: ids("online"), Partial: args["partial"] == "true"}
		for _, n := range ids("at") {
			m.Nodes = append(m.Nodes, mesh.Node(n))
		}
		return m
	case "friend":
		return &protocol.FriendLoaded{Friendship: friendship, Friends: args["is"] == "true"}
	case "changed":
		return &protocol.FriendChanged{Friendship: friendship, Friends: args["is"] == "true", Reason: model.Unfriended}
	case "share":
		mode := modeNamed(t, args["mode"])
		return &protocol.ShareChanged{Friend: friendship.Friend, Share: model.Share{Mode: mode}, Rev: friendship.Rev}
	case "hello":
		c.Verb = "told"
		told := scriptMessage(t, c, now).(*protocol.Told)
		mode := modeNamed(t, args["mode"])
		return &protocol.Hello{Told: told, Share: model.Share{Mode: mode}, Rev: friendship.Rev, AsOf: number("as-of")}
	case "told":
		m := &protocol.Told{From: presence.UserID(number("from")), Node: mesh.Node(number("at")), Version: model.Version(number("v")), Radius: 8449, Heard: ts, Answer: args["answer"] == "true", Follows: args["follows"] == "true"}
		m.Kind = map[string]protocol.ToldKind{"not-shared": protocol.NotShared, "signed-off": protocol.SignedOff}[args["kind"]]
		if m.Kind == protocol.AtPosition {
			m.At = north()
			m.Position = &presence.Position{User: presence.PublicID(fmt.Sprintf("u%d", m.From)), At: m.At}
		}
		return m
	case "radius":
		return &protocol.SetRadius{Radius: float32(number("metres"))}
	case "tick":
		return &actors.Tick{}
	case "superseded":
		return &protocol.Superseded{Session: model.Session(number("session"))}
	case "fenced":
		return &protocol.Fenced{}
	case "erased":
		return &protocol.Erased{Ask: 5}
	case "resync":
		return &protocol.Resync{}
	case "displaced":
		return &protocol.Displaced{From: presence.UserID(number("from")), Version: model.Version(number("v"))}
	case "cache-lost":
		return &protocol.CacheLost{Since: ts - 1000*presence.Millis(number("ago"))}
	case "broke":
		return &protocol.LinksBroke{With: nodes("with")}
	case "died":
		return &protocol.NodesDied{Nodes: nodes("nodes")}
	}
	t.Fatalf("no such message: %q", c.Verb)
	return nil
}

func modeNamed(t *testing.T, name string) presence.Mode {
	mode, ok := map[string]presence.Mode{"exact": presence.Exact, "area": presence.Area, "none": presence.None}[name]
	require.True(t, ok, "no mode is called %q", name)
	return mode
}
