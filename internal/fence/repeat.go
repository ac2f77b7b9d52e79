package fence

import (
	"context"
	"time"
)

// Repeater returns a function that gives the context for another attempt at the command of ctx, or
// nil if ctx has no command. Each attempt is a late choice, as if the client had sent it again with
// its age: the store orders it by its original time. read becomes its Choice.Read.
func Repeater(ctx context.Context) func(read time.Time) context.Context {
	c, ok := ctx.Value(commandKey{}).(*command)
	if !ok {
		return nil
	}
	first, stated := *c, ChoiceOf(ctx)
	if Check(ctx) != nil { // its client may have chosen again before the command was read
		first.read, first.waited = first.made, 0
	}
	values := context.WithoutCancel(ctx)
	return func(read time.Time) context.Context {
		// The times advance by as much as the age, so that their difference stays the same.
		elapsed := max(between(first.read, first.fence.now()), time.Millisecond)
		again := first
		again.made, again.read = first.made.Add(elapsed), first.read.Add(elapsed)
		again.opened, again.abandoned = again.read, func() bool { return false }
		late := Choice{Key: stated.Key, Age: stated.Age + elapsed, Read: read}
		return WithChoice(context.WithValue(values, commandKey{}, &again), late)
	}
}
