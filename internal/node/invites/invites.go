// Package invites implements the invites that a signed-in browser creates, and introductions.
// See docs/phones.md#invites.
package invites

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

const (
	browserLifetime = 10 * time.Minute
	memberLifetime  = 7 * 24 * time.Hour
	// sweepInterval is also how long an account outlasts an expired invite, since a node whose
	// clock is behind may still accept the invite.
	sweepInterval = time.Minute
	writeTimeout  = 5 * time.Second
)

// Store is the part of the database that a Service needs besides that of its Accounts.
type Store interface {
	AddBrowserInvite(ctx context.Context, key, invite store.Secret, expires presence.Millis) error
	AddMemberInvite(ctx context.Context, key, invite store.Secret, s model.SignIn, limit int, now presence.Millis) (presence.UserID, error)
	AbandonedUser(ctx context.Context, expired presence.Millis) (presence.PublicID, error)
	CancelSignIns(ctx context.Context, user presence.UserID) error
	IntroductionStore
}

// Service implements ports.OwnInvites.
type Service struct {
	Store    Store
	Accounts *account.Accounts
	Members  bool                        // auth.member_invites
	Sync     func(context.Context) error // delivers the committed changes to this node's actors
	Log      *slog.Logger
}

func hash(secret string) store.Secret { return sha256.Sum256([]byte(secret)) }

// after returns the time that is d from now.
func (s Service) after(d time.Duration) presence.Millis {
	return presence.Millis(s.Accounts.Now().Add(d).UnixMilli())
}

// InviteBrowser implements ports.OwnInvites.
func (s Service) InviteBrowser(ctx context.Context, key string) (ports.OwnInvite, error) {
	invite := ports.OwnInvite{Secret: model.SignInPrefix + rand.Text(), Expires: s.after(browserLifetime)}
	return invite, account.GatewayError(s.Store.AddBrowserInvite(ctx, hash(key), hash(invite.Secret), invite.Expires))
}

// InviteMember implements ports.OwnInvites. It completes even if the caller disconnects.
func (s Service) InviteMember(ctx context.Context, key string, inviter presence.PublicID, name string) (ports.OwnInvite, error) {
	return s.inviteMember(ctx, key, inviter, name, func(context.Context, presence.UserID) error { return nil })
}

// inviteMember calls introduce once the new user is the inviter's friend.
func (s Service) inviteMember(ctx context.Context, key string, inviter presence.PublicID, name string, introduce func(context.Context, presence.UserID) error) (ports.OwnInvite, error) {
	if !s.Members {
		return ports.OwnInvite{}, ports.ErrForbidden
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	invite := ports.OwnInvite{User: newID(name), Secret: model.SignInPrefix + rand.Text(), Expires: s.after(memberLifetime)}
	signIn := model.SignIn{User: invite.User, Name: name, Expires: invite.Expires}
	id, err := s.Store.AddMemberInvite(ctx, hash(key), hash(invite.Secret), signIn, ports.MaxMemberInvites, s.after(0))
	if errors.Is(err, store.ErrTaken) {
		return ports.OwnInvite{}, fmt.Errorf("%w: the random user id is taken", ports.ErrUnavailable)
	} else if err != nil {
		return ports.OwnInvite{}, account.GatewayError(err)
	}
	if err = s.Accounts.SetFriends(ctx, inviter, invite.User, true); err == nil {
		err = introduce(ctx, id)
	}
	if err != nil {
		_ = s.Store.CancelSignIns(ctx, id) // otherwise it expires; nobody knows its secret
		return ports.OwnInvite{}, err
	}
	return invite, nil
}

// newID returns a user id such as "clara-7f3kq2". The random part keeps a user from taking an id that
// the operator or an identity provider assigns later.
func newID(name string) presence.PublicID {
	const maxStem, randomLetters = 16, 6
	stem := strings.Map(func(r rune) rune {
		if r < 'a' || r > 'z' {
			return -1
		}
		return r
	}, strings.ToLower(name))
	suffix := "-" + strings.ToLower(rand.Text()[:randomLetters])
	id, err := presence.ParsePublicID(stem[:min(len(stem), maxStem)] + suffix)
	if stem == "" || err != nil {
		return presence.PublicID("user" + suffix)
	}
	return id
}

// Run erases the accounts whose invite has expired or was cancelled before anyone used it, until ctx
// ends. Every node runs it, because one small query a minute costs less than a lease.
func (s Service) Run(ctx context.Context) {
	job.Job{Name: "invites", Failure: "cannot erase the accounts of unused invites; will retry", Every: sweepInterval}.Run(ctx, s.Log, job.Periodic(s.sweep))
}

func (s Service) sweep(ctx context.Context) error {
	for {
		user, err := s.Store.AbandonedUser(ctx, s.after(-sweepInterval))
		if err == nil {
			err = s.Accounts.EraseUser(ctx, user)
		}
		if errors.Is(err, store.ErrNotFound) { // none is left, or another node is erasing them
			return nil
		} else if err != nil {
			return err
		}
	}
}
