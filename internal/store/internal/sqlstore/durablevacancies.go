package sqlstore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/presence"
)

// A Load that finds no row has none in which to store its tenure, so it records a vacancy. That
// fences the earlier copies, one of which could otherwise create the row and keep its lower tenure.
// Every later Op is compared with the vacancy, so a first Write that overlaps the Load needs no lock.

// vacancyFor is how long a vacancy is kept. An earlier copy is fenced by its first effect in that time.
const vacancyFor = presence.Millis(3600 * 1000)

// extraVacancies is how many more expired vacancies a transaction deletes than it adds, at most.
const extraVacancies = 100

// vacancyName is a hash, so that the key of an actor that saves nothing is never stored.
func vacancyName(row durable.Row) string {
	sum := sha256.Sum256([]byte(row.Kind + "\x00" + row.Key))
	return hex.EncodeToString(sum[:16])
}

// noteVacancies follows loadDurable.
func (db *DB) noteVacancies(ctx context.Context, tx Tx, steps []*durableStep, now presence.Millis) error {
	var vacant batch
	for _, s := range steps {
		if s.Action == durable.Load && s.id == 0 {
			vacant.add(vacancyName(s.Row), s.outcome.Tenure)
		}
	}
	if len(vacant) == 0 {
		return nil
	}
	writes := loggedTx{Tx: tx}
	writes.later(db.withBatch("name TEXT", "tenure")+`INSERT INTO durable_vacancy (name, tenure, expires) SELECT name, tenure, ?2 FROM batch WHERE true
		ON CONFLICT (name) DO UPDATE SET tenure = excluded.tenure, expires = excluded.expires WHERE durable_vacancy.tenure < excluded.tenure`,
		vacant.json(), int64(now+vacancyFor))
	writes.later("DELETE FROM durable_vacancy WHERE name "+
		db.among("SELECT name FROM durable_vacancy WHERE expires <= ?1 ORDER BY expires LIMIT ?2"+db.dialect.SkipLocked),
		int64(now), len(vacant)+extraVacancies)
	return writes.flush(ctx)
}
