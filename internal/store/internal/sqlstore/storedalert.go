package sqlstore

import (
	"encoding/json"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// storedAlert is an alert as queues store it: without a position. Kind must come first,
// because queries match the beginning of the text.
type storedAlert struct {
	Kind  model.AlertKind
	User  presence.PublicID
	On    bool
	TS    presence.Millis
	Place model.PlaceID `json:",omitempty"`
	Name  string        `json:",omitempty"`
	basis
	Ended bool `json:",omitempty"` // see markEnded
}

// basis describes the shares that allowed a notification. It is zero for a notification that needs
// no share, and for any that release 0.10 has queued.
type basis struct {
	Rev    uint64 `json:",omitempty"` // no earlier than those shares, and earlier than their next change
	Mutual bool   `json:",omitempty"` // the recipient's own share counts too
}

// precedes reports whether the change with a revision is known to have followed the notification.
func (b basis) precedes(rev uint64) bool { return b.Rev != 0 && b.Rev < rev }

func storedAlertOf(a *model.Alert, b basis) storedAlert {
	return storedAlert{Kind: a.Kind, User: a.User, On: a.On, TS: a.TS, Place: a.Place, Name: a.Name, basis: b}
}

func (a *storedAlert) alert() *model.Alert {
	return &model.Alert{Kind: a.Kind, User: a.User, On: a.On, TS: a.TS, Place: a.Place, Name: a.Name}
}

func (a *storedAlert) encode() string {
	text, _ := json.Marshal(a) // cannot fail on integers and strings
	return string(text)
}

func decodeStored(text string) (a storedAlert, err error) {
	err = json.Unmarshal([]byte(text), &a)
	return a, err
}

func encodeAlert(a *model.Alert) string {
	stored := storedAlertOf(a, basis{})
	return stored.encode()
}

func decodeAlert(text string) (*model.Alert, error) {
	a, err := decodeStored(text)
	return a.alert(), err
}
