package redisbridge

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const someEntry = `{"lat":37.5665432,"lng":126.9780987,"ts":1800000000123,"acc":8.5,"node":"n1#17","s":1800000000000000}`

func entryAt(lat, lng float64, session model.Session) model.Entry {
	at, _ := geo.FromDegrees(lat, lng)
	return model.Entry{
		User: "ann", At: at, TS: 1_800_000_000_123, Accuracy: 8.5, Located: true,
		Node: model.Instance{Name: "n1", Epoch: 17}, Session: session,
	}
}

func TestEntry_text(t *testing.T) {
	e := entryAt(37.5665432, 126.9780987, 1_800_000_000_000_000)
	text, tail := appendEntry(nil, &e)
	require.Equal(t, someEntry, string(text))
	require.Equal(t, `"node":"n1#17","s":1800000000000000}`, string(text[tail:]))

	e.Accuracy = presence.Unset()
	e.At = geo.Point{Lat: -1, Lng: -1_800_000_000}
	text, _ = appendEntry(nil, &e)
	require.Equal(t, `{"lat":-0.0000001,"lng":-180.0000000,"ts":1800000000123,"node":"n1#17","s":1800000000000000}`, string(text))

	e.Located = false
	text, tail = appendEntry(nil, &e)
	require.Equal(t, `{"node":"n1#17","s":1800000000000000}`, string(text))
	require.Equal(t, 1, tail)
}

func anyEntry(t *rapid.T) model.Entry {
	e := model.Entry{
		Node: model.Instance{
			Name:  rapid.StringMatching(`[a-zA-Z0-9._"\\\x01é-]{1,20}`).Draw(t, "name"),
			Epoch: rapid.Uint64Min(1).Draw(t, "epoch"),
		},
		Session:  model.Session(rapid.Uint64Range(1, 1<<53-1).Draw(t, "session")),
		Located:  rapid.Bool().Draw(t, "located"),
		Accuracy: presence.Unset(),
	}
	if e.Located {
		e.At.Lat = rapid.Int32Range(-900_000_000, 900_000_000).Draw(t, "lat")
		e.At.Lng = rapid.Int32Range(-1_800_000_000, 1_799_999_999).Draw(t, "lng")
		e.TS = presence.Millis(rapid.Int64Range(0, 1<<53-1).Draw(t, "ts"))
		if rapid.Bool().Draw(t, "accurate") {
			e.Accuracy = rapid.Float32Min(0).Draw(t, "acc")
		}
		e.Rested = presence.Millis(rapid.Int64Range(0, 1<<53-1).Draw(t, "rested"))
	}
	return e
}

func sameEntry(a, b model.Entry) bool {
	accuracy := a.Accuracy == b.Accuracy || a.Accuracy != a.Accuracy && b.Accuracy != b.Accuracy
	a.Accuracy, b.Accuracy = 0, 0
	return accuracy && a == b
}

func TestEntry_is_a_round_trip_and_JSON(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := anyEntry(t)
		text, tail := appendEntry(nil, &e)
		var back model.Entry
		if !decodeEntry(string(text), &back) || !sameEntry(e, back) {
			t.Fatalf("%s is not read as it was written", text)
		}
		var plain struct {
			Lat, Lng float64
			Node     string
			S        uint64
		}
		if err := json.Unmarshal(text, &plain); err != nil {
			t.Fatal(err)
		}
		lat, lng := e.At.Degrees()
		if plain.Lat != lat || plain.Lng != lng || plain.Node != e.Node.String() || plain.S != uint64(e.Session) {
			t.Fatalf("%s is something else to others", text)
		}
		if !strings.HasPrefix(string(text[tail:]), `"node":`) {
			t.Fatalf("%s does not end with whose it is", text)
		}
	})
}

func TestEntry_what_others_write_is_read(t *testing.T) {
	for _, text := range []string{
		`{"s":5,"node":"n1#17"}`,
		`{"node":"n1#17","s":5,"lat":1,"lng":2.5,"ts":3}`,
		`{"lat":-90,"lng":179.9999999,"ts":0,"acc":1e3,"node":"n1#17","s":5}`,
		`{"lat":0,"lng":0,"ts":3,"acc":0,"node":"n1#17","s":5,"new":"x\"y","more":-1.5e-7,"flag":true,"off":false,"nil":null}`,
	} {
		var e model.Entry
		require.True(t, decodeEntry(text, &e), text)
		require.Equal(t, model.Session(5), e.Session)
		require.Equal(t, model.Instance{Name: "n1", Epoch: 17}, e.Node)
	}
}

// hostile are values that are no entries.
func hostile() []string {
	const end = `"node":"n1#17","s":5}`
	texts := []string{
		"", "x", "null", "[]", `""`, "{}", "{", "}", "12", someEntry + " ", " " + someEntry, someEntry + someEntry, someEntry[:len(someEntry)-1],
		`{"node":"n1#17"}`, `{"s":5}`, `{"node":"n1#17","s":0}`, `{"node":"n1#17","s":-1}`, `{"node":"n1#17","s":1.5}`, `{"node":"n1#17","s":"5"}`,
		`{"node":"n1#17","s":9007199254740992}`, `{"node":"n1#17","s":1e3}`, `{"node":17,"s":5}`, `{"node":"n1","s":5}`, `{"node":"#1","s":5}`,
		`{"node":"n1#0","s":5}`, `{"node":"n1#017","s":5}`, `{"node":"n1#17","s":5,"s":5}`, `{"node":"n1#17","node":"n1#17","s":5}`,
		`{"node":"n1#17","s":5,}`, `{,"node":"n1#17","s":5}`, `{"node" :"n1#17","s":5}`, `{node:"n1#17","s":5}`, "{\"node\":\"n\x001#17\",\"s\":5}",
		"{\"node\":\"n\xff#17\",\"s\":5}", `{"node":"n\q#17","s":5}`, `{"node":"n\u0041#17","s":5}`, `{"node":"n\u00`, `{"node":"n\`, `{"node":"n1#17","s":5,"x":{}}`,
		`{"x":[],` + end, `{"x":nul,` + end, `{"x":,` + end, `{"x"` + end, `{"x":01,` + end, `{"x":1.,` + end, `{"x":.5,` + end, `{"x":+1,` + end, `{"x":1e,` + end,
		`{"lat":1,"lng":2,` + end, `{"lat":1,"ts":3,` + end, `{"lng":2,"ts":3,` + end, `{"ts":3,` + end, `{"acc":3,` + end,
		`{"lat":"1","lng":2,"ts":3,` + end, `{"lat":1,"lng":2,"ts":"3",` + end, `{"lat":null,"lng":2,"ts":3,` + end,
		`{"lat":90.0000001,"lng":2,"ts":3,` + end, `{"lat":-91,"lng":2,"ts":3,` + end, `{"lat":1,"lng":180,"ts":3,` + end, `{"lat":1,"lng":-180.0000001,"ts":3,` + end,
		`{"lat":1.12345678,"lng":2,"ts":3,` + end, `{"lat":1e1,"lng":2,"ts":3,` + end, `{"lat":1000,"lng":2,"ts":3,` + end, `{"lat":NaN,"lng":2,"ts":3,` + end,
		`{"lat":1,"lng":2,"ts":-3,` + end, `{"lat":1,"lng":2,"ts":3,"acc":-1,` + end, `{"lat":1,"lng":2,"ts":3,"acc":1e39,` + end, `{"lat":1,"lng":2,"ts":3,"acc":inf,` + end,
		`{"lat":1,"lng":2,"ts":3,"acc":0x1,` + end, `{"lat":99999999999999999999,"lng":2,"ts":3,` + end,
	}
	return append(texts,
		strings.Repeat(`{"x":`, 10_000), strings.Repeat("[", 100_000), `{"x":"`+strings.Repeat("y", maxEntry)+`",`+end, strings.Repeat("\x00", 1<<20))
}

func TestEntry_what_is_none_is_refused(t *testing.T) {
	for _, text := range hostile() {
		before := model.Entry{User: "ann", Session: 1}
		e := before
		require.False(t, decodeEntry(text, &e), "%.100s", text)
		require.True(t, e == before, "%.100s", text)
	}
}

func FuzzEntry(f *testing.F) {
	f.Add(someEntry)
	f.Add(`{"lasts":3,"node":"n#1","s":5}`)
	f.Add(`{"r":250.5,"until":9,"lasts":3,"node":"n#1","s":5}`)
	f.Add(`{"node":"n\u0001\"\\#17","s":5}`)
	for _, text := range hostile() {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var e model.Entry
		if !decodeEntry(text, &e) {
			return
		}
		if !json.Valid([]byte(text)) || len(text) > maxEntry || e.Located && !e.At.Valid() || e.Session == 0 || e.Accuracy < 0 || e.Accuracy > math.MaxFloat32 {
			t.Fatalf("%q was taken for an entry", text)
		}
		again, _ := appendEntry(nil, &e)
		var back model.Entry
		if !decodeEntry(string(again), &back) || !sameEntry(e, back) {
			t.Fatalf("%q came back as %q", text, again)
		}
	})
}

func TestEntry_arguments_are_not_printed(t *testing.T) {
	e := entryAt(37.5665432, 126.9780987, 5)
	var v cacheText
	v.b, _ = appendEntry(nil, &e)
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		require.Equal(t, "(hidden)", fmt.Sprintf(verb, &v))
	}
}

func TestEntry_KeepsWhatAnotherNodeResumesFrom(t *testing.T) {
	want := model.Entry{Located: true, TS: 5, Accuracy: 8, Radius: 250.5, Until: 9000, Lasts: 2700, Node: model.Instance{Name: "n1", Epoch: 2}, Session: 3}
	value, tail := appendEntry(nil, &want)
	require.Equal(t, `"node":"n1#2","s":3}`, string(value[tail:]))
	var got model.Entry
	require.True(t, decodeEntry(string(value), &got))
	require.Equal(t, want, got)
}
