package fence

import (
	"context"
	"errors"
	"time"
)

// Results of a choice that changes nothing. Sending it again cannot help.
var (
	ErrReplaced = errors.New("a later choice has replaced this one")
	ErrReveals  = errors.New("the choice is late, and would reveal more")
	// ErrRepeated is no failure: the choice has already taken effect.
	ErrRepeated = errors.New("the choice repeats an earlier one")
)

// Choice is what is known of a command that may be late; see docs/clients.md#choices.
type Choice struct {
	Key     string
	Age     time.Duration // since the user made it
	Awaited bool          // the user still waits for the result
	Read    time.Time     // by the clock that ends timed shares
}

type choiceKey struct{}

// WithChoice adds c to the command of ctx.
func WithChoice(ctx context.Context, c Choice) context.Context {
	return context.WithValue(ctx, choiceKey{}, c)
}

// ChoiceOf returns what WithChoice has added, if anything.
func ChoiceOf(ctx context.Context) Choice {
	c, _ := ctx.Value(choiceKey{}).(Choice)
	return c
}
