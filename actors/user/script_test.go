package user_test

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

var rewrite = flag.Bool("rewrite", false, "write what the scripts answer into testdata")

// The effects of a Core and their order are its contract (A2). Each script has
// messages to one user, id 1, and below each the effects that it must answer.
// In those called cached_… the node has a location cache.
func TestScripts(t *testing.T) {
	actorstest.RunScripts(t, *rewrite, func(t *testing.T) func(string) string {
		cfg := user.Default()
		cfg.Cached = strings.Contains(t.Name(), "/cached_")
		now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
		core := user.New(&cfg, 1, model.Session(now.UnixMicro()))
		return func(line string) string {
			c := actorstest.ParseCommand(t, line)
			now = now.Add(c.After)
			return strings.ReplaceAll(actorstest.Step(core, now, scriptMessage(t, c, now)), "v=1796040000", "v=…")
		}
	})
}

// scriptMessage reads "verb key=value…".
func scriptMessage(t *testing.T, c actorstest.Command, now time.Time) actors.Message {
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
		return &actors.Attach{Conn: model.ConnID(number("conn")), Device: model.DeviceID(args["device"]), Radius: float32(number("radius"))}
	case "detach":
		return &actors.Detach{Conn: model.ConnID(number("conn"))}
	case "fix":
		fix := model.Fix{At: north(), Seq: number("seq"), TS: ts - 1000*presence.Millis(number("ago")), Accuracy: float32(number("acc"))}
		return &actors.Report{Batch: &model.Batch{User: 1, Device: model.DeviceID(args["device"]), Conn: model.ConnID(number("conn")), Fixes: []model.Fix{fix}}}
	case "still":
		return &actors.Rest{Device: model.DeviceID(args["device"]), Conn: model.ConnID(number("conn"))}
	case "loaded":
		m := &actors.FriendsLoaded{Self: "ann", AsOf: max(1, number("as-of"))}
		for _, id := range ids("friends") {
			m.Friends = append(m.Friends, model.Friendship{Friend: id, Public: presence.PublicID(fmt.Sprintf("u%d", id)), Rev: 1})
		}
		return m
	case "failed":
		return &actors.FriendsLoaded{Err: fmt.Errorf("the database is away")}
	case "gone":
		return &actors.FriendsLoaded{Gone: true}
	case "located":
		m := &actors.Located{Online: ids("online"), Partial: args["partial"] == "true"}
		for _, n := range ids("at") {
			m.Nodes = append(m.Nodes, mesh.Node(n))
		}
		return m
	case "friend":
		return &actors.FriendLoaded{Friendship: friendship, Friends: args["is"] == "true"}
	case "changed":
		return &actors.FriendChanged{Friendship: friendship, Friends: args["is"] == "true", Reason: model.Unfriended}
	case "share":
		mode := modeNamed(t, args["mode"])
		return &actors.ShareChanged{Friend: friendship.Friend, Share: model.Share{Mode: mode}, Rev: friendship.Rev}
	case "hello":
		c.Verb = "told"
		told := scriptMessage(t, c, now).(*actors.Told)
		mode := modeNamed(t, args["mode"])
		return &actors.Hello{Told: told, Share: model.Share{Mode: mode}, Rev: friendship.Rev, AsOf: number("as-of")}
	case "told":
		m := &actors.Told{From: presence.UserID(number("from")), Node: mesh.Node(number("at")), Version: model.Version(number("v")), Radius: 8449, Heard: ts, Answer: args["answer"] == "true", Follows: args["follows"] == "true"}
		m.Kind = map[string]actors.ToldKind{"not-shared": actors.NotShared, "signed-off": actors.SignedOff}[args["kind"]]
		if m.Kind == actors.AtPosition {
			m.At = north()
			m.Position = &presence.Position{User: presence.PublicID(fmt.Sprintf("u%d", m.From)), At: m.At}
		}
		return m
	case "radius":
		return &actors.SetRadius{Radius: float32(number("metres"))}
	case "tick":
		return &actors.Tick{}
	case "superseded":
		return &actors.Superseded{Session: model.Session(number("session"))}
	case "fenced":
		return &actors.Fenced{}
	case "erased":
		return &actors.Erased{Ask: 5}
	case "resync":
		return &actors.Resync{}
	case "displaced":
		return &actors.Displaced{From: presence.UserID(number("from")), Version: model.Version(number("v"))}
	case "cache-lost":
		return &actors.CacheLost{Since: ts - 1000*presence.Millis(number("ago"))}
	case "broke":
		return &actors.LinksBroke{With: nodes("with")}
	case "died":
		return &actors.NodesDied{Nodes: nodes("nodes")}
	}
	t.Fatalf("no such message: %q", c.Verb)
	return nil
}

func modeNamed(t *testing.T, name string) presence.Mode {
	mode, ok := map[string]presence.Mode{"exact": presence.Exact, "area": presence.Area, "none": presence.None}[name]
	require.True(t, ok, "no mode is called %q", name)
	return mode
}
