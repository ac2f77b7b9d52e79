package model

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

func TestNewPositionKeepsIDsOfEveryLength(t *testing.T) {
	for n := range presence.MaxPublicID + 1 {
		id := presence.PublicID(strings.Repeat("0123456789", 13)[:n])
		require.Equal(t, &presence.Position{User: id}, NewPosition(id))
	}
}
