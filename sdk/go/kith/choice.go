package kith

import (
	"crypto/rand"
	"encoding/json"
	"maps"
	"reflect"
	"strconv"
)

// Choice is a protective choice: a share other than exact without an end, a block, a removal,
// leaving strangers or a room, hiding the position in a room, the end of a follow link, or the start of an SOS.
type Choice struct {
	Message map[string]any // the command as docs/asyncapi.yaml describes it, with times as the program gave them
	Made    int64          // unix milliseconds by the device's clock
	State   string         // waiting, confirmed, refused, cancelled, replaced
	Err     error          // why it was refused (a *ServerError) or cancelled
}

const (
	mostChoiceBytes = 4096 // no valid choice is longer, and one above the frame limit would end every connection
	promptMS        = 1000 // a choice that did not wait for anything has no age within this time
)

// choice is a command that the server orders by when it was made.
type choice struct {
	message map[string]any // as decoded from JSON; never modified
	n       uint64
	key     string
	made    int64 // unix ms by the device
	ahead   int64 // Client.ahead at the call
	clocked bool  // ahead was known then
	until   int64 // by the device; 0 = there is none to convert
	prompt  bool  // it has not waited, and has not been sent
	callers []chan answer
}

// isChoice reports whether a command is ordered by its key and age.
func isChoice(frame map[string]any) bool {
	switch op := frame["op"]; frame["type"] {
	case "share", "friend", "strangers", "sos", "link":
		return true
	case "room":
		return op == "leave" || op == "position" || op == "join"
	}
	return false
}

// newChoice numbers and dates a command. The caller holds c.mu.
func (c *Client) newChoice(text []byte) (*choice, error) {
	ch := &choice{made: c.now(), ahead: c.ahead, clocked: c.clocked(), prompt: c.connected && len(c.outbox.waiting) == 0}
	if err := json.Unmarshal(text, &ch.message); err != nil {
		return nil, err
	}
	if until := millis(ch.message["until"]); until >= seconds {
		now := ch.made + c.ahead
		if !c.fromServer(until) {
			now, ch.until = ch.made, until
		}
		if until <= now { // the server would accept it as one that ended while it waited
			return nil, &ServerError{Code: "bad_time", Field: "until", Message: "until is in the past."}
		}
	}
	if c.instance == "" {
		c.instance = rand.Text()
	}
	c.choices++
	ch.n, ch.key = c.choices, c.instance+"#"+strconv.FormatUint(c.choices, 10)
	return ch, nil
}

func (ch *choice) protective() bool {
	m := ch.message
	switch m["type"] {
	case "share":
		return m["mode"] != "exact" || m["until"] != nil
	case "friend":
		return m["op"] == "remove" || m["op"] == "block"
	case "sos":
		return m["on"] == true
	case "link":
		return true
	case "room":
		return m["op"] == "leave" || m["op"] == "position" && m["on"] == false
	}
	return m["on"] == false // strangers
}

func (ch *choice) isSOS() bool { return ch.message["type"] == "sos" }

// leaves returns the room that the choice leaves, or "".
func (ch *choice) leaves() string {
	if ch.message["op"] != "leave" {
		return ""
	}
	room, _ := ch.message["room"].(string)
	return room
}

// covers reports whether ch makes the choice before it unnecessary.
func (ch *choice) covers(old *choice) bool {
	m, o := ch.message, old.message
	hides := m["mode"] == "none" && o["mode"] == "none" && m["user"] == o["user"] && m["until"] == nil && o["then"] == nil
	return hides || reflect.DeepEqual(m, o)
}

func (ch *choice) frame(id string, now, ahead int64) []byte {
	m := ch.dated(now, ahead)
	m["id"] = id
	return encode(m)
}

// dated returns the command as it is sent at the device's time now. If ahead has changed since
// the call, the device's clock may or may not have been set, and the reading that protects more applies.
func (ch *choice) dated(now, ahead int64) map[string]any {
	before := ahead
	if ch.clocked {
		before = ch.ahead
	}
	m := maps.Clone(ch.message)
	m["key"] = ch.key
	if age := max(0, now-ch.made+min(0, ahead-before)); !ch.prompt || age >= promptMS {
		m["age_ms"] = age
	}
	if len(ch.callers) > 0 {
		m["awaited"] = true
	}
	switch {
	case ch.until == 0:
	case m["mode"] == "none":
		m["until"] = ch.until + max(ahead, before)
	default:
		m["until"] = ch.until + min(ahead, before)
	}
	ch.prompt = false
	return m
}

// answer ends the calls that wait for the choice.
func (ch *choice) answer(a answer) {
	for _, caller := range ch.callers {
		caller <- a
	}
	ch.callers = nil
}

func (ch *choice) public(state string, err error) Choice {
	return Choice{Message: maps.Clone(ch.message), Made: ch.made, State: state, Err: err}
}
