package socket

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

type asyncSchema struct {
	Dependencies map[string][]string // only of pairs that require each other
	Ref          string              `yaml:"$ref"`
	Const        any                 `yaml:"const"`
	Enum         []string
	Required     []string
	Properties   map[string]asyncSchema
	Items        *asyncSchema
	Examples     []any
}

type asyncRef struct {
	Ref string `yaml:"$ref"`
}

type asyncAPI struct {
	AsyncAPI   string `yaml:"asyncapi"`
	Channels   map[string]struct{ Messages map[string]asyncRef }
	Operations map[string]struct{ Messages []asyncRef }
	Components struct {
		Messages map[string]struct {
			Payload  asyncSchema
			Examples []struct{ Payload map[string]any }
		}
		Schemas map[string]asyncSchema
	}
	CloseCodes map[string]string `yaml:"x-close-codes"`
}

func loadAsyncAPI(t *testing.T) *asyncAPI {
	t.Helper()
	raw, err := os.ReadFile("../../../docs/asyncapi.yaml")
	require.NoError(t, err)
	var doc asyncAPI
	require.NoError(t, yaml.Unmarshal(raw, &doc))
	require.Equal(t, "3.0.0", doc.AsyncAPI)
	var whole map[string]any
	require.NoError(t, yaml.Unmarshal(raw, &whole))
	for _, ref := range regexp.MustCompile(`'#/([^']+)'`).FindAllStringSubmatch(string(raw), -1) {
		at := any(whole)
		for _, step := range strings.Split(ref[1], "/") {
			m, ok := at.(map[string]any)
			require.True(t, ok && m[step] != nil, "%s leads nowhere", ref[1])
			at = m[step]
		}
	}
	return &doc
}

// resolve follows a $ref into the schemas.
func (d *asyncAPI) resolve(s asyncSchema) asyncSchema {
	if name, ok := strings.CutPrefix(s.Ref, "#/components/schemas/"); ok {
		return d.Components.Schemas[name]
	}
	return s
}

// messages are the payloads of an operation, by name of the message.
func (d *asyncAPI) messages(operation string) map[string]asyncSchema {
	out := map[string]asyncSchema{}
	for _, ref := range d.Operations[operation].Messages {
		name := strings.TrimPrefix(ref.Ref, "#/channels/socket/messages/")
		out[name] = d.Components.Messages[name].Payload
	}
	return out
}

// sample is a message with every member that the schema has.
func (d *asyncAPI) sample(t *testing.T, s asyncSchema) map[string]any {
	out := map[string]any{}
	for name, p := range s.Properties {
		p = d.resolve(p)
		if p.Const != nil {
			out[name] = p.Const
			continue
		}
		require.NotEmpty(t, p.Examples, "%s has no example", name)
		out[name] = p.Examples[0]
	}
	return out
}

func decodes(t *testing.T, message map[string]any) (wire.Frame, *wire.Error) {
	t.Helper()
	b, err := json.Marshal(message)
	require.NoError(t, err)
	var f wire.Frame
	bad := wire.Decode(b, &f)
	if bad == nil && f.Type == wire.Fix {
		_, bad = wire.Checker{Now: edgetest.TrackerNow, SeqRequired: true}.Fix(&f.Fix)
	}
	for i := 0; bad == nil && i < len(f.Fixes); i++ {
		if bad = f.Fixes[i].Err; bad == nil {
			_, bad = wire.Checker{Now: edgetest.TrackerNow, SeqRequired: true}.Fix(&f.Fixes[i].Raw)
		}
	}
	if bad == nil && f.Type == wire.Still && f.Fix.Has&(wire.FixLat|wire.FixLng) != 0 {
		_, bad = wire.Checker{Now: edgetest.TrackerNow}.Fix(&f.Fix)
	}
	return f, bad
}

func TestHT8_AsyncAPIClientMessagesAreWhatTheWireReads(t *testing.T) {
	doc := loadAsyncAPI(t)
	types := map[string]bool{}
	for name, s := range doc.messages("fromClient") {
		sample := doc.sample(t, s)
		f, bad := decodes(t, sample)
		require.Nil(t, bad, name)
		require.Equal(t, sample["type"], f.Type.String())
		require.True(t, strings.HasPrefix(name, f.Type.String()), name)
		types[f.Type.String()] = true
		for member := range sample {
			less := maps.Clone(sample)
			delete(less, member)
			_, bad := decodes(t, less)
			require.Equal(t, slices.Contains(s.Required, member) || s.Dependencies[member] != nil, bad != nil, "%s without %s", name, member)
			if name == "pong" || member == "data" || member == "card" { // any JSON, or any object
				continue
			}
			wrong := maps.Clone(sample)
			wrong[member] = map[string]any{"no": "value"}
			_, bad = decodes(t, wrong)
			require.NotNil(t, bad, "the wire does not look at %s of %s", member, name)
		}
		for member, p := range s.Properties {
			for _, value := range p.Enum {
				sample[member] = value
				_, bad := decodes(t, sample)
				require.Nil(t, bad, "%s %s %s", name, member, value)
			}
		}
	}
	require.Len(t, types, int(wire.TypeCount())-1)
}

// The examples are the frames of docs/websocket.md.
func TestHT8_AsyncAPIExamplesAreValidFrames(t *testing.T) {
	doc := loadAsyncAPI(t)
	fromClient := doc.messages("fromClient")
	for name, message := range doc.Components.Messages {
		require.NotEmpty(t, message.Examples, name)
		for _, example := range message.Examples {
			doc.requireConforms(t, name, message.Payload, example.Payload)
			if _, sent := fromClient[name]; !sent {
				continue
			}
			f, bad := decodes(t, example.Payload)
			require.Nil(t, bad, name)
			require.Equal(t, example.Payload["type"], f.Type.String())
		}
	}
}

// requireConforms checks the members of a value, and those values that the schema enumerates.
func (d *asyncAPI) requireConforms(t *testing.T, name string, s asyncSchema, value any) {
	t.Helper()
	switch s = d.resolve(s); {
	case s.Const != nil:
		require.Equal(t, s.Const, value, name)
	case s.Enum != nil:
		require.Contains(t, s.Enum, value, name)
	case s.Items != nil:
		for _, item := range value.([]any) {
			d.requireConforms(t, name, *s.Items, item)
		}
	case s.Properties != nil:
		object := value.(map[string]any)
		require.Subset(t, slices.Collect(maps.Keys(object)), s.Required, name)
		for member, v := range object {
			require.Contains(t, s.Properties, member, name)
			d.requireConforms(t, name+"."+member, s.Properties[member], v)
		}
	}
}

// serverFrames are frames of each kind, as full and as empty as they can be.
func serverFrames() map[string][2][]byte {
	u := presence.Unset()
	near := func(measured float32, entered bool) []model.Near {
		return []model.Near{{Position: &presence.Position{User: "bob", Accuracy: measured, Speed: measured, Heading: measured, Battery: measured}, Entered: entered}}
	}
	gone := []model.Gone{{User: "bob"}}
	both := func(b []byte) [2][]byte { return [2][]byte{b, b} }
	full := wire.NewError(wire.BadField, "lat", "")
	full.Room = "r"
	full.ID, full.Seq, full.HasSeq = "q1", 7, true
	hour := model.Share{Mode: presence.Exact, Until: 1_799_999_990_000, Then: presence.None}
	lookout := &model.Lookout{On: true, Near: []model.Stranger{{Name: "Kim", Card: `{"text":"Hi"}`}, {}}, MinPeople: 3, Next: 1, Until: 2}
	lookout.Status, lookout.Cause = model.StrangersUnavailable, "timeout"
	lookout.Side, lookout.Own = 4000, model.Meeting{Name: "Ann", Card: `{"text":"Hi"}`, Pool: "fair", Linger: true}
	ann := presence.Card{Name: "Ann", Color: "#3b62c4"}
	var rows []model.Row
	for _, list := range []model.Relation{model.Friends, model.Asking, model.Asked, model.Blocked} {
		rows = append(rows, model.Row{User: "bob", List: list, Share: hour, Greeting: &model.Greeting{Name: "Fox", Text: "Hello"}}, model.Row{User: "eve", List: list, Removed: true})
		rows = append(rows, model.Row{User: "cyd", List: list, Share: hour, Via: "ann", Match: true})
	}
	frames := roomFrames(near(0.5, true)[0].Position)
	// No single ok or request has all members, so two are joined.
	done, told := wire.AppendDone(nil, "q1", &wire.Done{Until: 1, Room: "r", N: 1, Invite: "i", URL: "u"}), wire.AppendSOSReach(nil, "", 3, 2)
	everyOK := slices.Concat(done[:len(done)-1], told[len(`{"type":"ok"`):])
	greeting := wire.AppendNotice(nil, model.Notice{Kind: model.Requested, User: "bob", Stranger: true, Greeting: &model.Greeting{Name: "Fox", Text: "Hello"}})
	introduced := wire.AppendNotice(nil, model.Notice{Kind: model.Requested, User: "bob", Via: "ann"})
	everyRequest := slices.Concat(greeting[:len(greeting)-1], introduced[len(`{"type":"request","user":"bob"`):])
	maps.Copy(frames, map[string][2][]byte{
		"connected": {wire.AppendConnected(nil, &wire.Connected{ID: "q1", User: "ann", Node: "n1", Share: hour, Card: ann, Room: "r", Token: "t", Settings: wire.Settings{Strangers: true, Far: true, CellM: 4000}}), wire.AppendConnected(nil, &wire.Connected{User: "ann"})},
		"friends":   {wire.AppendFriends(nil, 1, true, near(0.5, true), gone), wire.AppendFriends(nil, 1, false, near(u, false), gone)},
		"me":        {wire.AppendMe(nil, &model.Me{Links: true, SignedIn: true, Introduced: true, Greetings: []string{"id"}, Share: &hour, Card: model.CardChange{Name: &ann.Name, Color: &ann.Color}, Rows: rows}), wire.AppendMe(nil, &model.Me{})},
		"people":    both(wire.AppendPeople(nil, []model.Person{{User: "ann", Card: ann}, {User: "bob"}})),
		"farChanged": {
			wire.AppendFar(nil, true, near(0.5, true), gone),
			wire.AppendFar(nil, false, []model.Near{{Position: near(u, false)[0].Position, Distance: u}}, gone),
		},
		"strangersChanged": {
			wire.AppendStrangers(nil, 1, true, lookout, lookout.Near, []model.StrangerID{{}}),
			wire.AppendStrangers(nil, 2, true, &model.Lookout{}, nil, nil),
		},
		"ack":           both(wire.AppendAck(nil, 7, 30)),
		"ok":            {everyOK, wire.AppendOK(nil, "")},
		"error":         {wire.AppendError(nil, full), wire.AppendError(nil, wire.NewError(wire.Internal, "", ""))},
		"request":       {everyRequest, wire.AppendNotice(nil, model.Notice{Kind: model.Requested, User: "bob"})},
		"friendChanged": both(wire.AppendNotice(nil, model.Notice{Kind: model.Removed, User: "bob"})),
		"place":         both(wire.AppendAlert(nil, &model.Alert{Kind: model.PlaceAlert, User: "bob"})),
		"sosChanged": {
			wire.AppendAlert(nil, &model.Alert{Kind: model.SOSAlert, User: "bob", On: true, Located: true, Accuracy: 5, Pressed: 1, SeenBy: "ann cy"}),
			wire.AppendAlert(nil, &model.Alert{Kind: model.SOSAlert, User: "bob"}),
		},
		"allowed": allowedFrames(),
		"self": {
			wire.AppendSelf(nil, &model.Self{Position: &presence.Position{Accuracy: 5}, Device: `my "phone"`, Until: 1}),
			wire.AppendSelf(nil, &model.Self{}),
		},
		"expiring": both(wire.AppendExpiring(nil)),
		"offers":   both(wire.AppendOffers(nil)),
		"ping":     both(wire.AppendPing(nil)),
		"drain":    both(wire.AppendDrain(nil, 500, "draining")),
	})
	return frames
}

// roomFrames are the events of rooms, as full and as empty as they can be.
func roomFrames(at *presence.Position) map[string][2][]byte {
	frame := func(n *model.RoomNews) []byte {
		n.Room = "r"
		return wire.AppendRoomNews(nil, n)
	}
	both := func(n *model.RoomNews) [2][]byte { return [2][]byte{frame(n), frame(n)} }
	guest, bob := presence.RoomPeer{User: "guest~1", Name: "Sam", Position: at}, presence.RoomPeer{User: "bob"}
	spots := []model.Spot{{Key: "k", Name: "n"}, {Key: "l"}}
	full, bare := &presence.RoomMessage{N: 1, User: "bob", Name: "Bob", Text: "t", Data: []byte("{}")}, &presence.RoomMessage{N: 2, User: "bob"}
	view := &model.RoomView{Peers: []presence.RoomPeer{guest, bob}, Spots: spots, Messages: []*presence.RoomMessage{full, bare}}
	kept := *view
	kept.Absent, kept.Keep, kept.Hidden, kept.Kind = view.Peers, true, true, "trip"
	return map[string][2][]byte{
		"roomState":     {frame(&model.RoomNews{Event: model.RoomState, State: &kept}), frame(&model.RoomNews{Event: model.RoomState, State: view})},
		"roomPeer":      {frame(&model.RoomNews{Event: model.PeerCame, Peer: &guest}), frame(&model.RoomNews{Event: model.PeerCame, Peer: &bob})},
		"roomLeft":      {frame(&model.RoomNews{Event: model.PeerLeft, User: "bob", Peer: &guest}), frame(&model.RoomNews{Event: model.PeerLeft, User: "bob"})},
		"roomAbsent":    {frame(&model.RoomNews{Event: model.AbsentChanged, Peer: &guest}), frame(&model.RoomNews{Event: model.AbsentChanged, Peer: &bob})},
		"roomRetracted": both(&model.RoomNews{Event: model.Retracted, User: "max"}),
		"roomEdited":    both(&model.RoomNews{Event: model.RoomEdited, State: &model.RoomView{}}),
		"roomPositions": both(&model.RoomNews{Event: model.PeersMoved, Positions: []model.RoomPosition{{User: "ann", Position: at}, {User: "bob"}}}),
		"roomMessage":   {frame(&model.RoomNews{Event: model.RoomSaid, Message: full}), frame(&model.RoomNews{Event: model.RoomSaid, Message: bare})},
		"roomSignalled": both(&model.RoomNews{Event: model.RoomSignal, User: "bob", Data: []byte("{}")}),
		"roomPins":      both(&model.RoomNews{Event: model.SpotsChanged, Spots: spots}),
		"roomMoved":     both(&model.RoomNews{Event: model.RoomMoved}),
		"roomEnding":    both(&model.RoomNews{Event: model.RoomEnding}),
		"roomClosed":    both(&model.RoomNews{Event: model.RoomClosed, Why: presence.WhyEnded}),
	}
}

func TestHT8_AsyncAPIServerMessagesAreWhatTheWireWrites(t *testing.T) {
	doc := loadAsyncAPI(t)
	documented, frames := doc.messages("toClient"), serverFrames()
	require.ElementsMatch(t, slices.Collect(maps.Keys(frames)), slices.Collect(maps.Keys(documented)))
	for name, frame := range frames {
		var most, least map[string]any
		require.NoError(t, json.Unmarshal(frame[0], &most))
		require.NoError(t, json.Unmarshal(frame[1], &least))
		doc.compare(t, name, documented[name], most, least)
	}
}

// compare requires that s has the members of most, and requires those of least.
func (d *asyncAPI) compare(t *testing.T, name string, s asyncSchema, most, least map[string]any) {
	t.Helper()
	require.ElementsMatch(t, slices.Collect(maps.Keys(most)), slices.Collect(maps.Keys(s.Properties)), name)
	require.ElementsMatch(t, slices.Collect(maps.Keys(least)), s.Required, name)
	for member, p := range s.Properties {
		p = d.resolve(p)
		switch {
		case p.Const != nil:
			require.Equal(t, p.Const, most[member])
		case p.Enum != nil:
			require.Contains(t, p.Enum, most[member])
		case p.Items != nil && d.resolve(*p.Items).Properties != nil:
			every, common := items(most[member], least[member])
			d.compare(t, name+"."+member, d.resolve(*p.Items), every, common)
		case p.Properties != nil:
			if inner, ok := least[member].(map[string]any); ok {
				d.compare(t, name+"."+member, p, most[member].(map[string]any), inner)
			}
		}
	}
}

// items returns the members that some object of the lists has, and those that all
// have.
func items(lists ...any) (every, common map[string]any) {
	every = map[string]any{}
	for _, list := range lists {
		objects, _ := list.([]any)
		for _, object := range objects {
			item := object.(map[string]any)
			if common == nil {
				common = maps.Clone(item)
			}
			maps.DeleteFunc(common, func(member string, _ any) bool { return item[member] == nil })
			for member, v := range item {
				if every[member] == nil {
					every[member] = v
				}
			}
		}
	}
	return every, common
}

func TestHT8_AsyncAPITables(t *testing.T) {
	doc := loadAsyncAPI(t)
	var codes []string
	for _, c := range wire.Codes() {
		codes = append(codes, c.String())
	}
	require.Equal(t, codes, doc.Components.Messages["error"].Payload.Properties["code"].Enum)
	var reasons []string
	for _, r := range model.Reasons() {
		reasons = append(reasons, r.String())
	}
	require.Equal(t, reasons, doc.Components.Schemas["gone"].Properties["reason"].Enum)
	closes := map[string]string{}
	for _, code := range wire.CloseCodes() {
		info, ok := wire.CloseInfo(code)
		require.True(t, ok)
		closes[strconv.Itoa(int(code))] = info.Name
	}
	require.Equal(t, closes, doc.CloseCodes)
	for name := range doc.Channels["socket"].Messages {
		require.Contains(t, doc.Components.Messages, name)
	}
	require.Len(t, doc.Components.Messages, len(doc.Channels["socket"].Messages))
}

// allowedFrames returns the members that either kind of `allowed` frame has, and those that both have.
func allowedFrames() [2][]byte {
	timed := model.Share{Until: 1, Then: presence.Area}
	grants := []model.Grant{{To: "a", Share: timed}, {To: "b"}}
	allowed := &model.Allowed{Friends: timed, Exceptions: append(grants, model.Grant{To: "c", Match: true}), Rooms: grants, Links: grants}
	last := wire.AppendAllowed(nil, allowed, model.PositionStatus{State: model.CurrentPosition, Device: "phone"})
	const more = `"more":true,`
	common := strings.Replace(string(wire.AppendExceptions(nil, grants)), more, "", 1)
	return [2][]byte{append([]byte("{"+more), last[1:]...), []byte(common)}
}
