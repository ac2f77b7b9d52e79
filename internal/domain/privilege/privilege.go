// Package privilege lets the store, a node's readiness and the gateway agree on one cause of failure.
package privilege

import "errors"

// ErrMissing matches the errors that are caused by a privilege which the database role lacks.
var ErrMissing = errors.New("the database role lacks a privilege")
