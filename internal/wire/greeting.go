package wire

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Limits of what users write to and about strangers, in characters.
const (
	MaxGreeting = 280
	MaxReason   = 500
)

// CheckText checks the text of a greeting or the reason of a report.
func CheckText(field, text string, most int) *Error {
	switch {
	case utf8.RuneCountInString(text) > most:
		return NewError(BadField, field, fmt.Sprintf("%s has more than %d characters.", field, most))
	case strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }):
		return NewError(BadField, field, field+" must not contain control characters.")
	}
	return nil
}

// SetStranger sets Stranger or Greeter, and reports whether id has the form of either. Greeter
// may also be the id of a greeting, which has a reserved prefix.
func (f *Frame) SetStranger(id string) (ok bool) {
	if f.Stranger, ok = model.ParseStrangerID(id); ok {
		f.Greeter = ""
		return true
	}
	if f.Greeter, _ = presence.ParsePublicID(id); greeting.IsID(id) {
		f.Greeter = presence.PublicID(id)
	}
	return f.Greeter != ""
}

// appendGreeting appends the members that describe the sender of a greeting.
func appendGreeting(b []byte, g *model.Greeting) []byte {
	b = append(b, `,"stranger":true`...)
	if g == nil {
		return b
	}
	b = appendCard(b, presence.Card{Name: g.Name})
	return appendOptional(b, `,"text":`, g.Text)
}
