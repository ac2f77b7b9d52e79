package leak

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFind_waits_for_goroutines_that_end(t *testing.T) {
	over := make(chan struct{})
	go func() { <-over }()
	require.ErrorContains(t, find(0), "TestFind_waits_for_goroutines_that_end")
	time.AfterFunc(time.Second, func() { close(over) })
	require.NoError(t, find(patience))
}

func TestCheck(t *testing.T) {
	ended := false
	end := func() { ended = true }
	require.Equal(t, 0, Check(func() int { return 0 }, nil))
	require.Equal(t, 3, Check(func() int { return 3 }, end))
	require.True(t, ended)
}
