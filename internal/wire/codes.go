package wire

import (
	"fmt"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Code says what kind of error a client made or met. The zero Code is no error.
type Code uint8

// The error codes. codeTable has their names and sentences.
const (
	NoError Code = iota
	BadJSON
	UnknownType
	NotConnected
	Unauthorized
	Forbidden
	BadField
	BadCoordinate
	BadTime
	TooMany
	TooLarge
	NotFound
	Conflict
	Unavailable
	Internal
)

// CodeInfo describes an error code or a close code.
type CodeInfo struct {
	Name     string
	Sentence string // what a person can do, if the place of the error says nothing better
	Anchor   string // of its description in the protocol document
}

var codeTable = [...]CodeInfo{
	NoError:       {},
	BadJSON:       {"bad_json", "Send each frame as one JSON object without duplicate keys.", "error-bad-json"},
	UnknownType:   {"unknown_type", "Unknown message type.", "error-unknown-type"},
	NotConnected:  {"not_connected", "Send connect first.", "error-not-connected"},
	Unauthorized:  {"unauthorized", "The token is invalid; get a new one.", "error-unauthorized"},
	Forbidden:     {"forbidden", "This user is not allowed to do that.", "error-forbidden"},
	BadField:      {"bad_field", "A field is missing or invalid.", "error-bad-field"},
	BadCoordinate: {"bad_coordinate", "Latitude must be between -90 and 90, and longitude between -180 and 180.", "error-bad-coordinate"},
	BadTime:       {"bad_time", "Times must be in Unix milliseconds and at most a day ahead.", "error-bad-time"},
	TooMany:       {"too_many", "Too many requests; wait and try again.", "error-too-many"},
	TooLarge:      {"too_large", "The request is too large; send it in parts.", "error-too-large"},
	NotFound:      {"not_found", "Not found.", "error-not-found"},
	Conflict:      {"conflict", "The request conflicts with the current state.", "error-conflict"},
	Unavailable:   {"unavailable", "Temporarily unavailable; try again later.", "error-unavailable"},
	Internal:      {"internal", "Internal server error; try again later.", "error-internal"},
}

// Codes lists every error code.
func Codes() []Code {
	all := make([]Code, 0, len(codeTable)-1)
	for c := BadJSON; int(c) < len(codeTable); c++ {
		all = append(all, c)
	}
	return all
}

// String is the code as clients see it.
func (c Code) String() string { return codeTable[c].Name }

// Info describes the code.
func (c Code) Info() CodeInfo { return codeTable[c] }

// Temporary reports whether the same message may succeed later.
func (c Code) Temporary() bool { return c == TooMany || c == Unavailable || c == Internal }

// Error is an error as a client sees it. It never holds a position.
type Error struct {
	Code      Code
	Message   string // a sentence a person can act on
	Field     string // the field at fault, "" = none
	ID        string // of the message that failed, "" = it had none
	Seq       uint64 // of the fix that failed, if HasSeq
	HasSeq    bool
	Temporary bool // the same may succeed later

	Room presence.RoomID // that the user could not enter; "" = none
}

// Error gives code, field and sentence.
func (e *Error) Error() string {
	if e.Field == "" {
		return fmt.Sprintf("%s: %s", e.Code, e.Message)
	}
	return fmt.Sprintf("%s (%s): %s", e.Code, e.Field, e.Message)
}

// NewError returns an error with the given sentence, or the code's own for "".
func NewError(code Code, field, sentence string) *Error {
	if sentence == "" {
		sentence = codeTable[code].Sentence
	}
	return &Error{Code: code, Field: field, Message: sentence, Temporary: code.Temporary()}
}

// The standard close codes that Kith sends (RFC 6455, 7.4.1).
const (
	CloseNormal   model.CloseCode = 1000
	CloseProtocol model.CloseCode = 1002
	CloseUTF8     model.CloseCode = 1007
	CloseTooBig   model.CloseCode = 1009
)

type closeRow struct {
	Code model.CloseCode
	CodeInfo
}

var closeTable = []closeRow{
	{CloseNormal, CodeInfo{"normal", "Closed normally.", "close-1000"}},
	{CloseProtocol, CodeInfo{"broken_framing", "The WebSocket frames violate RFC 6455.", "close-1002"}},
	{CloseUTF8, CodeInfo{"bad_utf8", "A text frame is not valid UTF-8.", "close-1007"}},
	{CloseTooBig, CodeInfo{"too_big", "The message is larger than max_frame_bytes; send it in parts.", "close-1009"}},
	{model.BadRequest, CodeInfo{"bad_request", "Send JSON objects in text frames.", "close-4000"}},
	{model.Unauthorized, CodeInfo{"unauthorized", "The token is invalid; get a new one before reconnecting.", "close-4001"}},
	{model.TokenExpired, CodeInfo{"token_expired", "The token has expired; get a new one before reconnecting.", "close-4002"}},
	{model.Replaced, CodeInfo{"replaced", "Replaced by a newer connection from the same device, or by the ninth of this user.", "close-4003"}},
	{model.ConnectTimeout, CodeInfo{"connect_timeout", "No connect message arrived in time.", "close-4004"}},
	{model.RateLimited, CodeInfo{"rate_limited", "The message rate limit was exceeded for too long.", "close-4005"}},
	{model.Draining, CodeInfo{"draining", "The server is restarting; reconnect after retry_after_ms.", "close-4100"}},
	{model.Slow, CodeInfo{"slow", "The client is reading too slowly; reconnect.", "close-4101"}},
	{model.NoPong, CodeInfo{"no_pong", "No response to a ping; reconnect.", "close-4102"}},
	{model.Internal, CodeInfo{"internal", "Internal server error; reconnect.", "close-4103"}},
	{model.Overloaded, CodeInfo{"overloaded", "The server is temporarily unavailable; reconnect later.", "close-4104"}},
	{model.Moved, CodeInfo{"moved", "The session has moved to another node; reconnect now.", "close-4200"}},
}

// CloseCodes lists every close code that Kith sends.
func CloseCodes() []model.CloseCode {
	all := make([]model.CloseCode, len(closeTable))
	for i, row := range closeTable {
		all[i] = row.Code
	}
	return all
}

// CloseInfo describes a close code; ok is false for one that Kith never sends.
func CloseInfo(code model.CloseCode) (info CodeInfo, ok bool) {
	for _, row := range closeTable {
		if row.Code == code {
			return row.CodeInfo, true
		}
	}
	return CodeInfo{}, false
}
