package sqlite

import (
	"database/sql"
	"testing"

	"github.com/stretchr/testify/require"
)

const selectAccess = "SELECT concat_ws(' ', public, suspended, not_before) FROM user"

func TestRestore_AppliesLockouts(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann", "bob", "cat", "dan")
	s.addKey("bob", "pixel")
	s.ok(s.Suspend(s.ctx, s.id("cat")))
	s.ok(s.RevokeAll(s.ctx, s.id("dan"), 1000, nil))
	s.addKey("dan", "kept")
	backup := s.backup()

	s.ok(s.Suspend(s.ctx, s.id("ann")))
	s.ok(s.RevokeAll(s.ctx, s.id("bob"), 2000, nil))
	s.ok(s.Unsuspend(s.ctx, s.id("cat")))
	s.ok(s.Suspend(s.ctx, s.id("new1")))
	s.ok(s.RevokeAll(s.ctx, s.id("new2"), 3000, nil))
	for range 2 {
		report := s.restore(backup)
		require.Equal(t, "ann 1 0, bob 0 2000, cat 1 0, dan 0 1000, new1 1 0, new2 0 3000", s.list(selectAccess))
		require.Equal(t, "kept", s.list("SELECT device FROM device_key"))
		require.Subset(t, report.Applied, []Restriction{{"users suspended", 2}, {"users disconnected", 2}})
	}
}

func TestRestore_KeepsLockoutsInABackupOfAnOlderSchema(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann", "bob")
	backup := s.backup()
	old, err := sql.Open("sqlite", fileURL(backup, nil))
	s.ok(err)
	p, err := migrator(old)
	s.ok(err)
	s.ok(p.DownTo(s.ctx, 14)) // the schema of the last release without lockouts
	s.ok(old.Close())

	s.ok(s.Suspend(s.ctx, s.id("ann")))
	s.ok(s.RevokeAll(s.ctx, s.id("bob"), 2000, nil))
	s.restore(backup)
	require.Equal(t, "ann 1 0, bob 0 2000", s.list(selectAccess))
}

func TestRestore_SparesTheKeyThatSignedTheOthersOut(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	s.addKey("ann", "lost")
	s.addKey("ann", "mine")
	backup := s.backup()
	own, _, err := s.RevokeAll(s.ctx, s.id("ann"), 2000, new(secretOf("mine")))
	s.ok(err)
	s.restore(backup)
	require.Equal(t, "mine", s.list("SELECT device FROM device_key"))
	ann, err := s.User(s.ctx, "ann")
	s.ok(err)
	require.Equal(t, own.Access, ann.Access)
}
