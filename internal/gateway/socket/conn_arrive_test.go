package socket

import (
	"context"
	"testing"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

type suspendedMeanwhile struct{ ports.SocketAccounts }

func (suspendedMeanwhile) Arrive(context.Context, presence.UserID) (_ ports.Self, _, _ bool, _ error) {
	return ports.Self{Access: model.Access{Suspended: true, Lockouts: 1}}, false, false, nil
}

func TestALockoutThatOnlyTheSecondReadFindsClosesTheSocket(t *testing.T) {
	s := newStageWith(t, nil, func(p *SocketPorts) { p.Accounts = suspendedMeanwhile{p.Accounts} })
	_, err := s.connected("ann").tryRead()
	require.EqualValues(t, model.Unauthorized, websocket.CloseStatus(err))
}
