package storedactor

import (
	"encoding/base64"
	"encoding/json"
	"strings"
)

// Part is a section of the list of overdue actors. Each has an index of its own.
type Part uint8

// The parts, in order.
const (
	Erasures Part = iota
	Deadlines
	Rooms
)

// Cursor is the last row of a page. The zero value precedes all rows.
type Cursor struct {
	// These order the list of all actors.
	Kind string `json:"kind,omitempty"`
	Key  string `json:"key,omitempty"`

	// These order the list of overdue actors.
	Part Part  `json:"part,omitempty"`
	Wake int64 `json:"wake,omitempty"`
	ID   int64 `json:"id,omitempty"`
}

// Encode returns the text that a client passes back, or "" for nil. It contains a key.
func (c *Cursor) Encode() string {
	if c == nil {
		return ""
	}
	text, _ := json.Marshal(c) // cannot fail on integers and strings
	return base64.RawURLEncoding.EncodeToString(text)
}

// ParseCursor is the inverse of Encode. "" is the zero Cursor.
func ParseCursor(text string) (c Cursor, ok bool) {
	if text == "" {
		return c, true
	}
	data, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || json.Unmarshal(data, &c) != nil {
		return Cursor{}, false
	}
	storable := !strings.Contains(c.Kind+c.Key, "\x00") // PostgreSQL rejects NUL
	return c, storable && c.Part <= Rooms
}
