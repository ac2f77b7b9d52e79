package courier

import (
	"bytes"
	"encoding/binary"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"math"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const now = presence.Micros(1_800_000_000_000_000)

// stays are fields that do not cross, with the reason.
var stays = map[string]string{
	"Position.Encoded":    "the receiver encodes for itself",
	"Position.FewViewers": "the receiver encodes for itself",
	"RoomNews.Encoded":    "the receiver encodes for itself",
	"RoomNews.peerCard":   "each node reads the card for itself",
	"Down.KindName":       "the watcher's host fills it in",
	"Lookout.Pages":       "the user's home serves the pages",
	"RoomMessage.Author":  "only the room and the store use it",
	"RoomMessage.Key":     "only the room and the store use it",
	"RoomMessage.About":   "only the room and the store use it",
	"Me.Links":            "the gateway sets it for its own connections",
	"Erased.Ask":          "a question finds its answer only on the node where it was asked",
	"Quit.Ask":            "a question finds its answer only on the node where it was asked",
}

// leaves fills the pointers and slices in v, and calls visit for each plain value.
func leaves(name string, v reflect.Value, visit func(name string, field reflect.Value)) {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		leaves(name, v.Elem(), visit)
	case reflect.Slice, reflect.Array:
		if v.Len() == 0 {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		leaves(name, v.Index(0), visit)
	case reflect.Struct:
		for f, field := range v.Fields() {
			if name := v.Type().Name() + "." + f.Name; f.Name != "silent" && stays[name] == "" {
				leaves(name, field, visit)
			}
		}
	default:
		visit(name, v)
	}
}

// samples returns one message of each type, with every pointer and slice filled.
func samples() (all []actors.Message) {
	for number, listed := range messageTypes {
		if listed != nil {
			m := blank(byte(number))
			leaves("", reflect.ValueOf(m), func(string, reflect.Value) {})
			all = append(all, m)
		}
	}
	return all
}

// checked caches the result of type-checking a package, by its path.
var checked = map[string]*types.Package{}

func packageOf(t *testing.T, of reflect.Type) *types.Package {
	if pkg := checked[of.PkgPath()]; pkg != nil {
		return pkg
	}
	files, err := filepath.Glob(filepath.Join("../../..", strings.TrimPrefix(of.PkgPath(), "github.com/kith-nearby/kith/"), "*.go"))
	require.NoError(t, err)
	set, parsed := token.NewFileSet(), []*ast.File{}
	for _, name := range files {
		if !strings.HasSuffix(name, "_test.go") {
			f, err := parser.ParseFile(set, name, nil, 0)
			require.NoError(t, err)
			parsed = append(parsed, f)
		}
	}
	cfg := types.Config{Error: func(error) {}} // imports are not found, and not needed
	pkg, _ := cfg.Check(of.PkgPath(), set, parsed, nil)
	checked[of.PkgPath()] = pkg
	return pkg
}

// last is the greatest value of an enumeration, as its package has it; 0 = there is none.
func last(t *testing.T, of reflect.Type) (greatest uint64) {
	switch of {
	case reflect.TypeFor[byte]():
		return math.MaxUint8
	case reflect.TypeFor[model.Lately]():
		return uint64(model.LatelyAt(math.MaxInt64 - 1))
	case reflect.TypeFor[model.Bucket]():
		farthest, _ := (&model.Strangers{Wide: true}).Apart(geo.Point{}, geo.Point{Lat: 8e8})
		return uint64(farthest)
	}
	pkg := packageOf(t, of)
	for _, name := range pkg.Scope().Names() {
		if c, ok := pkg.Scope().Lookup(name).(*types.Const); ok && strings.HasSuffix(c.Type().String(), "."+of.Name()) {
			n, _ := constant.Uint64Val(c.Val())
			greatest = max(greatest, n)
		}
	}
	return greatest
}

// change gives a field another value that it may have.
func change(t *testing.T, name string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.String:
		v.SetString(v.String() + "x")
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(v.Int() + 1)
	case reflect.Uint8:
		v.SetUint(last(t, v.Type()))
		require.NotZero(t, v.Uint(), "%s has no constants", name)
	case reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(v.Uint() + 1)
	case reflect.Float32:
		v.SetFloat(v.Float() + 1)
	default:
		t.Fatalf("%s is a %v: say here how it is changed", name, v.Kind())
	}
}

// appendFor appends an item for users to a batch.
func appendFor(b []byte, now presence.Micros, to []presence.UserID, m actors.Message) []byte {
	var ids []uint64
	for _, id := range to {
		ids = append(ids, uint64(id))
	}
	return appendItem(b, now, envelope{message: m, kind: protocol.UserKind}, ids, nil)
}

// readItems calls take for each item of a batch that is for users. It knows none of an application's types.
func readItems(b []byte, now presence.Micros, take func([]presence.UserID, actors.Message)) Found {
	r := reader{take: func(e envelope, ids []uint64) {
		if e.kind != protocol.UserKind {
			return
		}
		var users []presence.UserID
		for _, id := range ids {
			users = append(users, presence.UserID(id))
		}
		take(users, e.message)
	}}
	found, _ := r.read(b, now)
	return found
}

// through sends m to a node whose clock is ahead by skew.
func through(t require.TestingT, m actors.Message, skew presence.Micros) (got actors.Message) {
	n := readItems(appendFor(nil, now, []presence.UserID{1, presence.MaxUserID}, m), now+skew, func(users []presence.UserID, m actors.Message) {
		require.Equal(t, []presence.UserID{1, presence.MaxUserID}, users)
		got = m
	})
	require.Equal(t, Found{Items: 1}, n, "%T: see enumerations and acceptValue", m)
	return got
}

func TestC1_every_field_crosses(t *testing.T) {
	for _, m := range samples() {
		require.Equal(t, m, through(t, m, 0), "pointers to zero values cross")
		leaves("", reflect.ValueOf(m), func(name string, field reflect.Value) {
			if field.Type() == reflect.TypeFor[mesh.Node]() {
				return // see TestC9
			}
			before := reflect.New(field.Type()).Elem()
			before.Set(field)
			if name == "Told.Kind" { // of which only one has a position
				field.SetUint(last(t, field.Type()))
				got := through(t, &protocol.Told{Kind: protocol.ToldKind(field.Uint())}, 0)
				require.Equal(t, field.Uint(), uint64(got.(*protocol.Told).Kind))
				field.Set(before)
				return
			}
			change(t, name, field)
			require.Equal(t, m, through(t, m, 0), "%s does not cross", name)
			if field.Kind() == reflect.Uint8 && field.Uint() < math.MaxUint8 && name != "Address.Kind" { // kinds are an open set
				field.SetUint(field.Uint() + 1)
				require.True(t, refused(m), "the type of %s needs a row in enumerations", name)
			}
			field.Set(before)
		})
	}
	for kind := protocol.NoPosition; kind <= protocol.SignedOff; kind++ {
		m := &protocol.Told{From: 7, Kind: kind, Heard: 5}
		require.Equal(t, m, through(t, m, 0))
	}
	require.Zero(t, typeOf(&protocol.Attach{}))
}

func TestC2_times_of_the_server_cross_as_ages(t *testing.T) {
	const ahead = presence.Micros(5_000_000)
	m := &protocol.Told{Heard: presence.Millis(now/1000) - 30_000, Position: &presence.Position{TS: 42, Born: now - 100}}
	got := through(t, m, ahead).(*protocol.Told)
	require.Equal(t, m.Heard+5000, got.Heard)
	require.Equal(t, m.Position.Born+ahead, got.Position.Born)
	require.Equal(t, presence.Millis(42), got.Position.TS, "the time of a fix is the same everywhere")

	most := presence.Millis((now + mostAhead) / 1000)
	for ahead, want := range map[presence.Millis]presence.Millis{most: most, most + 1: most} {
		got = through(t, &protocol.Told{Heard: ahead, Position: &presence.Position{}}, 0).(*protocol.Told)
		require.Equal(t, want, got.Heard)
	}
	require.Zero(t, got.Position.Born, "no time stays none")
}

func drawTold(t *rapid.T) *protocol.Told {
	float := rapid.OneOf(rapid.Just(float32(math.NaN())), rapid.Float32Range(0, 1e6))
	at := func(name string) geo.Point {
		p, err := geo.FromDegrees(rapid.Float64Range(-90, 90).Draw(t, name), rapid.Float64Range(-180, 180).Draw(t, name))
		require.NoError(t, err)
		return p
	}
	m := &protocol.Told{
		From: presence.UserID(rapid.Uint64Range(0, uint64(presence.MaxUserID)).Draw(t, "from")), Version: model.Version(rapid.Uint64().Draw(t, "version")),
		Kind: protocol.ToldKind(rapid.IntRange(0, 3).Draw(t, "kind")), Follows: rapid.Bool().Draw(t, "follows"), Answer: rapid.Bool().Draw(t, "answer"),
		Radius: rapid.Float32Range(0, 1e6).Draw(t, "radius"), Heard: presence.Millis(rapid.Int64Range(0, int64(now/1000)).Draw(t, "heard")),
	}
	if m.Kind == protocol.AtPosition {
		m.At = at("at")
		m.Position = &presence.Position{
			User: presence.PublicID(rapid.StringMatching(`([A-Z0-9._~@-][A-Za-z0-9._~@|+:='-]{0,127})?`).Draw(t, "user")), At: at("shown"),
			TS: presence.Millis(rapid.Int64().Draw(t, "ts")), Accuracy: float.Draw(t, "accuracy"), Speed: float.Draw(t, "speed"),
			Heading: float.Draw(t, "heading"), Battery: float.Draw(t, "battery"), State: presence.State(rapid.IntRange(0, 3).Draw(t, "state")),
			Precision: presence.Mode(rapid.IntRange(0, 2).Draw(t, "precision")), Born: presence.Micros(rapid.Int64Range(0, int64(now)).Draw(t, "born")),
		}
	}
	return m
}

// Whatever is sent comes out, in order: seen by packing it once more, which also
// compares what is unknown (NaN).
func TestC1_round_trip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var batch, again []byte
		var users [][]presence.UserID
		for range rapid.IntRange(0, 5).Draw(t, "items") {
			to := rapid.SliceOfN(rapid.Map(rapid.Uint64Range(1, uint64(presence.MaxUserID)), func(n uint64) presence.UserID { return presence.UserID(n) }), 1, 50).Draw(t, "users")
			batch, users = appendFor(batch, now, to, drawTold(t)), append(users, to)
		}
		n := readItems(batch, now, func(to []presence.UserID, m actors.Message) {
			require.Equal(t, users[0], to)
			users = users[1:]
			again = appendFor(again, now, to, m)
		})
		require.Equal(t, Found{Items: n.Items}, n)
		require.Empty(t, users)
		require.True(t, bytes.Equal(batch, again))
	})
}

func TestC3_versions_that_differ(t *testing.T) {
	one := appendFor(nil, now, []presence.UserID{1}, &protocol.Noticed{Notice: model.Notice{Kind: model.Accepted, User: "ann"}})
	sized := func(item []byte) []byte {
		binary.LittleEndian.PutUint32(item, uint32(len(item)-lengthSize))
		return item
	}
	const body = lengthSize + headerSize + 2 + 8 // one recipient and the clock
	extended, err := cbor.Marshal(map[string]any{"Notice": map[string]any{"User": "ann"}, "Tomorrow": 1})
	require.NoError(t, err)
	longer := sized(slices.Concat(one[:body], extended))
	newer := slices.Clone(one)
	newer[lengthSize] = 200
	cut := sized(slices.Clone(one[:len(one)-2]))
	value := appendFor(nil, now, []presence.UserID{1}, &protocol.Noticed{Notice: model.Notice{Kind: 99}})
	longerTold := sized(append(appendFor(nil, now, []presence.UserID{1}, says(7, 1)), "a field of tomorrow"...))
	require.Equal(t, Found{Items: 1}, readItems(longerTold, now, func([]presence.UserID, actors.Message) {}))
	got := 0
	n := readItems(slices.Concat(newer, longer, cut, value, one, []byte{9, 9, 9}), now, func(_ []presence.UserID, m actors.Message) {
		require.Equal(t, presence.PublicID("ann"), m.(*protocol.Noticed).Notice.User)
		got++
	})
	require.Equal(t, Found{Items: 2, Unknown: 1, Bad: 3}, n)
	require.Equal(t, 2, got)
}

func FuzzItems(f *testing.F) {
	at, _ := geo.FromDegrees(52.5, 13.4)
	f.Add(appendFor(nil, now, []presence.UserID{1, 2}, &protocol.Told{From: 7, Heard: 5, At: at, Position: &presence.Position{User: "ann", At: at, Born: now}}))
	f.Add(appendFor(nil, now, []presence.UserID{3}, &protocol.FriendChanged{Friends: true, Friendship: model.Friendship{Friend: 4, Public: "bob"}}))
	f.Add(appendFor(nil, now, []presence.UserID{3}, &protocol.ShareChanged{Friend: 4, Share: model.Share{Mode: presence.Area, Until: 9}}))
	f.Add([]byte{0, 0})
	for _, m := range samples() {
		f.Add(appendFor(nil, now, []presence.UserID{3}, m))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		n := readItems(b, now, func(users []presence.UserID, m actors.Message) {
			if told, ok := m.(*protocol.Told); ok {
				_ = told.String()
				p := told.Position
				if (p != nil) != (told.Kind == protocol.AtPosition) || !told.At.Valid() || told.Heard > presence.Millis((now+mostAhead)/1000) {
					t.Fatal("a Told that cannot be")
				}
				if p != nil && (!p.At.Valid() || p.Precision > presence.None || math.IsInf(float64(p.Speed), 0)) {
					t.Fatal("a Position that cannot be")
				}
			}
			if len(users) > MaxUsers {
				users = users[:MaxUsers]
			}
			readItems(appendFor(nil, now, users, m), now, func(_ []presence.UserID, back actors.Message) {
				if typeOf(back) != typeOf(m) {
					t.Fatal("it came back as another")
				}
			})
		})
		if n.Items*5 > len(b) {
			t.Fatal("more items than bytes")
		}
	})
}

func TestC1_long_lists(t *testing.T) {
	row := model.Row{User: presence.PublicID(strings.Repeat("x", presence.MaxPublicID)), List: model.Friends}
	notice := func(rows int) *protocol.Noticed {
		return &protocol.Noticed{Notice: model.Notice{Kind: model.Changed, Me: &model.Me{Rows: slices.Repeat([]model.Row{row}, rows)}}}
	}
	require.Equal(t, notice(1000), through(t, notice(1000), 0))
}

// refused reports whether a receiver drops m as invalid.
func refused(m actors.Message) bool {
	return readItems(appendFor(nil, now, []presence.UserID{1}, m), now, func([]presence.UserID, actors.Message) {}) == Found{Bad: 1}
}

func TestC3_invalid_messages(t *testing.T) {
	placed := func(p *presence.Position) actors.Message { return &protocol.Placed{Shown: protocol.Shown{Exact: p}} }
	for name, m := range map[string]actors.Message{
		"beyond the pole":  &protocol.Appear{At: geo.Point{Lat: 91e7}},
		"nested point":     &protocol.RoomChanged{Room: &model.Room{Spots: []model.Spot{{At: geo.Point{Lng: 181e7}}}}},
		"infinite speed":   placed(&presence.Position{Speed: float32(math.Inf(1))}),
		"negative lasts":   placed(&presence.Position{Lasts: -1}),
		"quote in an id":   placed(&presence.Position{User: `a"b`}),
		"nil in a list":    &protocol.CrowdShown{Crowds: []*protocol.Crowd{nil}},
		"no room":          &protocol.RoomChanged{},
		"state is missing": &protocol.News{News: &model.RoomNews{Event: model.RoomState}},
	} {
		require.True(t, refused(m), name)
	}
}

func TestC1_values_of_one_node_stay(t *testing.T) {
	p := &presence.Position{User: "guest~1", TS: 42, Born: now - 100, Speed: presence.Unset()}
	p.Encoded.Store(&[]byte{1})
	got := through(t, &protocol.Placed{Shown: protocol.Shown{Exact: p}}, 5000).(*protocol.Placed).Shown
	require.Nil(t, got.Area)
	require.Nil(t, got.Exact.Encoded.Load())
	require.True(t, math.IsNaN(float64(got.Exact.Speed)))
	require.Equal(t, p.Born+5000, got.Exact.Born)
	require.Equal(t, p.TS, got.Exact.TS)
	require.Equal(t, &protocol.Erased{}, through(t, &protocol.Erased{Ask: 3}, 0))
	require.Equal(t, &protocol.Quit{}, through(t, &protocol.Quit{Ask: 3}, 0))
}
