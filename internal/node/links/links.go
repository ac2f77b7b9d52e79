// Package links creates and ends follow links, and admits their viewers.
package links

import (
	"context"
	"crypto/rand"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// writeTimeout bounds a change, which continues if the client disconnects.
const writeTimeout = 10 * time.Second

// Store is the part of the database that holds links.
type Store interface {
	CreateLink(ctx context.Context, user presence.UserID, l followlink.Link, now presence.Millis) error
	Links(ctx context.Context, user presence.UserID, now presence.Millis) ([]followlink.Link, error)
	WatchLink(ctx context.Context, room presence.RoomID, g store.NewGuest, now presence.Millis) (viewer, sharer model.Stay, err error)
	EndLink(ctx context.Context, user presence.UserID, id string, now presence.Millis) error
}

// Service implements ports.FollowLinks and ports.Viewers.
type Service struct {
	Store Store
	Rooms *account.Rooms              // for the clock and the page's address
	Sync  func(context.Context) error // delivers the committed changes to this node's actors
}

// digest is not the SHA-256 by which invites and guests are found, so no secret or token of a
// link admits an ordinary guest.
func digest(secret string) store.Secret { return sha512.Sum512_256([]byte(secret)) }

// idOf derives a link's id from its secret, so that nothing else of the secret is stored.
func idOf(secret string) string {
	sum := digest(secret)
	return hex.EncodeToString(sum[:16])
}

func (s Service) now() presence.Millis { return presence.Millis(s.Rooms.Now().UnixMilli()) }

// Create implements ports.FollowLinks.
func (s Service) Create(ctx context.Context, user presence.UserID, name string, lifetime time.Duration) (followlink.Link, string, error) {
	secret, now := followlink.SecretPrefix+rand.Text(), s.now()
	link := followlink.Link{ID: idOf(secret), Name: name, Until: now + presence.Millis(lifetime.Milliseconds())}
	if err := s.Store.CreateLink(ctx, user, link, now); err != nil {
		return followlink.Link{}, "", account.GatewayError(err)
	}
	_ = s.Sync(ctx) // the link exists either way, and the change log is read again
	return link, s.Rooms.Page() + "/#invite=" + secret, nil
}

// List implements ports.FollowLinks.
func (s Service) List(ctx context.Context, user presence.UserID) ([]followlink.Link, error) {
	all, err := s.Store.Links(ctx, user, s.now())
	return all, account.GatewayError(err)
}

// End implements ports.FollowLinks.
func (s Service) End(ctx context.Context, user presence.UserID, id string) error {
	if _, err := presence.ParseRoomID(id); err != nil {
		return ports.ErrNoLink
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	err := s.Store.EndLink(ctx, user, id, s.now())
	if errors.Is(err, store.ErrNotFound) {
		return ports.ErrNoLink
	}
	// Fixes follow the answer, so the user's actor must know by then, also if another node has ended the link.
	if err == nil || errors.Is(err, fence.ErrRepeated) {
		err = s.Sync(ctx)
	}
	return account.GatewayError(err)
}

// Watch implements ports.Viewers.
func (s Service) Watch(ctx context.Context, secret, token string) (ports.Guest, presence.RoomPeer, error) {
	var room presence.RoomID
	if token == "" {
		room, token = followlink.Room(idOf(secret)), ports.ViewerToken+rand.Text()
	}
	guest := store.NewGuest{Token: digest(token), Public: presence.PublicID(presence.GuestPrefix + strings.ToLower(rand.Text()[:12]))}
	viewer, sharer, err := s.Store.WatchLink(ctx, room, guest, s.now())
	switch {
	case errors.Is(err, store.ErrInvite):
		err = ports.ErrInvite
	case errors.Is(err, store.ErrNoSeat):
		err = ports.ErrNoSeat
	default:
		err = account.GatewayError(err)
	}
	return ports.Guest{ID: viewer.User, User: viewer.Public, Room: presence.RoomID(followlink.ID(viewer.ID)), Token: token},
		presence.RoomPeer{User: sharer.Public, Name: sharer.Name, Role: presence.OwnerRole}, err
}
