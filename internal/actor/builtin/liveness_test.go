package builtin

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
)

func TestCommandNames(t *testing.T) {
	for want, c := range map[string]registry.Command{
		"beat": registry.Beat{}, "look_rooms": registry.LookRooms{}, "read_room": &registry.ReadRoom{}, "release": registry.Release{Room: "secret"},
	} {
		require.Equal(t, want, commandName(c))
	}
}
