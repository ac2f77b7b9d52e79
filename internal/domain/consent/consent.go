package consent

import "context"

type key struct{}

// Without marks the command of ctx.
func Without(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// Missing reports whether Without has marked the command of ctx.
func Missing(ctx context.Context) bool { return ctx.Value(key{}) != nil }
