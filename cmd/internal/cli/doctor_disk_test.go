package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sys/disk"
	"github.com/kith-nearby/kith/node"
)

func TestFindings_OfTheDisk(t *testing.T) {
	for space, want := range map[disk.Space]node.Grade{
		{Free: 2 << 30, Size: 8 << 30}:   node.Fine,
		{Free: 500 << 20, Size: 8 << 30}: node.Unwise,
		{Free: 4096, Size: 8 << 30}:      node.Faulty,
		{Free: 50 << 30, Size: 1 << 40}:  node.Fine,
		{Free: 9 << 30, Size: 1 << 40}:   node.Unwise,
	} {
		require.Equal(t, want, diskFindings(space, true)[0].Level, space)
	}
	require.Empty(t, diskFindings(disk.Space{}, false))
}
