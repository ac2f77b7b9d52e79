package life

import (
	"errors"
	"fmt"
	"strings"
)

// The errors that package host exports.
var (
	ErrNoActor   = errors.New("no such actor on this node")
	ErrStopped   = errors.New("the actor stopped before it answered")
	ErrBusy      = errors.New("the node is overloaded")
	ErrTimeout   = errors.New("the actor did not answer in time")
	ErrCrashLoop = errors.New("restart limit exceeded")
)

// ErrFound ends an attempt whose receiver had to be looked up first. It is repeated at once.
var ErrFound = errors.New("the actor has been found")

// Refusal is a wrapper's answer to a question that its Core has not seen. The asker gets Err,
// which is ErrNoActor or ErrBusy.
type Refusal struct{ Err error }

// RemoteError is the text of an error that an actor on another node gave as its answer.
type RemoteError string

func (e RemoteError) Error() string { return string(e) }

// Is matches an error by its text, also one that was wrapped before it was sent.
func (e RemoteError) Is(target error) bool {
	text := target.Error()
	return string(e) == text || strings.HasSuffix(string(e), ": "+text) || strings.HasPrefix(string(e), text+": ")
}

// Outcome returns what a request yields for an answer, which may be or stand for an error.
// Only if the error equals ErrNoActor has no actor seen the request.
func Outcome(answer any, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	failure, failed := answer.(error)
	if !failed {
		return answer, nil
	}
	if u, ok := failure.(interface{ Unseen() bool }); ok && u.Unseen() {
		return nil, ErrNoActor
	}
	if failure == ErrNoActor { // the actor passes on the error of its own request; it has seen this one
		return nil, fmt.Errorf("%w", failure)
	}
	return nil, failure
}
