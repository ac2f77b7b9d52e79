package sqlstore

import (
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/store"
)

// reportSubject is the subject of the rows of choice that count reports. Their key is the handle of the reported id.
// In stranger_quota, release 0.10 would count them as greetings or as lifted blocks.
const reportSubject = "report"

// filing is a's attempt to report the id with a handle. Its outcome depends only on what a has done,
// so it reveals neither that two ids belong to one person, nor an erasure.
type filing struct {
	handle   string
	listed   bool // the id has an entry in a's list of blocks
	reported bool // that entry has been reported
	others   int  // the other ids that a has reported within a day
	refusal  error
}

func (f *filing) read(p *pair) Statement {
	return Statement{
		`SELECT count(*) > 0, coalesce(max(reported), 0) = 1,
			(SELECT count(*) FROM choice WHERE user = ?1 AND subject = '` + reportSubject + `' AND key <> ?2 AND made > ?3)
		FROM stranger_block WHERE user = ?1 AND id = ?2`,
		[]any{int64(p.a.ID), f.handle, int64(p.now-dayMillis) * 1000},
		[]any{&f.listed, &f.reported, &f.others},
	}
}

// file counts and stores the report of an entry. Past the daily limit it sets refusal instead of
// failing, so that a block in the same transaction commits.
func (f *filing) file(p *pair, e store.StrangerEvent) error {
	f.refusal = nil // the transaction may be a retry
	if f.reported {
		return nil
	}
	if f.others >= greeting.ReportsPerDay {
		f.refusal = greeting.ErrReportLimit
		return nil
	}
	p.tx.later("UPDATE stranger_block SET reported = 1 WHERE user = ? AND id = ?", int64(p.a.ID), f.handle)
	p.tx.later(`INSERT INTO choice (user, subject, key, protective, late, made) VALUES (?1, '`+reportSubject+`', ?2, 0, 0, ?3)
		ON CONFLICT (user, subject, key, protective) DO UPDATE SET made = ?3`, int64(p.a.ID), f.handle, int64(p.now)*1000)
	if erased := p.b.Public == ""; erased {
		return nil
	}
	return p.report(e)
}
