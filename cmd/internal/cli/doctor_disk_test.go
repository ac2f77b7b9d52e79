package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/sys/disk"
)

func TestFindings_OfTheDisk(t *testing.T) {
	for space, want := range map[disk.Space]doctor.Grade{
		{Free: 2 << 30, Size: 8 << 30}:   doctor.Fine,
		{Free: 500 << 20, Size: 8 << 30}: doctor.Unwise,
		{Free: 4096, Size: 8 << 30}:      doctor.Faulty,
		{Free: 50 << 30, Size: 1 << 40}:  doctor.Fine,
		{Free: 9 << 30, Size: 1 << 40}:   doctor.Unwise,
	} {
		require.Equal(t, want, diskFindings(space, true)[0].Level, space)
	}
	require.Empty(t, diskFindings(disk.Space{}, false))
}
