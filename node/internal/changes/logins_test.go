package changes

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/internal/changelog"
	"github.com/kith-nearby/kith/node/internal/holds"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

type mixedCluster struct{ Alone }

func (mixedCluster) outdated() bool { return true }

func TestLoginsAreReadBesideAnEarlierRelease(t *testing.T) {
	reads := 0
	s := Logins{
		Accounts: holds.Accounts{Accounts: &account.Accounts{Now: time.Now}},
		Changes:  &Applier{Log: new(changelog.Follower)},
		Here:     func(context.Context, presence.UserID) (presence.Session, error) { return 7, nil },
		Read: func(context.Context, presence.PublicID) (store.Arrival, error) {
			reads++
			return store.Arrival{User: store.User{ID: 1}}, nil
		},
	}
	logIn := func(others Others) int {
		s.Changes.Others = others
		_, _, err := s.Login(t.Context(), "ann")
		require.NoError(t, err)
		return reads
	}
	require.Equal(t, 1, logIn(Alone{}))
	_, _, _, err := s.Arrive(t.Context(), 1)
	require.NoError(t, err)
	require.Equal(t, 1, logIn(Alone{}))
	require.Equal(t, 2, logIn(mixedCluster{}))
	require.Empty(t, s.Changes.logins.byID, "that read must not serve a login after the upgrade")
}
