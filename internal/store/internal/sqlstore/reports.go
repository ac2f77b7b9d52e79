package sqlstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// expiryMargin keeps additions out of a report that the cleanup, which takes no locks, may be deleting.
const expiryMargin = presence.Millis(time.Minute / time.Millisecond)

// exchangedMessages returns the latest messages between a and b as a has them, oldest first.
func (p *pair) exchangedMessages() (all []greeting.Message, err error) {
	mine, _, err := p.readConversations()
	if err != nil {
		return nil, err
	}
	for _, c := range mine {
		all = append(all, c.Messages...)
	}
	// The text of a repeated greeting may be in no conversation.
	var last greeting.Message
	read := Statement{"SELECT text, expires - ?3 FROM greeting WHERE asker = ?2 AND asked = ?1 AND state <> 0", p.ids(int64(greetingRetention)), []any{&last.Text, &last.TS}}
	if err := read.run(p.ctx, p.tx); err != nil {
		return nil, err
	}
	if last.Text != "" && !slices.ContainsFunc(all, func(m greeting.Message) bool { return !m.Mine && m.Text == last.Text }) {
		all = append(all, last)
	}
	slices.SortStableFunc(all, func(a, b greeting.Message) int { return cmp.Compare(a.TS, b.TS) })
	return all[max(len(all)-reportedMessages, 0):], nil
}

// report adds a's report of b to their open one, or stores a new one. It queues e for webhooks with their messages.
func (p *pair) report(e store.StrangerEvent) error {
	messages, err := p.exchangedMessages()
	if err != nil {
		return err
	}
	users := [2]store.UserRef{p.a, p.b}
	var published []greeting.ReportedMessage
	for _, m := range messages {
		published = append(published, greeting.ReportedMessage{From: users[bit(!m.Mine)].Public, Text: m.Text, TS: m.TS})
		if !m.Mine {
			e.Text = cmp.Or(e.Text, m.Text)
		}
	}
	id, texts, err := p.openReport()
	if err != nil {
		return err
	}
	if id == "" {
		id = strings.ToLower(rand.Text()[:16])
		p.tx.later("INSERT INTO report (id, created) VALUES (?, ?)", id, int64(p.now))
	}
	texts.add(&e, messages)
	for reported := range texts {
		body, _ := json.Marshal(&texts[reported]) // cannot fail: text and numbers
		p.tx.later(`INSERT INTO report_party (report, reported, user, texts) VALUES (?1, ?2, ?3, ?4)
			ON CONFLICT (report, reported) DO UPDATE SET texts = ?4`, id, reported, int64(users[reported].ID), string(body))
	}
	if len(published) > 1 { // a single greeting is the event's text, or the reporter's own
		body, _ := json.Marshal(published) // likewise
		e.Messages = string(body)
	}
	if p.tx.db.hasQueue(strangerQueue) {
		p.publishStranger(&e)
	}
	return nil
}

// openReport returns a's open report of b, or the id "". Release 0.10 may have stored several; it takes the newest.
func (p *pair) openReport() (id string, texts reportTexts, err error) {
	var stored [2]string
	read := Statement{
		`SELECT r.id, mine.texts, theirs.texts FROM report_party mine
		JOIN report_party theirs ON theirs.report = mine.report AND theirs.reported = 1 JOIN report r ON r.id = mine.report
		WHERE mine.user = ?1 AND mine.reported = 0 AND theirs.user + 0 = ?2 AND r.created + 0 > ?3 ORDER BY r.created + 0 DESC, r.id DESC LIMIT 1`,
		p.ids(reportExpiry(p.now + expiryMargin)),
		[]any{&id, &stored[0], &stored[1]},
	}
	if err := read.run(p.ctx, p.tx); err != nil || id == "" {
		return "", texts, err
	}
	texts, err = decodeReportTexts(stored)
	return id, texts, err
}

// reportExpiry returns the time up to which reports have expired.
func reportExpiry(now presence.Millis) int64 {
	return int64(now) - greeting.ReportRetention.Milliseconds()
}

// Reports returns up to limit reports that are older than the one with a time and an id, newest first.
func (db *DB) Reports(ctx context.Context, created presence.Millis, id string, limit int, now presence.Millis) (all []greeting.Report, err error) {
	party := func(reported string) string {
		from := " FROM report_party p WHERE p.report = r.id AND p.reported = " + reported
		return "coalesce((SELECT (SELECT public FROM user WHERE id = p.user)" + from + "), ''), coalesce((SELECT p.texts" + from + "), '{}')"
	}
	query := "SELECT r.id, r.created, " + party("0") + ", " + party("1") +
		" FROM report r WHERE (r.created, r.id) < (?1, ?2) AND r.created > ?3 ORDER BY r.created DESC, r.id DESC LIMIT ?4"
	err = db.readBatch(ctx, Query{query, []any{int64(created), CleanText(id), reportExpiry(now), limit}, func(row Row) error {
		r, err := scanReport(row)
		all = append(all, r)
		return err
	}})
	return all, err
}

func scanReport(row Row) (r greeting.Report, err error) {
	var stored [2]string
	if err := row.Scan(&r.ID, &r.Created, &r.By, &stored[0], &r.User, &stored[1]); err != nil {
		return r, err
	}
	parties, err := decodeReportTexts(stored)
	if err != nil {
		return r, err
	}
	authors := [2]presence.PublicID{r.By, r.User}
	for _, m := range parties.messages() {
		r.Messages = append(r.Messages, greeting.ReportedMessage{From: authors[bit(!m.Mine)], Text: m.Text, TS: m.TS})
	}
	reported := &parties[1]
	r.Reason, r.Name, r.Card, r.Text, r.Earlier = parties[0].Reason, reported.Name, reported.Card, reported.Text, reported.Earlier
	return r, nil
}

// CountReports returns the number of reports that have not expired.
func (db *DB) CountReports(ctx context.Context, now presence.Millis) (int, error) {
	return readValue[int](ctx, db, "SELECT count(*) FROM report WHERE created > ?", reportExpiry(now))
}

// CloseReport deletes a report, or returns store.ErrNotFound.
func (db *DB) CloseReport(ctx context.Context, id string) error {
	// Under a weaker lock, it could deadlock with an erasure that deletes the same parties.
	return db.update(ctx, allAccounts, func(ctx context.Context, tx Tx) error {
		return found(tx.QueryRowContext(ctx, "DELETE FROM report WHERE id = ? RETURNING 1", id).Scan(new(int)))
	})
}

// CloseReportsBy deletes the open reports that a user has filed, and returns their number.
func (db *DB) CloseReportsBy(ctx context.Context, reporter presence.UserID, now presence.Millis) (closed int, err error) {
	err = db.update(ctx, allAccounts, func(ctx context.Context, tx Tx) error { // the lock of CloseReport
		ids, err := ScanColumn[string](ctx, tx, `DELETE FROM report WHERE created + 0 > ?2
			AND id IN (SELECT report FROM report_party WHERE user = ?1 AND reported = 0) RETURNING id`, int64(reporter), reportExpiry(now))
		closed = len(ids)
		return err
	})
	return closed, err
}
