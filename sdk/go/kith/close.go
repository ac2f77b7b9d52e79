package kith

import (
	"context"
	"errors"
	"fmt"

	"github.com/coder/websocket"
)

// verdict is what a close code asks of a client.
type verdict uint8

const (
	again    verdict = iota // reconnect after a pause
	atOnce                  // reconnect now
	newToken                // reconnect with another token
	never                   // do not reconnect
)

const (
	codeUnauthorized = 4001
	codeExpired      = 4002
	codeReplaced     = 4003
	codeLate         = 4004
	codeFlooded      = 4005
)

// ClosedError says that the server closed for good.
type ClosedError struct {
	Code   int
	Reason string
}

func (e *ClosedError) Error() string {
	return fmt.Sprintf("the server closed the connection permanently: %d %s", e.Code, e.Reason)
}

// judge reads the close code out of the error with which a connection ended.
func judge(err error) (verdict, *ClosedError) {
	var closed websocket.CloseError
	if !errors.As(err, &closed) {
		return again, nil
	}
	e := &ClosedError{Code: int(closed.Code), Reason: closed.Reason}
	switch code := e.Code; {
	case code == codeUnauthorized || code == codeExpired:
		return newToken, e
	case code == codeLate || code == codeFlooded: // a network that stalls causes both
	case code >= 4000 && code < 4100:
		return never, e
	case code >= 4200 && code < 4300:
		return atOnce, e
	case code == int(websocket.StatusMessageTooBig), code == int(websocket.StatusInvalidFramePayloadData), code == int(websocket.StatusProtocolError):
		return never, e // the same frames would follow
	}
	return again, e
}

type refusedKey struct{}

// TokenRefused reports, in Options.Token, whether the server has refused the previous token. A
// cached one will not do then.
func TokenRefused(ctx context.Context) bool { return ctx.Value(refusedKey{}) != nil }
