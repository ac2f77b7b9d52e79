package scenarios

import (
	"database/sql"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/presence"
)

func TestStoredUsersWithReservedIDsKeepWorking(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.close()
		db, err := sql.Open("sqlite", database.File(&tw.cfg))
		require.NoError(t, err)
		_, err = db.ExecContext(t.Context(), "INSERT INTO user (public, created) VALUES ('guest~ann', 1), ('s~bob', 1)")
		require.NoError(t, err)
		require.NoError(t, db.Close())
		tw.open()
		tw.auth = tw.auth.WithStoredUsers(func(presence.PublicID) bool { return true })

		tw.befriend("guest~ann", "s~bob")
		ann, bob := tw.person("guest~ann", "phone"), tw.person("s~bob", "phone")
		ann.at(0)
		bob.at(100)
		bob.seesAt("guest~ann", 100)
		require.NoError(t, ann.Friend(t.Context(), "remove", "s~bob"))
		bob.sees("gone guest~ann unfriended")

		status := func(status int, _ string) int { return status }
		require.Equal(t, http.StatusOK, status(tw.operator(http.MethodGet, "/v1/users/s~bob/history", nil)))
		require.Equal(t, http.StatusNoContent, status(tw.operator(http.MethodDelete, "/v1/users/s~bob", nil)))
		require.Equal(t, http.StatusNoContent, status(tw.call(http.MethodDelete, "/v1/me", tw.token("guest~ann"), nil)))
		require.Equal(t, http.StatusBadRequest, status(tw.operator(http.MethodPut, "/v1/users/s~bob", nil)))
		require.Equal(t, http.StatusUnauthorized, status(tw.call(http.MethodGet, "/v1/me", tw.token("guest~ann"), nil)))
	})
}
