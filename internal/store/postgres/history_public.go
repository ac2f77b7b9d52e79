package postgres

import (
	"context"
	"errors"
)

var errPublicArchive = errors.New("the objects at history.archive_url can be read without credentials, so fixes stay in PostgreSQL: make the bucket private")

// checkPublic updates and returns h.public (G21). Without a clear answer it keeps the last one:
// a failure must not reopen a public bucket, nor close one whose gateway drops unsigned requests.
func (h *history) checkPublic(ctx context.Context) bool {
	if public, err := h.archive.IsPublic(ctx); err == nil {
		h.public.Store(public)
	}
	return h.public.Load()
}

// addsNothingIf returns the condition that a parameter is false, or that a rewrite of the object would only remove rows.
func addsNothingIf(parameter string) string { return "(NOT " + parameter + " OR packed <= archived)" }
