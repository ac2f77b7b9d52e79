package presence

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNewPositionKeepsIDsOfEveryLength(t *testing.T) {
	for n := range MaxPublicID + 1 {
		id := PublicID(strings.Repeat("0123456789", 13)[:n])
		require.Equal(t, &Position{User: id}, NewPosition(id))
	}
}
