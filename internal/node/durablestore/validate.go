package durablestore

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/kith-nearby/kith/internal/actor/durable"
)

const maxText = 255 // bytes

// validate refuses what the database would alter or reject, which would fail the whole transaction.
// Its errors quote no value.
func validate(op *durable.Op) error {
	switch {
	case !isText(op.Kind), !isText(op.Key):
		return fmt.Errorf("the kind and key of a durable actor must each be 1 to %d bytes of UTF-8, without NUL", maxText)
	case len(op.State) > durable.MaxState:
		return fmt.Errorf("the state of a durable actor has %d bytes; the limit is %d", len(op.State), durable.MaxState)
	case len(op.Users) > durable.MaxUsers:
		return fmt.Errorf("a durable actor lists %d users; the limit is %d", len(op.Users), durable.MaxUsers)
	}
	for i, user := range op.Users {
		if !isText(string(user)) {
			return fmt.Errorf("each user of a durable actor must be 1 to %d bytes of UTF-8, without NUL", maxText)
		}
		if i > 0 && user <= op.Users[i-1] {
			return errors.New("the users of a durable actor must be sorted, without duplicates")
		}
	}
	return nil
}

func isText(s string) bool {
	return s != "" && len(s) <= maxText && utf8.ValidString(s) && !strings.Contains(s, "\x00")
}

// sizeOf returns the bytes that a queued op keeps alive.
func sizeOf(op *durable.Op) int {
	size := len(op.Key) + len(op.State)
	for _, user := range op.Users {
		size += len(user)
	}
	return size
}
