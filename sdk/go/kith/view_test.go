package kith

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestView_IsEmptiedByANewSessionThatGetsNoPosition(t *testing.T) {
	var last Friends
	c := New(Options{OnFriends: func(m Friends) { last = m }})
	connect := func(session int) *socket {
		s := &socket{client: c, ready: make(chan struct{})}
		require.NoError(t, s.onConnected(fmt.Appendf(nil, `{"user":"ann","session":%d}`, session)))
		return s
	}
	require.NoError(t, connect(1).onFriends([]byte(`{"v":1,"full":true,"near":[{"user":"bob"}]}`)))
	connect(1)
	require.Len(t, c.View(), 1, "the same session sends the view again")
	connect(2)
	require.Empty(t, c.View())
	require.Equal(t, Friends{Full: true}, last)
}
