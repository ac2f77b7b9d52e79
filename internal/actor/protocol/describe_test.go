package protocol_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// A script or a trace shows every field of a command, also of one that embeds
// what can print itself.
func TestDo_shows_all_fields(t *testing.T) {
	life := registry.Life{Instance: model.Instance{Name: "n1", Epoch: 7}, Boot: "b"}
	var out actors.Outbox
	protocol.Do(&out, registry.Beat{Life: life, Draining: true, Marker: "m"})
	require.Equal(t, "do Beat{Life:n1#7 Draining:true Marker:m}\n", protocol.Text(&out))

	done := protocol.Done{Command: registry.Look{}, Reply: registry.View{On: true}}
	require.Equal(t, "Look{} View{On:true Health:0 Seen:[]}", done.String())
	require.Equal(t, "<nil> <nil>", (&protocol.Done{}).String())
}
