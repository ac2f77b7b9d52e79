package edge

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/domain/credential"
	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

var (
	ErrRevoked      = refused("the key is unknown or revoked; add the device again, or ask for a new invite")
	errDisconnected = refused("the operator signed this user out; get a new token or ask for a new invite")
	errSignedOut    = refused("the user signed out all other devices; get a new token or ask for a new invite")
	errErased       = refused("the token was issued before an account with this id was erased; get a new token")
	errUndated      = refused("the token has no iat, which is required once a user has been signed out everywhere or the id has been erased; get a token with iat")
)

// Allowed returns why a user with this access may not use a valid credential, or nil. The
// error is a ports.ErrSuspended or an ErrUnauthorized.
func (c Claims) Allowed(a model.Access) error {
	switch {
	case a.Suspended:
		return ports.ErrSuspended
	case a.NotBefore == 0, spares(a, c.Hash):
		return nil
	case c.Issued.IsZero():
		return errUndated
	case Millis(c.Issued) >= a.NotBefore:
		return nil
	case a.Lockouts == 0: // the user was created with this NotBefore
		return errErased
	}
	return lockedOut(a)
}

// spares reports whether the last lockout was the user's own, made with this key or token.
func spares(a model.Access, hash [32]byte) bool {
	return !a.Suspended && a.Spared != "" && a.Spared == hex.EncodeToString(hash[:])
}

// Login returns the user of valid claims. It does not let a token create an account that was erased after
// the token was issued; the error is then an ErrUnauthorized.
func (c Claims) Login(ctx context.Context, accounts ports.Accounts) (presence.UserID, ports.Self, error) {
	id, self, err := accounts.Login(ending.OnBehalfOfToken(ctx, c.Issued), c.User)
	switch {
	case !errors.Is(err, ports.ErrErased):
		return id, self, err
	case c.Issued.IsZero():
		return 0, self, errUndated
	}
	return 0, self, errErased
}

// AccessError is the client's view of an error of Claims.Allowed or Lockouts.
func AccessError(err error) *wire.Error {
	if errors.Is(err, ErrUnauthorized) {
		return wire.NewError(wire.Unauthorized, "token", err.Error())
	}
	return PortError(err)
}

// lockoutMemory is the least time for which a lockout is remembered. It exceeds the time
// between a login's read of the user and its call of Admit.
const lockoutMemory = time.Minute

// Lockouts ends the sockets and calls of users who are suspended or disconnected. It holds one
// Pass for each of them, and the lockouts of two periods of lockoutMemory. Its zero value is ready.
type Lockouts struct {
	mu         sync.Mutex
	passes     map[presence.UserID][]*Pass
	young, old map[presence.UserID]model.Access
	rotated    time.Time // when young was begun
}

// Pass is an admitted socket or call.
type Pass struct {
	user presence.UserID
	end  func(why error)

	mu     sync.Mutex
	hash   [32]byte // of its current key or token
	access model.Access
}

// Access returns what the pass was admitted with, or the last lockout that has spared it.
func (p *Pass) Access() model.Access {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.access
}

// Renew replaces the token of the pass, unless the user's access excludes the new one.
func (p *Pass) Renew(c Claims) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	err := c.Allowed(p.access)
	if err == nil {
		p.hash = c.Hash
	}
	return err
}

// survives reports whether the pass was admitted after a lockout, or is spared by it.
func (p *Pass) survives(lockout model.Access) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.access.Lockouts >= lockout.Lockouts {
		return true
	}
	if !spares(lockout, p.hash) {
		return false
	}
	p.access = lockout
	return true
}

// Context has the store check the pass's credential in each change, and end the pass if it is no longer valid.
func (p *Pass) Context(ctx context.Context, isKey bool) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := &credential.Credential{User: p.user, Lockouts: p.access.Lockouts, Ended: func(suspended bool) {
		if isKey && !suspended {
			p.end(ErrRevoked)
		} else {
			p.end(lockedOut(model.Access{Suspended: suspended}))
		}
	}}
	if isKey {
		c.Key = new(p.hash)
	} else {
		c.Token = p.hash
	}
	return credential.With(ctx, c)
}

// Admit registers a socket or call whose login has read access; hash is that of its credential. It fails if the user has been
// locked out since that read. Otherwise end, which must not block, is called at every later
// lockout until Release.
func (l *Lockouts) Admit(user presence.UserID, hash [32]byte, access model.Access, end func(why error)) (*Pass, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if latest := l.latest(user); latest.Lockouts > access.Lockouts {
		if !spares(latest, hash) {
			return nil, lockedOut(latest)
		}
		access = latest
	}
	if l.passes == nil {
		l.passes = map[presence.UserID][]*Pass{}
	}
	p := &Pass{user: user, end: end, hash: hash, access: access}
	l.passes[user] = append(l.passes[user], p)
	return p, nil
}

// Release forgets a pass, which may be nil.
func (l *Lockouts) Release(p *Pass) {
	if p == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.passes[p.user] = slices.DeleteFunc(l.passes[p.user], func(q *Pass) bool { return q == p }); len(l.passes[p.user]) == 0 {
		delete(l.passes, p.user)
	}
}

// Apply ends the passes that predate a lockout and that it does not spare. It then calls signOff, which
// must not block, unless a pass is left. Lockouts may be repeated and arrive in any order.
func (l *Lockouts) Apply(user presence.UserID, access model.Access, now time.Time, signOff func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.latest(user).Lockouts >= access.Lockouts {
		return
	}
	if l.young == nil || now.Sub(l.rotated) >= lockoutMemory {
		l.young, l.old, l.rotated = map[presence.UserID]model.Access{}, l.young, now
	}
	l.young[user] = access
	returned := false
	for _, p := range l.passes[user] {
		if p.survives(access) {
			returned = true
		} else {
			p.end(lockedOut(access))
		}
	}
	if !returned {
		signOff() // under the lock, so that it precedes the messages of the next login
	}
}

// Reset forgets all lockouts, since the database may have lost them. It returns the lowest count
// of lockouts that each admitted user's passes have read.
func (l *Lockouts) Reset() map[presence.UserID]uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.young, l.old = nil, nil
	counts := make(map[presence.UserID]uint64, len(l.passes))
	for user, passes := range l.passes {
		counts[user] = passes[0].Access().Lockouts
		for _, p := range passes {
			counts[user] = min(counts[user], p.Access().Lockouts)
		}
	}
	return counts
}

func (l *Lockouts) latest(user presence.UserID) model.Access {
	if a, ok := l.young[user]; ok {
		return a
	}
	return l.old[user]
}

func lockedOut(a model.Access) error {
	switch {
	case a.Suspended:
		return ports.ErrSuspended
	case a.Spared != "":
		return errSignedOut
	}
	return errDisconnected
}
