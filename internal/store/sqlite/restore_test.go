package sqlite

import (
	"bytes"
	"context"
	"crypto/sha256"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const restoreTime presence.Millis = 1_800_000_000_000

// site is a database that a test changes, backs up and restores.
type site struct {
	*DB
	t     *testing.T
	ctx   context.Context
	file  string
	clock presence.Millis
	aside []string
}

func newSite(t *testing.T, users ...presence.PublicID) *site {
	s := &site{t: t, ctx: t.Context(), file: emptyFile(t, "a b?.db"), clock: presence.Millis(time.Now().UnixMilli() % 1e9)}
	s.reopen()
	for _, user := range users {
		s.id(user)
	}
	return s
}

func (s *site) reopen() { s.DB = openAt(s.t, s.file, Options{Synchronous: "NORMAL", markParts: 1}) }

// ok fails the test if the last result of a call is an error.
func (s *site) ok(results ...any) {
	s.t.Helper()
	require.Nil(s.t, results[len(results)-1])
}

// id returns a user's id. It creates the user if necessary.
func (s *site) id(user presence.PublicID) presence.UserID {
	s.clock++
	u, _, err := s.Ensure(s.ctx, user, s.clock)
	s.ok(err)
	return u.ID
}

func (s *site) do(op store.Op, a presence.PublicID, others ...presence.PublicID) {
	s.t.Helper()
	for _, b := range others {
		s.ok(s.Do(ending.Restore(s.ctx), op, s.id(a), s.id(b), s.clock))
	}
}

func secretOf(name string) store.Secret { return sha256.Sum256([]byte(name)) }

func (s *site) addKey(user presence.PublicID, device model.DeviceID) {
	s.ok(s.AddAppKey(s.ctx, s.id(user), device, secretOf(string(device)), s.clock))
}

func (s *site) backup() string {
	file := filepath.Join(s.t.TempDir(), "backup.db")
	s.ok(Backup(s.ctx, s.file, file))
	return file
}

// replace closes the database and restores a backup.
func (s *site) replace(backup string, earlier ...string) RestoreReport {
	s.t.Helper()
	s.ok(s.Close())
	s.aside = append(s.aside, fmt.Sprint(s.file, ".before-", len(s.aside)))
	report, err := Restore(s.ctx, backup, s.file, RestoreOptions{Aside: s.aside[len(s.aside)-1], Earlier: earlier, Now: time.UnixMilli(int64(restoreTime))})
	s.ok(err)
	return report
}

func (s *site) restore(backup string, earlier ...string) RestoreReport {
	s.t.Helper()
	defer s.reopen()
	return s.replace(backup, earlier...)
}

// list joins the values of a query with one column.
func (s *site) list(query string) (text string) {
	s.t.Helper()
	s.ok(s.read.QueryRowContext(s.ctx, "WITH q (v) AS ("+query+") SELECT coalesce(group_concat(v, ', ' ORDER BY v), '') FROM q").Scan(&text))
	return text
}

// access describes all stored access rights, without row ids.
func (s *site) access() map[string]string {
	const pair = " t JOIN user a ON a.id = t.user JOIN user b ON b.id = "
	all := map[string]string{}
	for name, query := range map[string]string{
		"users":    "SELECT concat_ws(' ', public, mode, until, then_mode, name) FROM user",
		"friends":  "SELECT concat_ws(' ', a.public, b.public, t.mode, t.until, t.then_mode, their_mode, their_until) FROM friendship" + pair + "friend",
		"kept":     "SELECT concat_ws(' ', a.public, b.public, t.mode, t.until, t.then_mode) FROM kept" + pair + "friend",
		"blocks":   "SELECT concat_ws(' ', a.public, b.public, stranger) FROM blocked" + pair + "other",
		"barred":   "SELECT concat_ws(' ', public, hex(former), t.mode, stranger) FROM barred t JOIN user ON id = user",
		"requests": "SELECT concat_ws(' ', asker, asked) FROM request",
		"keys":     "SELECT device FROM device_key",
		"sign-ins": "SELECT hash FROM sign_in",
		"meetings": "SELECT concat_ws(' ', user, until) FROM meeting",
		"rooms":    "SELECT concat_ws(' ', public, owner, open, until) FROM room",
		"stays":    "SELECT concat_ws(' ', room, user, role, hidden, here) FROM stay",
		"guests":   "SELECT public FROM guest",
		"invites":  "SELECT concat_ws(' ', hex(secret), uses) FROM invite",
		"kicked":   "SELECT concat_ws(' ', room, hex(former)) FROM kicked",
		"pins":     "SELECT key FROM spot",
	} {
		all[name] = s.list(query)
	}
	return all
}

// restoreKeepsAccess expects that only restrictions were made since the backup.
func (s *site) restoreKeepsAccess(backup string, want ...Restriction) {
	s.t.Helper()
	before := s.access()
	for range 2 { // the second time, the replaced database is a restored one
		report := s.restore(backup)
		require.Equal(s.t, before, s.access())
		require.NoError(s.t, report.Gap)
		require.ElementsMatch(s.t, want, report.Applied)
	}
}

func TestRestore_AppliesRestrictionsOfUsers(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann", "bob", "cat", "dan", "eve", "fay", "gus", "hal")
	ann, eve, area := s.id("ann"), s.id("eve"), presence.Area
	s.do(store.Befriend, "ann", "bob", "cat", "dan", "eve", "fay")
	s.do(store.Request, "ann", "gus")
	s.do(store.Request, "bob", "gus")
	s.addKey("ann", "lost")
	s.addKey("ann", "kept")
	s.ok(s.AddSignIn(s.ctx, ann, secretOf("cancelled"), restoreTime+1))
	s.ok(s.AddSignIn(s.ctx, s.id("bob"), secretOf("open"), restoreTime+1))
	s.ok(s.OptIn(s.ctx, ann, store.OptIn{Until: restoreTime + 1}))
	s.ok(s.SetCard(s.ctx, ann, model.CardChange{Name: new("Ann")}))
	s.ok(s.Append(s.ctx, []*model.Batch{testBatch(ann, 3), testBatch(eve, 5)}))
	backup := s.backup()

	s.ok(s.RevokeKey(s.ctx, ann, "lost"))
	s.ok(s.CancelSignIns(s.ctx, ann))
	s.ok(s.OptIn(s.ctx, ann, store.OptIn{}))
	s.ok(s.SetCard(s.ctx, ann, model.CardChange{Name: new("")}))
	s.ok(s.SetAll(s.ctx, s.id("bob"), presence.None, restoreTime+9, &area))
	for _, friend := range []presence.PublicID{"cat", "dan", "eve"} {
		s.ok(s.SetShare(s.ctx, ann, s.id(friend), area, restoreTime+5, nil))
	}
	s.do(store.Remove, "ann", "cat", "gus")
	s.do(store.Block, "ann", "bob", "fay", "newcomer")
	s.do(store.Shun, "bob", "ann")
	s.do(store.Block, "newcomer", "cat")
	s.ok(s.Erase(s.ctx, eve))
	s.ok(s.Erase(s.ctx, s.id("fay")))
	s.restoreKeepsAccess(backup, []Restriction{
		{"users erased", 2},
		{"newer users kept for their restrictions", 1},
		{"keys revoked", 1},
		{"sign-in invites used or cancelled", 1},
		{"shares reduced", 4},
		{"meetings with strangers ended", 1},
		{"names removed", 1},
		{"friendships ended", 2},
		{"blocks", 5},
		{"friend requests withdrawn or declined", 1},
	}...)
	require.Equal(t, "1", s.list("SELECT sum(rows) FROM log"), "only Ann's history is left")
}

func TestRestore_DeletesTheCellsOfPeopleWhoLinger(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann", "bob")
	for _, id := range []presence.UserID{s.id("ann"), s.id("bob")} {
		s.ok(s.OptIn(s.ctx, id, store.OptIn{MeetingChange: model.MeetingChange{Until: restoreTime + 1, Linger: new(true)}}))
		s.ok(s.SaveListings(s.ctx, []model.Listing{{User: id, Cell: 1}}, nil))
	}
	backup := s.backup()
	s.ok(s.OptIn(s.ctx, s.id("bob"), store.OptIn{MeetingChange: model.MeetingChange{Until: restoreTime + 1, Pool: new("fair")}}))
	require.Equal(t, "2", s.list("SELECT count(*) FROM listing"))
	s.restore(backup)
	require.Equal(t, "0", s.list("SELECT count(*) FROM listing"))
	require.Equal(t, "ann", s.list("SELECT public FROM meeting m JOIN user ON id = user WHERE m.until <> 0"), "Bob does not return to the public")
}

func TestRestore_AppliesRestrictionsOfRooms(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann", "bob", "cat", "dan")
	ann, now := s.id("ann"), restoreTime
	for _, room := range []presence.RoomID{"closed", "kicking", "private", "same"} {
		s.ok(s.CreateRoom(s.ctx, store.NewRoom{ID: room, Owner: ann, Open: true, Capacity: 9, Until: now + 9, Here: true}, now))
		s.ok(s.Invite(s.ctx, room, ann, store.Invite{Secret: secretOf(string(room)), Role: presence.MemberRole, Uses: 3}, now))
		s.ok(s.SetSpot(s.ctx, room, ann, model.Spot{Key: "pin"}, false, now))
		s.ok(s.GuestComes(s.ctx, store.NewGuest{Invite: secretOf(string(room)), Token: secretOf("token " + string(room)), Public: presence.PublicID("guest~" + room)}, now))
		for _, user := range []presence.PublicID{"bob", "cat"} {
			s.ok(s.Join(s.ctx, room, s.id(user), nil, now))
		}
	}
	backup := s.backup()

	s.ok(s.CloseRoom(s.ctx, "closed", ann, now))
	s.ok(s.Kick(s.ctx, "kicking", ann, "bob", now))
	s.ok(s.Kick(s.ctx, "kicking", ann, "guest~kicking", now))
	s.ok(s.HideIn(s.ctx, "kicking", s.id("cat"), true, now))
	s.ok(s.RevokeInvites(s.ctx, "private", ann, now))
	s.ok(s.SetSpot(s.ctx, "private", ann, model.Spot{Key: "pin"}, true, now))
	s.ok(s.Leave(s.ctx, "private", ann, now))
	s.ok(s.GuestComes(s.ctx, store.NewGuest{Invite: secretOf("same"), Public: "guest~late"}, now))
	s.ok(s.Leave(s.ctx, "same", presence.FirstGuest+5, now))
	s.ok(s.EndVisits(s.ctx, 1<<40))
	s.restoreKeepsAccess(backup, []Restriction{
		{"rooms closed", 1},
		{"room members removed", 3},
		{"room bans", 2},
		{"room members hidden", 1},
		{"room invites revoked or used", 3},
		{"room pins removed", 1},
		{"rooms made private or shortened", 1},
	}...)
}

func TestRestore_DeletesPositionsInRooms(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	room, stay, err := s.CreateRoom(s.ctx, store.NewRoom{ID: "r", Owner: s.id("ann"), Capacity: 2, Until: restoreTime + 9, Keep: true}, restoreTime)
	require.NoError(t, err)
	s.ok(s.SaveRoomPositions(s.ctx, []*model.KeptPosition{{Room: room.Key, User: stay.User, Rev: stay.Visit, Exact: new(presence.Position)}}))
	s.ok(s.SaveRoomMessages(s.ctx, room.Key, 0, []*presence.RoomMessage{{N: 1, Text: "hello"}}, 0))
	const stored = "SELECT 'position' FROM room_position UNION ALL SELECT 'message' FROM room_message"
	require.Contains(t, s.list(stored), "position")
	s.restore(s.backup())
	require.Equal(t, "message", s.list(stored))
}

func TestRestore_LiftsNoRestriction(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.do(store.Befriend, "ann", "bob")
	s.do(store.Block, "ann", "cat")
	s.ok(s.SetAll(s.ctx, s.id("ann"), presence.None, 0, nil))
	s.ok(s.SetShare(s.ctx, s.id("ann"), s.id("bob"), presence.Area, 0, nil))
	backup, before := s.backup(), s.access()
	s.do(store.Unblock, "ann", "cat")
	s.ok(s.SetAll(s.ctx, s.id("ann"), presence.Area, 0, nil))
	s.ok(s.SetShare(s.ctx, s.id("ann"), s.id("bob"), presence.Exact, 0, nil))
	require.Empty(t, s.restore(backup).Applied)
	require.Equal(t, before, s.access())
}

func TestRestore_ErasesAUserWhoWasCreatedAgain(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann") // so the two databases have no user in common
	s.addKey("ann", "phone")
	s.ok(s.Append(s.ctx, []*model.Batch{testBatch(s.id("ann"), 3)}))
	backup := s.backup()
	s.ok(s.Erase(s.ctx, s.id("ann")))
	s.do(store.Block, "bob", "ann")
	require.NoError(t, s.restore(backup).Gap)
	require.Equal(t, "bob", s.list("SELECT public FROM user"))
	require.Empty(t, s.list("SELECT device FROM device_key UNION SELECT rows FROM log WHERE rows > 0"))
	_, err := s.Do(s.ctx, store.Befriend, s.id("ann"), s.id("bob"), s.clock)
	require.ErrorIs(t, err, store.ErrBlocked)
}

func TestRestore_OverADatabaseThatDoesNotContinueTheBackup(t *testing.T) {
	t.Parallel()
	origin := newSite(t)
	origin.do(store.Block, "ann", "bob")
	monday := origin.backup()
	origin.do(store.Unblock, "ann", "bob")
	origin.do(store.Befriend, "ann", "bob", "cat")
	origin.addKey("ann", "phone")
	tuesday, want := origin.backup(), origin.access()
	overwrite := func(s *site, text []byte) {
		s.ok(s.Close())
		s.ok(os.WriteFile(s.file, text, private))
	}
	older, err := os.ReadFile(monday)
	require.NoError(t, err)
	for name, c := range map[string]struct {
		prepare func(*site)
		gap     string
	}{
		"empty":      {func(*site) {}, "unrelated"},
		"same names": {func(s *site) { s.clock += 1e9; s.do(store.Befriend, "ann", "cat", "bob", "dan", "eve") }, "unrelated"},
		"older":      {func(s *site) { overwrite(s, older) }, "older"},
		"truncated":  {func(s *site) { overwrite(s, older[:len(older)/2]) }, "cannot be read"},
		"text":       {func(s *site) { overwrite(s, []byte("text")) }, "cannot be read"},
		"missing":    {func(s *site) { s.ok(s.Close()); s.ok(os.Remove(s.file)) }, "no database"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			c.prepare(s)
			require.ErrorContains(t, s.restore(tuesday).Gap, c.gap)
			require.Equal(t, want, s.access())
		})
	}
	t.Run("blocks follow names, not row ids", func(t *testing.T) {
		s := newSite(t)
		s.do(store.Block, "cat", "ann")
		s.restore(tuesday)
		require.Equal(t, "cat ann 0", s.access()["blocks"])
		require.Equal(t, "ann bob 0 0 0 0 0, bob ann 0 0 0 0 0", s.access()["friends"])
	})
	t.Run("an earlier backup was copied into place", func(t *testing.T) {
		s := newSite(t)
		overwrite(s, older)
		s.reopen()
		s.do(store.Befriend, "dan", "eve", "fay", "gus") // dan has the row id of cat
		require.ErrorIs(t, s.restore(tuesday).Gap, errDiverged)
		require.Equal(t, "ann, bob, cat", s.list("SELECT public FROM user"))
		require.Equal(t, "ann bob 0", s.access()["blocks"])
	})
}

func TestRestore_OfALaterBackupAfterAnEarlierOne(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann", "bob")
	s.addKey("ann", "old")
	monday := s.backup()
	s.do(store.Befriend, "ann", "bob", "cat", "dan")
	s.addKey("ann", "new")
	s.addKey("ann", "lost")
	tuesday := s.backup()
	s.ok(s.RevokeKey(s.ctx, s.id("ann"), "lost"))
	s.restore(monday)
	s.do(store.Befriend, "eve", "fay", "gus", "hal", "ida") // reuses row ids and revisions
	s.ok(s.Erase(s.ctx, s.id("eve")))
	s.ok(s.RevokeKey(s.ctx, s.id("ann"), "old"))

	require.ErrorIs(t, s.restore(tuesday).Gap, errDiverged)
	require.Equal(t, "ann, bob, cat, dan", s.list("SELECT public FROM user"))
	require.Equal(t, "6", s.list("SELECT count(*) FROM friendship"))
	require.Equal(t, "lost, new", s.access()["keys"])

	require.NoError(t, s.restore(tuesday, s.aside...).Gap)
	require.Equal(t, "new", s.access()["keys"])
}

func TestRestore_KeepsTheSchemaOfAnOldBackup(t *testing.T) {
	t.Parallel()
	for _, version := range []int64{1, 7, 13, 14} {
		s := newSite(t)
		s.do(store.Befriend, "ann", "bob", "cat", "dan")
		backup := s.backup()
		s.do(store.Block, "ann", "bob")
		s.ok(s.Erase(s.ctx, s.id("cat")))
		want := s.access()
		s.ok(s.Close())
		versionAfter := func(file string, down int64) int64 {
			db, err := sql.Open("sqlite", fileURL(file, nil))
			s.ok(err)
			defer db.Close()
			p, err := migrator(db)
			s.ok(err)
			s.ok(p.DownTo(s.ctx, down))
			have, err := p.GetDBVersion(s.ctx)
			s.ok(err)
			return have
		}
		versionAfter(backup, version)
		versionAfter(s.file, max(version, 7))
		require.NoError(t, s.replace(backup).Gap)
		require.Equal(t, version, versionAfter(s.file, 1000))
		s.reopen()
		require.Equal(t, want, s.access())
	}
}

func TestRestore_AfterCrashes(t *testing.T) {
	t.Parallel()
	live := newSite(t)
	live.addKey("ann", "lost")
	backup := live.backup()
	// Opening a database truncates its write-ahead log once, in the background.
	require.Eventually(t, func() bool { return live.eraser.traces.Load() == 0 }, time.Minute, 10*time.Millisecond)
	live.ok(live.RevokeKey(live.ctx, live.id("ann"), "lost"))
	require.True(t, hasLog(live.file))

	// The node was killed with the revocation in its write-ahead log, and then a restore was killed.
	s := newSite(t)
	s.ok(s.Close())
	for _, suffix := range []string{"", "-wal"} {
		text, err := os.ReadFile(live.file + suffix)
		s.ok(err)
		s.ok(os.WriteFile(s.file+suffix, text, private))
		s.ok(os.WriteFile(s.file+PartialSuffix+suffix, text, private))
	}
	require.Equal(t, []Restriction{{"keys revoked", 1}}, s.replace(backup).Applied)
	files, err := os.ReadDir(filepath.Dir(s.file))
	s.ok(err)
	require.Len(t, files, 3, "the database, its lock and the replaced database: %v", files)
	require.Equal(t, live.access(), (&site{DB: openAt(t, s.aside[0], Options{}), t: t, ctx: s.ctx}).access())
}

func TestRestore_OverADamagedDatabase(t *testing.T) {
	t.Parallel()
	for table, readable := range map[string]bool{"log": true, "device_key": false} {
		s := newSite(t)
		s.addKey("ann", "lost")
		backup := s.backup()
		s.ok(s.RevokeKey(s.ctx, s.id("ann"), "lost"))
		var page int
		s.ok(s.read.QueryRowContext(s.ctx, "SELECT rootpage FROM sqlite_schema WHERE name = ?", table).Scan(&page))
		s.ok(s.Close())
		text, err := os.ReadFile(s.file)
		s.ok(err)
		copy(text[(page-1)*pageSize:], bytes.Repeat([]byte{0xAB}, pageSize))
		s.ok(os.WriteFile(s.file, text, private))
		report := s.restore(backup)
		require.Equal(t, readable, report.Gap == nil, "%s: %v", table, report.Gap)
		require.Equal(t, readable, s.access()["keys"] == "")
	}
}

func TestTighten_NeverRevealsMoreThanEither(t *testing.T) {
	mode := rapid.SampledFrom([]presence.Mode{presence.Exact, presence.Area, presence.None})
	share := rapid.Custom(func(t *rapid.T) model.Share {
		return model.NewShare(mode.Draw(t, "mode"), presence.Millis(rapid.IntRange(0, 5).Draw(t, "until")), new(mode.Draw(t, "then")), model.Share{})
	})
	const now, end = 2, 6
	rapid.Check(t, func(t *rapid.T) {
		a, b := share.Draw(t, "a"), share.Draw(t, "b")
		s, changed := tighten(a, b, now)
		differs, oneEnd := false, a.Until <= now || b.Until <= now || a.Until == b.Until
		for at := presence.Millis(now); at <= end; at++ {
			want := model.Tighter(a.At(at), b.At(at))
			require.GreaterOrEqual(t, s.At(at), want)
			require.True(t, s.At(at) == want || !oneEnd && at < end)
			differs = differs || s.At(at) != a.At(at)
		}
		require.Equal(t, differs, changed)
	})
}
