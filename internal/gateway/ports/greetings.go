package ports

import (
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Errors of greetings and blocks.
var (
	ErrNoSuchStranger = fmt.Errorf("%w: no such stranger", ErrNotFound)
	ErrGreetingLimit  = errors.New("the daily limit of greetings is reached")
	ErrLiftLimit      = errors.New("the daily limit of lifted blocks is reached")
)

// OpReport blocks a stranger, and reports them to the operator.
const OpReport FriendOp = "report"

// StrangerCall is what a user does to a stranger.
type StrangerCall struct {
	Op      FriendOp // OpRequest, OpBlock or OpReport
	ID      model.StrangerID
	Greeter presence.PublicID // replaces ID: the sender of a greeting that the user has received, or a greeting's id
	Text    string            // of a greeting, or the reason of a report
}

// StrangerBlock is an entry of a user's list of blocked strangers.
type StrangerBlock struct {
	ID      string
	Name    string
	Created presence.Millis
}
