package admin

import (
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
)

const day = 24 * time.Hour

// busyCores is the CPU use below which a node's load does not explain slow pushes.
const busyCores = 0.5

// rule derives a finding from the node's metrics.
type rule struct {
	code    string
	warning bool
	// symptom returns what is wrong, or "".
	symptom func(observed) string
	advice  string
	after   time.Duration // how long the symptom must last
	gap     time.Duration // how long it may be absent without ending
}

// observed is the last window, and the last one to two hours.
type observed struct {
	interval
	hours interval
}

func when(found bool, text string) string {
	if found {
		return text
	}
	return ""
}

// naming is when for the labels of the series at fault. They replace %s in text.
func naming(labels []string, text string) string {
	return when(len(labels) > 0, strings.Replace(text, "%s", strings.Join(labels, ", "), 1))
}

var rules = [...]rule{
	{
		code: "database",
		symptom: func(o observed) string {
			return naming(o.to.above("kith_store_table_locked", "table", 0), "reports that another PostgreSQL session blocks writes with a lock on table %s")
		},
		advice: "find that session in pg_locks, and end it",
	},
	{
		code: "database",
		symptom: func(o observed) string {
			return naming(o.to.above("kith_store_standby_missing", "server", 0), "reports that the synchronous standby of PostgreSQL (%s) confirms no writes, so they fail")
		},
		advice: "start the standby, or correct synchronous_standby_names",
	},
	{
		code: "certificate",
		symptom: func(o observed) string {
			const remaining = "kith_certificate_remaining_seconds"
			return when(o.to.families[remaining] != nil && o.to.sum(remaining) == 0, "has an expired certificate or none, so HTTPS clients cannot connect")
		},
		advice: "run kith doctor on that node",
	},
	{
		code: "overload", after: time.Minute, gap: 30 * time.Second,
		symptom: func(o observed) string {
			return when(o.rate("kith_admit_waits_total") > 0, "makes clients wait for busy actors")
		},
		advice: "give it more cores, or add a node",
	},
	{
		code: "overload", after: time.Minute, gap: 10 * time.Second,
		symptom: func(o observed) string {
			slow, all := o.slowerThan(1, "kith_push_seconds")
			// A position that is sent again after a move or a login counts as slow, even on an idle node.
			busy := o.rate("process_cpu_seconds_total") > busyCores
			return when(busy && slow > all/100, "takes over 1 s to deliver more than 1 % of positions")
		},
		advice: "check its CPU use, or add a node",
	},

	{
		code: "certificate", warning: true,
		symptom: func(o observed) string {
			remaining := o.to.sum("kith_certificate_remaining_seconds")
			overdue := min(o.to.sum("kith_certificate_lifetime_seconds")/6, 14*day.Seconds())
			return when(remaining > 0 && remaining < overdue, "has a certificate that expires soon")
		},
		advice: "run kith doctor on that node",
	},
	{
		code: "webhook", warning: true, after: 20 * time.Second,
		symptom: func(o observed) string {
			return naming(o.to.above("kith_webhook_failing", "webhook", 0), "cannot deliver events to webhook %s")
		},
		advice: "see its log, and check the receiver",
	},
	{
		code: "webhook", warning: true, after: 45 * time.Second,
		symptom: func(o observed) string {
			return naming(o.to.above("kith_webhook_waiting", "webhook", 1000), "has over 1,000 events waiting for webhook %s")
		},
		advice: "check whether the receiver is down or too slow",
	},
	{
		code: "archive", warning: true,
		symptom: func(o observed) string {
			return when(o.to.sum("kith_history_archive_public") > 0, "has paused archiving, because the bucket can be read without credentials")
		},
		advice: "make the bucket private",
	},
	{
		code: "archive", warning: true, after: 10 * time.Second, gap: 45 * time.Second, // the job retries at least every 30 s
		symptom: func(o observed) string {
			failed := o.rate("kith_job_failures_total", "name", "history-archiving") > 0
			return when(failed && o.to.sum("kith_store_up") == 1, "fails to archive history")
		},
		advice: "see its log, and run kith doctor",
	},
	{
		code: "archive", warning: true, after: day,
		symptom: func(o observed) string {
			return when(o.to.sum("kith_history_unarchived_objects") > 0, "reports that closed days are not reaching the archive")
		},
		advice: "run kith doctor",
	},
	{
		code: "archive", warning: true,
		symptom: func(o observed) string {
			return when(o.to.sum("kith_history_deletion_seconds") > 6*time.Hour.Seconds(), "reports that deleted history is still in the archive")
		},
		advice: "run kith doctor",
	},
	{
		code: "actors", warning: true,
		symptom: func(o observed) string {
			kinds := o.to.above("kith_durable_overdue_seconds", "kind", 5*time.Minute.Seconds())
			return naming(kinds, "reports that a deadline or an erasure has waited over five minutes for actors of kind %s")
		},
		advice: "run kith actor list --overdue, and then repair or remove those actors",
	},
	{
		code: "history", warning: true, after: 10 * time.Minute,
		symptom: func(o observed) string {
			behind := o.to.sum("kith_history_unpacked_seconds") > 3*time.Hour.Seconds()
			return when(behind && o.to.sum("kith_history_converting") == 0, "reports that the packing of history is behind")
		},
		advice: "run kith history compact to see why",
	},
	{
		code: "database", warning: true, after: 45 * time.Second, gap: 20 * time.Second,
		symptom: func(o observed) string {
			slow, all := o.slowerThan(0.5, "kith_store_wait_seconds")
			return when(slow > all/10, "reports that writes to PostgreSQL wait for locks or for their turn")
		},
		advice: "check its disk, its standby and long transactions",
	},
	{
		code: "database", warning: true,
		symptom: func(o observed) string {
			return naming(o.to.above("kith_store_xid_age", "server", 1e9), "reports that PostgreSQL (%s) has used about half of its transaction ids")
		},
		advice: "end old transactions, drop unused replication slots, and run VACUUM",
	},
	{
		code: "database", warning: true, after: time.Hour,
		symptom: func(o observed) string {
			return naming(o.to.above("kith_store_snapshot_age", "server", 1e5), "reports that an old snapshot keeps PostgreSQL (%s) from removing dead rows")
		},
		advice: "check dumps, long transactions, standbys and replication slots",
	},
	{
		code: "disk", warning: true, after: 10 * time.Minute,
		symptom: func(o observed) string {
			if o.hours.seconds() < time.Hour.Seconds() { // a shorter time would extrapolate from one import
				return ""
			}
			free := o.to.sum("kith_disk_free_bytes")
			perDay := o.hours.perSecond(o.hours.from.sum("kith_disk_free_bytes")-free) * day.Seconds()
			return when(perDay > free && free < o.to.sum("kith_disk_size_bytes")/4, "will fill its disk within a day at the present rate")
		},
		advice: "free some space, or limit history with store.retention",
	},
	{
		code: "reaper", warning: true, gap: 10 * time.Minute,
		symptom: func(o observed) string {
			return when(o.rate("kith_reaper_alarms_total") > 0, "has raised an alarm of the reaper in the last ten minutes")
		},
		advice: "see its log, and look up the alarm in the manual",
	},
	{
		code: "panic", warning: true, gap: 10 * time.Minute,
		symptom: func(o observed) string {
			return when(o.rate("kith_actor_panics_total") > 0, "has had an actor panic in the last ten minutes")
		},
		advice: "report the stack trace in its log",
	},
}

// ruleState remembers the symptoms of all rules.
type ruleState struct {
	episodes      [len(rules)]episode
	older, recent reading // an hour apart
}

// episode is the time for which a rule has had its symptom. The zero value is none.
type episode struct {
	first, last time.Time
	symptom     string
}

func (s *ruleState) evaluate(window interval) {
	now := window.to.at
	if now.Sub(s.recent.at) >= time.Hour {
		s.older, s.recent = s.recent, window.to
	}
	if s.older.at.IsZero() {
		s.older = s.recent
	}
	o := observed{window, interval{s.older, window.to}}
	for i := range rules {
		switch e, symptom := &s.episodes[i], rules[i].symptom(o); {
		case symptom != "" && e.symptom == "":
			*e = episode{now, now, symptom}
		case symptom != "":
			e.last, e.symptom = now, symptom
		case now.Sub(e.last) >= rules[i].gap:
			*e = episode{}
		}
	}
}

func (s *ruleState) findings() (all []ports.Finding) {
	for i, e := range s.episodes {
		if r := &rules[i]; e.symptom != "" && e.last.Sub(e.first) >= r.after {
			all = append(all, ports.Finding{Code: r.code, Predicate: e.symptom + "; " + r.advice, Warning: r.warning})
		}
	}
	return all
}

// FindingsOf returns what the metrics of the process showed at the end of the last window.
func FindingsOf(s *Stats) []ports.Finding {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rules.findings()
}
