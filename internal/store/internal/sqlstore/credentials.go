package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/domain/credential"
)

// requireCredential makes m fail with credential.ErrEnded unless the caller's credential, if any, is
// valid in m's transaction. Revocations, disconnects, suspensions and erasures take the Accounts
// lock. That lock excludes all other changes, so m needs no further owner.
func (m *member) requireCredential(caller context.Context) {
	c, do := credential.Of(caller), m.do
	if c == nil {
		return
	}
	var valid, suspended bool
	condition, args := "lockouts <= ?2 OR "+sparedHash+" = ?3", []any{int64(c.User), int64(c.Lockouts), hexHash(c.Token)}
	if c.Key != nil { // a disconnect deletes the keys that it ends
		condition, args = "EXISTS (SELECT 1 FROM device_key WHERE hash = ?2)", []any{int64(c.User), hexHash(*c.Key)}
	}
	read := Statement{
		"SELECT count(*) > 0, coalesce(max(suspended), 0) <> 0 FROM user WHERE id = ?1 AND (suspended <> 0 OR " + condition + ")",
		args,
		[]any{&valid, &suspended},
	}
	if m.reads != nil { // in a wave, the check costs no round trip
		m.reads = append(m.reads, read)
	}
	m.do = func(ctx context.Context, tx *loggedTx) error {
		if m.reads == nil {
			if err := read.run(ctx, tx); err != nil {
				return err
			}
		}
		if !valid || suspended {
			c.Ended(suspended)
			return credential.ErrEnded
		}
		return do(ctx, tx)
	}
}
