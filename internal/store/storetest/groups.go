package storetest

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The opt-ins are slow, so the other changes queue up behind them and share their transactions.
func testUnknownError(t *testing.T, s *fixture) {
	db := s.Database
	unknown := errors.New("an error that no store knows")
	var calls []func()
	for range 8 {
		refused, hider := s.user(t).ID, s.user(t).ID
		calls = append(calls, func() {
			_, err := db.OptIn(t.Context(), refused, store.OptIn{Check: func(model.Meeting) error {
				<-time.After(5 * time.Millisecond)
				return unknown
			}})
			assert.ErrorIs(t, err, unknown)
		}, func() {
			_, hideErr := s.SetAll(t.Context(), hider, presence.None, 0, nil)
			u, err := s.UserByID(t.Context(), hider)
			assert.NoError(t, errors.Join(hideErr, err))
			assert.Equal(t, presence.None, u.All.Mode)
		})
	}
	var running sync.WaitGroup
	for _, call := range calls {
		running.Go(call)
	}
	running.Wait()
}
