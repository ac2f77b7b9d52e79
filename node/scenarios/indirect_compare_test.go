package scenarios

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"
)

// recording is everything that the viewers of one run have received, and when.
type recording struct {
	tw    *town
	began time.Time
	only  string // the type of the frames that sockets record; "" = all

	mu       sync.Mutex
	received []received
	story    []received // what the test did
	exempt   []received // see stopIfDifferent
}

// received is a frame or a response.
type received struct {
	after  time.Duration
	source string // a socket or a request
	text   string
}

func (r received) String() string {
	return fmt.Sprintf("%9.3f %s %s", r.after.Seconds(), r.source, r.text)
}

// requireSameInBothRuns calls play twice, each time with a town in virtual time that it has to start.
// The second run differs in something that the viewers must not learn, so both must record the same.
// It returns the part of the first recording that was compared.
func requireSameInBothRuns(t *testing.T, nodes int, play func(r *recording, second bool)) []received {
	var runs [2]*recording
	finished := t.Run("runs", func(t *testing.T) {
		for i, name := range []string{"first", "second"} {
			t.Run(name, func(t *testing.T) {
				onNodes(t, nodes, func(t *testing.T, tw *town) {
					r := &recording{tw: tw, began: time.Now()}
					defer func() {
						if t.Failed() {
							t.Log("events:\n" + lines(r.story))
						}
					}()
					play(r, i == 1)
					tw.wait(0)
					runs[i] = r.finish()
				})
			})
		}
	})
	require.True(t, finished && runs[0] != nil && runs[1] != nil, "both runs must finish")

	end := time.Duration(1<<63 - 1)
	if _, after, differ := firstDifference(runs[0].exempt, runs[1].exempt); differ {
		end = after
	}
	first, second := before(runs[0].received, end), before(runs[1].received, end)
	if i, after, differ := firstDifference(first, second); differ {
		t.Fatalf("the runs differ after %.3f s\nevents:\n%s\nboth runs received:\n%s\nthen the first run:\n%s\nbut the second run:\n%s",
			after.Seconds(), lines(before(runs[0].story, after+1)), lines(first[max(0, i-4):i]),
			lines(first[i:min(i+3, len(first))]), lines(second[i:min(i+3, len(second))]))
	}
	return first
}

func firstDifference(a, b []received) (index int, after time.Duration, differ bool) {
	for index < len(a) && index < len(b) && a[index] == b[index] {
		index++
	}
	switch {
	case index < len(a) && index < len(b):
		return index, min(a[index].after, b[index].after), true
	case index < len(a):
		return index, a[index].after, true
	case index < len(b):
		return index, b[index].after, true
	}
	return index, 0, false
}

func before(all []received, end time.Duration) []received {
	return slices.DeleteFunc(slices.Clone(all), func(r received) bool { return r.after >= end })
}

func lines(all []received) string {
	var text strings.Builder
	for _, r := range all {
		fmt.Fprintln(&text, r)
	}
	return text.String()
}

// note adds an event to the sequence that a failure prints.
func (r *recording) note(format string, args ...any) {
	r.story = append(r.story, received{after: time.Since(r.began), text: fmt.Sprintf(format, args...)})
}

// stopIfDifferent records a fact that the viewers are allowed to learn. If the runs differ in it,
// they are compared only up to the last event that was noted.
func (r *recording) stopIfDifferent(name, value string) {
	r.exempt = append(r.exempt, received{r.story[len(r.story)-1].after, name, value})
}

// read records the response to a request such as "GET /v1/me".
func (r *recording) read(user, call string, body any) {
	method, path, _ := strings.Cut(call, " ")
	status, answer := r.tw.call(method, path, r.tw.token(user), body)
	r.add(fmt.Sprint(user, " ", call, " ", status), []byte(answer))
}

// recordedSocket is a connection whose frames go to a recording.
type recordedSocket struct {
	tw *town
	ws *websocket.Conn
}

// listen opens a socket with the fields of a connect frame.
func (r *recording) listen(viewer string, connect msg) *recordedSocket {
	s := &recordedSocket{r.tw, r.tw.anonymous().openSocket()}
	go func() {
		for {
			_, frame, err := s.ws.Read(r.tw.t.Context())
			if err != nil {
				r.add(viewer+" socket", fmt.Appendf(nil, `{"type":"closed","close":%d}`, websocket.CloseStatus(err)))
				return
			}
			if typeOf(string(frame)) == "ping" { // pings are spread at random
				_ = s.ws.Write(r.tw.t.Context(), websocket.MessageText, []byte(`{"type":"pong"}`))
				continue
			}
			if r.only == "" || r.only == typeOf(string(frame)) {
				r.add(viewer+" socket", frame)
			}
		}
	}()
	connect["type"] = "connect"
	s.send(connect)
	return s
}

// send lets the node finish with a frame, so that the next one does not race with its effects.
func (s *recordedSocket) send(frame msg) {
	text, err := json.Marshal(frame)
	require.NoError(s.tw.t, err)
	require.NoError(s.tw.t, s.ws.Write(s.tw.t.Context(), websocket.MessageText, text))
	s.tw.wait(20 * time.Millisecond)
}

func (s *recordedSocket) hangUp() { _ = s.ws.CloseNow() }

func (r *recording) add(source string, text []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.received = append(r.received, received{momentOf(time.Since(r.began)), source, string(text)})
}

// momentOf rounds a time down to the 20 ms between two frames of a script. A room pauses for 10 ms
// between two updates, and whether it needs one or two depends on the order of goroutines.
func momentOf(after time.Duration) time.Duration {
	const moment, phase = 20 * time.Millisecond, 17 * time.Millisecond // scripts act 137 ms after a whole second
	return after - (after+moment-phase)%moment
}

// finish returns the recording without what differs between any two runs.
func (r *recording) finish() *recording {
	r.mu.Lock()
	defer r.mu.Unlock()
	done := &recording{story: r.story, exempt: r.exempt}
	screens := map[string]*screen{}
	for i, one := range r.received {
		if screens[one.source] == nil {
			screens[one.source] = &screen{shown: map[string]string{}, changed: map[string]string{}}
		}
		var value any
		if json.Unmarshal([]byte(one.text), &value) == nil {
			one.text = screens[one.source].take(withoutChance(value))
		}
		one.after = r.comparedTime(one.after)
		if one.text != "" {
			done.received = append(done.received, one)
		}
		if i+1 < len(r.received) && r.sameMoment(r.received[i].after, r.received[i+1].after) {
			continue
		}
		for source, s := range screens {
			for _, change := range s.changes() {
				done.received = append(done.received, received{one.after, source, change})
			}
		}
	}
	// Goroutines that run at the same moment have no order.
	slices.SortFunc(done.received, func(a, b received) int {
		return cmp.Or(cmp.Compare(a.after, b.after), cmp.Compare(a.source, b.source), cmp.Compare(a.text, b.text))
	})
	return done
}

// comparedTime returns the time at which both runs must have received something. In a cluster, that is
// only the preceding event, because each node reads the change log at times that depend on its start.
func (r *recording) comparedTime(after time.Duration) time.Duration {
	if !r.tw.clustered() {
		return after
	}
	var last time.Duration
	for _, event := range r.story {
		if momentOf(event.after) <= after {
			last = event.after
		}
	}
	return last
}

// sameMoment reports whether two consecutive frames may have been merged or swapped in another run.
func (r *recording) sameMoment(first, second time.Duration) bool {
	if r.comparedTime(first) != r.comparedTime(second) {
		return false
	}
	return second-first < time.Second
}

// randomFields depend on chance or on the order of goroutines. A follow link's room has a random id.
var randomFields = []string{"node", "session", "token", "room", "v"}

func withoutChance(value any) any {
	switch v := value.(type) {
	case []any:
		for i := range v {
			v[i] = withoutChance(v[i])
		}
	case map[string]any:
		maps.DeleteFunc(v, func(key string, _ any) bool { return slices.Contains(randomFields, key) })
		for key := range v {
			v[key] = withoutChance(v[key])
		}
	case string:
		if strings.HasPrefix(v, "guest~") {
			return "guest~"
		}
	}
	return value
}

// screen follows the lists of people that a socket sends as state. The gateway merges their updates
// if it can, so only the result of all frames of one moment is reproducible.
type screen struct {
	shown   map[string]string // by list and user
	changed map[string]string // at this moment
}

const goneEntry = "gone"

// take applies the lists of a frame, and returns the rest of it.
func (s *screen) take(value any) (rest string) {
	frame, _ := value.(map[string]any)
	list := fmt.Sprint(frame["type"])
	switch {
	case list == "closed":
		clear(s.shown)
	case list == "friends", list == "far":
		if frame["full"] == true {
			s.removeAll(list)
		}
		for _, gone := range objectsOf(frame["gone"]) {
			s.changed[fmt.Sprint(list, " ", gone["user"])] = fmt.Sprint(goneEntry, " ", gone["reason"])
		}
		s.put(list, cmp.Or(frame["near"], frame["far"]))
		return ""
	case list != "room":
	case frame["event"] == "positions", frame["event"] == "peer":
		s.put("peer", cmp.Or(frame["peers"], frame["peer"]))
		return ""
	case frame["event"] == "left":
		s.changed[fmt.Sprint("peer ", frame["user"])] = goneEntry
	case frame["event"] == "state":
		s.removeAll("peer")
		s.put("peer", frame["peers"])
		delete(frame, "peers")
	}
	text, _ := json.Marshal(value)
	return string(text)
}

func (s *screen) put(list string, entries any) {
	for _, entry := range objectsOf(entries) {
		for _, key := range []string{"entered", "hidden", "role"} { // only some kinds of frames have them
			delete(entry, key)
		}
		text, _ := json.Marshal(entry)
		s.changed[fmt.Sprint(list, " ", entry["user"])] = string(text)
	}
}

func (s *screen) removeAll(list string) {
	for _, key := range slices.Concat(slices.Collect(maps.Keys(s.shown)), slices.Collect(maps.Keys(s.changed))) {
		if strings.HasPrefix(key, list+" ") {
			s.changed[key] = goneEntry
		}
	}
}

// changes ends a moment.
func (s *screen) changes() (all []string) {
	for key, entry := range s.changed {
		was, known := s.shown[key]
		gone := strings.HasPrefix(entry, goneEntry)
		if entry == was || gone && !known {
			continue
		}
		all = append(all, key+": "+entry)
		if s.shown[key] = entry; gone {
			delete(s.shown, key)
		}
	}
	clear(s.changed)
	return all
}

// objectsOf returns a JSON object, or those of an array.
func objectsOf(value any) (all []map[string]any) {
	switch v := value.(type) {
	case map[string]any:
		return append(all, v)
	case []any:
		for _, item := range v {
			all = append(all, objectsOf(item)...)
		}
	}
	return all
}
