// Package greeting defines the greetings between strangers and the reports about them, for the
// store, a node's services and the gateway. See docs/design/privacy.md#greetings.
package greeting

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"regexp"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// Limits.
const (
	MaxMessages     = 50 // of one greeting
	ReportsPerDay   = 20 // different ids in 24 hours
	ReportRetention = 90 * 24 * time.Hour
)

// Refusals.
var (
	ErrUnknown    = errors.New("no such greeting")
	ErrUnanswered = errors.New("the greeting has not been answered")
	ErrFull       = errors.New("the greeting has reached its limit of messages")
	ErrNoRequest  = errors.New("the greeting has no friend request to accept")
	ErrNoReplies  = errors.New("replies are turned off")
)

// ErrReportLimit refuses a report whose block has been stored.
var ErrReportLimit = errors.New("the daily limit of reports is reached")

// An id has the prefix that no user id may have, and is longer than a stranger id.
var idForm = regexp.MustCompile(`^s~[A-Z2-7]{26}$`)

// NewID returns a random id for one side of a greeting.
func NewID() string { return "s~" + rand.Text()[:26] }

// DerivedID returns an id that stays the same for a seed, which must not be secret.
func DerivedID(seed string) string {
	sum := sha256.Sum256([]byte(seed))
	return "s~" + base32.StdEncoding.EncodeToString(sum[:])[:26]
}

// IsID reports whether s has the form of a greeting's id.
func IsID(s string) bool { return idForm.MatchString(s) }

// Profile is a stranger's alias and card. The card is a JSON object, or "".
type Profile struct{ Name, Card string }

// Opening is the first message of a greeting.
type Opening struct {
	Text string
	Own  Profile // the sender's
	Seen Profile // the recipient's, as the sender's list shows it
	// Outside means that the sender has changed pools since seeing the recipient, so the
	// greeting belongs to no opt-in of the sender.
	Outside bool
}

// Message is a message as one side has it. It is stored as JSON.
type Message struct {
	Mine bool `json:",omitempty"`
	Text string
	TS   presence.Millis
	Key  string `json:",omitempty"` // identifies the repeats of an own message
}

// Greeting is one user's side of a greeting.
type Greeting struct {
	ID       string
	Ordinal  int64 // higher for the user's newer greetings
	Sent     bool
	Profile                    // the other person's
	User     presence.PublicID // the other person; "" until the greeting is accepted
	Messages []Message
	// OptInEnd is the end of the opt-in in which the user sent or received the greeting; 0 = it is over.
	OptInEnd presence.Millis
}

// Accepted reports whether a friendship has followed the greeting.
func (g *Greeting) Accepted() bool { return g.User != "" }

// Rules are the settings for greetings. The store applies them to the calls of users and of backends.
type Rules struct {
	// TimedMatches makes the shares of a friendship that follows a greeting end with the opt-ins.
	TimedMatches bool
}

// Report is a stored report. An erased user's id and texts are missing.
type Report struct {
	ID       string
	Created  presence.Millis
	User, By presence.PublicID // the reported user, and the reporter
	Reason   string
	Profile         // the reported user's
	Text     string // the reported user's first message
	Earlier  string // the reported user's earlier profiles, as a JSON array, or ""
	Messages []ReportedMessage
}

// ReportedMessage is a message between the two users of a report. Its name is that of its OpenAPI schema.
type ReportedMessage struct {
	From presence.PublicID `json:"from" example:"bob" doc:"The author"`
	Text string            `json:"text"`
	TS   presence.Millis   `json:"ts" doc:"Unix milliseconds"`
}
