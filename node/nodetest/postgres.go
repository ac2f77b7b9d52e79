package nodetest

import (
	"testing"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

// Postgres returns a store.url for an empty PostgreSQL store that lasts as long as the
// test. It skips the test if KITH_TEST_POSTGRES is not set.
func Postgres(t testing.TB) string {
	t.Helper()
	return pgtest.Empty(t)
}
