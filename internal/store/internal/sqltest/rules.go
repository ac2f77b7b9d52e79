package sqltest

import (
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// mayScan names the functions whose statements may scan. "function:table" allows that for one table only.
var mayScan = []struct {
	in                sqlstore.Place
	reason, functions string
}{
	{sqlstore.InBoth, "background jobs that take what is due or has expired", `AbandonedUser ClaimDurable ClaimEndedRoom ClaimPush
		ConfirmCrossings DueDurable DueRooms DueSilences Ending EndRooms ExpireLastKnown ExpirePlaceEvents ExpirePush ExpireWebhooks
		HasNtfyTopics Prune RemindOfSOS RenewWebhooks Repeat SweepListings TrimChanges Waiting`},
	{sqlstore.InBoth, "a node starts, follows the change log, or takes over from another", `Open Changes LastChange EndVisits LastVisit
		OccupiedRooms HomesOfTrackers Trackers TrackersIn SOSAudience SOSSenders Subscribe Told ViewHomes Viewers`},
	{sqlstore.InBoth, "the operator's listings and commands", `CountReports Reports ListUsers UserPage
		DurableKeys ListDurable ListOverdueActors OverdueKinds RemoveDurableKind FinishRestore`},
	{sqlstore.InSQLite, "the operator's commands", "DumpHistory ImportFriends"},
	{sqlstore.InSQLite, "background jobs", "loop TrimErasure"},
	{sqlstore.InPostgres, "the operator's commands", "HistoryStatus"},
	{sqlstore.InPostgres, "background jobs", "eraseLoop:erasing listLoop packClosed convertStep"},

	// These are parts of requests.
	{sqlstore.InBoth, "it reads the last id", "lastEvent"},
	{sqlstore.InBoth, "it deletes a batch of expired rows", "LookFrom:lookout"},
	{sqlstore.InSQLite, "it deletes the expired rows", "CloseReport:closed_report CloseReportsBy:closed_report"},
	{sqlstore.InSQLite, "it stops at the first row, to skip a join if nobody has an SOS", "ActiveSOS:sos arrival:sos"},
	{sqlstore.InPostgres, "the range is one user", "Query:history_deletion DeleteDeviceHistory:history_deletion"},
	{sqlstore.InSQLite, "packs are ordered by user, and it reads the first from a user on", "Append:pack Query:pack deleteRange:pack"},
}

// boundedTables do not grow with the number of users. All other tables do.
var boundedTables = strings.Fields(`counter secret lease webhook push_allowance durable_removal goose_db_version log run
	kith_version event_count store_history history_version history_state history_packing history_day history_upload`)

// selectiveColumns have a value that belongs to one user, room, actor or cell. Those of all
// other columns count as shared by all users.
var selectiveColumns = func() []string {
	columns := strings.Fields("rowid number public lower(public) hash secret token former issuer peer room cell bucket report subscription actor key name")
	for _, table := range sqlstore.Tables {
		columns = append(columns, strings.Fields(table.Users)...)
	}
	return columns
}()

func selective(column string) bool { return slices.Contains(selectiveColumns, column) }

func grows(table string) bool {
	declared := slices.ContainsFunc(sqlstore.Tables, func(t sqlstore.Table) bool { return t.Name == table })
	return declared && !slices.Contains(boundedTables, table)
}

// excuse reports whether mayScan allows a read below some functions, and notes the entries that do.
func excuse(in sqlstore.Place, r read, functions []string, used map[string]bool) (excused bool) {
	for _, name := range excusedIn(in) {
		function, table, limited := strings.Cut(name, ":")
		if slices.Contains(functions, function) && (!limited || table == r.table) {
			used[name], excused = true, true
		}
	}
	return excused
}

func excusedIn(in sqlstore.Place) (names []string) {
	for _, entry := range mayScan {
		if entry.in == in || entry.in == sqlstore.InBoth {
			names = append(names, strings.Fields(entry.functions)...)
		}
	}
	return names
}
