package model

import (
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kith-nearby/kith/presence"
)

// MaxName is how many characters a name has at most.
const MaxName = 64

// Person is a user with their Card.
type Person struct {
	User presence.PublicID
	Card presence.Card
	// Greeting is set if the viewer knows the user only by a greeting. Card then has the alias.
	Greeting *Greeting
	// Via is the viewer's friend who has introduced the two, in a friend request or the offer of one.
	Via presence.PublicID `cbor:",omitempty"`
}

// CardChange changes a Card; nil = stays as it is.
type CardChange struct{ Name, Color *string }

// On returns c after the change.
func (n CardChange) On(c presence.Card) presence.Card {
	if n.Name != nil {
		c.Name = *n.Name
	}
	if n.Color != nil {
		c.Color = *n.Color
	}
	return c
}

// Errors of ParseName and ParseColor; each is a sentence for a person.
var (
	ErrName  = errors.New("a name must be a single line of at most 64 characters")
	ErrColor = errors.New("a colour must have the form #rrggbb, such as #3b62c4")
)

// ParseName returns the name without spaces around it, and without the marks that turn
// the direction of the text around it: they come along when a name is copied.
func ParseName(s string) (string, error) {
	if !utf8.ValidString(s) {
		return "", ErrName
	}
	s = strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Bidi_Control, r) {
			return -1
		}
		return r
	}, s))
	if utf8.RuneCountInString(s) > MaxName || strings.ContainsFunc(s, breaksLine) {
		return "", ErrName
	}
	return s, nil
}

func breaksLine(r rune) bool { return unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp) }

// ParseColor returns the colour in lower case; "" is none.
func ParseColor(s string) (string, error) {
	if s == "" {
		return "", nil
	}
	digits, ok := strings.CutPrefix(strings.ToLower(s), "#")
	if !ok || len(digits) != 6 || strings.Trim(digits, "0123456789abcdef") != "" {
		return "", ErrColor
	}
	return "#" + digits, nil
}
