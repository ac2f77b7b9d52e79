package sosnotice

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
)

// Revise asks a user's actor to move each call to its sender's position in the view, if that is newer.
// It is answered by a []model.Alert, and never crosses nodes.
type Revise struct {
	actors.Msg
	Ask   actors.Ask
	Calls []model.Alert
}
