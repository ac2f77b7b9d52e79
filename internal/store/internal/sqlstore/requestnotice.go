package sqlstore

import (
	"fmt"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
)

// notifyRequest tells b of a's new request. A row of choice records that for choiceRetention, so
// withdrawing and repeating the request sends nothing more.
func (p *pair) notifyRequest() error {
	first, err := ScanRows(p.ctx, p.tx, idField, `INSERT INTO choice (user, other, subject, key, protective, late, made)
		VALUES (?, ?, ?, '', 0, 0, ?) ON CONFLICT DO NOTHING RETURNING other`, p.ids(fmt.Sprintf("notified %d", p.b.ID), int64(p.now)*1000)...)
	if err != nil {
		return err
	}
	if len(first) == 0 { // this request must not revive the notification of an earlier one
		p.tx.endRequestNotification(p.a.ID, p.b.ID)
		return nil
	}
	return alerting(scope{}, store.AlertRules{Now: p.now, Push: true}, nil, nil, func(tx *alertTx) error {
		return tx.notify(&model.Alert{Kind: notify.RequestAlert, User: p.a.Public, TS: p.now}, p.a.ID, first)
	}).do(p.ctx, p.tx)
}
