package pgtest

import "strings"

// rule says which locks a transaction needs to write a row r of a table, unless it holds the
// accounts lock exclusively. Locks are lists of SQL expressions, in which NULL requires nothing.
type rule struct {
	needs                  string
	insert, update, delete string // replace needs

	// The exceptions are for single statements, for transactions that skip locked rows, and for
	// SaveRoomMessages. They do not apply under the shared accounts lock: such a transaction may
	// have reserved revisions, and could then deadlock on a row that it does not own.
	unlockedInsert, unlockedDelete bool
	unlockedColumns                string // that an update may change
}

const (
	exclusive = "'exclusive accounts'"
	shared    = "'shared accounts'"
	turn      = "'turn'"

	subscriber = `(SELECT "user" FROM push_subscription WHERE id = r.subscription)` // NULL once it is deleted
)

// user is NULL for a guest.
func user(id string) string {
	return when(id+" < 1::bigint << 40", "'user ' || "+id+" % (1 << 30)")
}

func room(id string) string { return "'room ' || " + id + " % (1 << 29)" }

func when(condition, lock string) string { return "CASE WHEN " + condition + " THEN " + lock + " END" }

// owners are the locks for a row that the holder of the exclusive lock relies on. Other rows, such
// as last known positions, need only their user.
func owners(locks ...string) string { return shared + ", " + strings.Join(locks, ", ") }

var (
	itsUser = user("r.user")
	ofUser  = owners(itsUser)
	ofRoom  = owners(room("r.room"))
)

// uncheckedTables have locks of their own, or rows that belong to nobody.
var uncheckedTables = strings.Fields(`secret lease push_allowance kith_version store_history old_history
	durable_actor durable_user durable_due durable_vacancy durable_removal
	history_version history_state history_fresh history_packing history_pack history_day history_displaced
	history_erased history_bucket history_deletion history_upload history_garbage`)

var ownerRules = map[string]rule{
	"user": {insert: owners("name_lock(r.public)"), update: owners(user("r.id")), delete: exclusive, unlockedColumns: "seen session"},
	"counter": {needs: "CASE WHEN r.name = 'rev' THEN " + turn +
		" WHEN r.name NOT LIKE 'raised-%' AND r.name <> 'unlisted' THEN " + exclusive + " END"},
	"erased_id":  {needs: exclusive},
	"erasing":    {needs: exclusive, unlockedDelete: true},
	"change_log": {needs: exclusive, insert: turn, unlockedDelete: true, unlockedColumns: "body revoked erased"},

	"friendship":     {needs: owners(itsUser, user("r.friend"))},
	"request":        {needs: owners(user("r.asker"), user("r.asked"))},
	"blocked":        {needs: owners(itsUser, user("r.other"))},
	"unfriending":    {needs: owners(itsUser, user("r.other"))},
	"kept":           {needs: owners(itsUser, user("r.friend"))},
	"greeting":       {needs: owners(user("r.asker"), user("r.asked")), unlockedDelete: true},
	"conversation":   {needs: ofUser, unlockedDelete: true},
	"match_share":    {needs: ofUser, unlockedDelete: true},
	"member_pool":    {needs: ofUser},
	"report":         {needs: shared, unlockedDelete: true},
	"report_party":   {needs: ofUser, unlockedDelete: true},
	"introduction":   {needs: ofUser, unlockedDelete: true},
	"barred":         {needs: ofUser},
	"stranger_block": {needs: ofUser},
	"stranger_quota": {needs: ofUser, unlockedDelete: true},
	"choice":         {needs: ofUser, unlockedDelete: true},
	"meeting":        {needs: ofUser, unlockedColumns: "looked looked_pool unhidden last_pool last_end"},
	"former_profile": {needs: ofUser, unlockedDelete: true},
	"friend_pending": {needs: itsUser, insert: when("r.friend <> 0", itsUser)}, // 0 queues a list that was never built
	"friend_list":    {needs: itsUser},

	"place":           {needs: itsUser},
	"lookout":         {needs: itsUser, unlockedDelete: true},
	"listing":         {needs: itsUser},
	"last_known":      {needs: itsUser},
	"tracker":         {needs: itsUser},
	"tracker_id":      {needs: itsUser},
	"tracker_region":  {needs: itsUser},
	"lead_device":     {needs: itsUser},
	"dropped":         {needs: itsUser},
	"deleted_fixes":   {needs: itsUser},
	"crossing_cursor": {needs: itsUser},

	"room": {
		insert:          owners("name_lock(r.public)", user("r.owner")),
		update:          owners(room("r.id"), when("(r.id, r.owner) NOT IN (SELECT id, owner FROM old_rows)", user("r.owner"))),
		delete:          owners(room("r.id")),
		unlockedColumns: "pruned",
	},
	"stay": {
		needs:  owners(room("r.room"), itsUser),
		update: owners(room("r.room"), when("(r.room, r.user, r.hidden) NOT IN (SELECT o.room, o.user, o.hidden FROM old_rows o)", itsUser)),
	},
	"room_actor":    {needs: ofRoom, unlockedColumns: "version numbered state wake handled acted failed cause failure"},
	"stay_inviter":  {needs: ofRoom},
	"room_former":   {needs: ofRoom},
	"room_erased":   {needs: ofRoom, unlockedDelete: true, unlockedColumns: "noticed"},
	"invite":        {needs: ofRoom},
	"guest":         {needs: ofRoom, unlockedColumns: "session"},
	"kicked":        {needs: ofRoom},
	"spot":          {needs: ofRoom},
	"room_message":  {needs: ofRoom, unlockedInsert: true, unlockedDelete: true},
	"room_mention":  {needs: ofRoom, unlockedInsert: true, unlockedDelete: true},
	"room_position": {needs: ofUser},

	"told":  {needs: ofUser},
	"event": {needs: ofUser},
	// The trigger that counts events skips a locked row of webhook.
	"webhook":     {needs: exclusive, update: owners(when("NOT "+changesOnly("waiting"), exclusive))},
	"event_count": {needs: shared},

	"device_key": {needs: ofUser, delete: exclusive, unlockedColumns: "seen"},
	"sign_in":    {needs: ofUser},
	"unclaimed":  {needs: ofUser},

	"geofence":        {needs: ofUser, unlockedColumns: "pending due witnesses"},
	"crossing":        {needs: ofUser},
	"arrival":         {needs: ofUser, unlockedDelete: true},
	"arrival_setting": {needs: ofUser},
	"sos":             {needs: ofUser},
	"sos_friend":      {needs: owners(user("r.caller"))},
	"alert_choice":    {needs: owners(user("r.friend")), unlockedColumns: "seen alerted due"},
	"alert_default":   {needs: ofUser},
	"place_offer":     {needs: owners(user("r.sender"))},

	"push_subscription": {needs: ofUser, insert: owners(itsUser, "name_lock(r.id)"), unlockedColumns: "failing_since failing_status"},
	"push_browser":      {needs: owners(user(subscriber))},
	"push_message":      {needs: owners(user(subscriber)), unlockedDelete: true, unlockedColumns: "tries due"},
	"push_queue":        {needs: owners(user(subscriber)), unlockedDelete: true, unlockedColumns: "head tries due sender"},
}
