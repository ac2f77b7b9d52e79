package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// MaxPushQueue bounds each of a subscription's two queues: that of SOS messages, and that of
// all others. A full queue loses the oldest message about the user who has the most in it.
const MaxPushQueue = 100

// Push stores Web Push subscriptions and the messages that wait for them. A subscription ends,
// with its messages, when its browser key is revoked or its user is disconnected or erased.
type Push interface {
	// AddPushSubscription creates or renews a subscription, and takes it from any other user.
	// Beyond model.MaxPushSubscriptions it deletes the least recently renewed. It returns
	// ErrNotFound if the user or the key named by Device does not exist, or ErrSuspended.
	AddPushSubscription(ctx context.Context, s PushSubscription, now presence.Millis) error
	// DeletePushSubscription returns ErrNotFound if the user has no such subscription.
	DeletePushSubscription(ctx context.Context, user presence.UserID, id string) error
	// PushOverflows counts the messages that this process has removed from full queues.
	PushOverflows() int64
}

// PushClaims lets any number of senders share the queues. A sender claims a queue in order to
// send its first message, and no other gets that queue until the claim ends. No call reads the
// messages that are not due, or that wait behind another: triggers keep a row in push_queue for each
// queue that has messages. A claim moves that row's due time ahead, so a dead node's queues become due again.
type PushClaims interface {
	// ClaimPush claims queues whose first message is due, and returns those messages. Push
	// services share the limit. Within each, messages with fewer tries come first, then older ones.
	ClaimPush(ctx context.Context, c PushClaim) ([]PushMessage, error)
	// ExtendPush sets the end of the sender's claims on the subscriptions; 0 ends them now.
	// It skips a queue that another transaction is changing.
	ExtendPush(ctx context.Context, by PushSender, subscriptions []string, until presence.Millis) error
	// FinishPush records outcomes, given by subscription id, and ends their claims. Unless it is
	// Gone, an outcome is ignored if another sender has claimed the queue since. The result lists
	// the queues that another transaction was changing: pass their outcomes again.
	FinishPush(ctx context.Context, by PushSender, outcomes map[string]PushOutcome) (deferred []string, err error)
	// ExpirePush deletes up to limit messages that were queued at or before a time, except from
	// claimed queues, and returns their number.
	ExpirePush(ctx context.Context, sos bool, queued presence.Millis, limit int) (int, error)
}

// PushSender identifies a sender of one kind of queue.
type PushSender struct {
	Sender int64 // unique among the senders, and not 0
	SOS    bool
}

// PushClaim is a request for messages to send.
type PushClaim struct {
	PushSender
	Now, Until presence.Millis // the claims last until Until
	Limit      int
	RetryLimit int            // a retry is claimed only while the call has claimed fewer messages
	PerService int            // the limit for each PushSubscription.Service, including Running
	Running    map[string]int // the sender's requests, by service
	Newest     bool           // take a service's newest untried messages, if it has any
}

// PushTests lets users try their notifications.
type PushTests interface {
	// QueuePushTest queues a model.TestAlert for each of the user's subscriptions, and for
	// the webhooks that want notifications.
	QueuePushTest(ctx context.Context, user presence.UserID, now presence.Millis) error
}

// PushSubscription is a stored subscription.
type PushSubscription struct {
	model.PushSubscription
	ID      string
	User    presence.UserID
	Service string // the endpoint's host
}

// PushMessage is an alert that waits for one subscription.
type PushMessage struct {
	ID       int64
	To       PushSubscription // without Device
	Alert    *model.Alert     // without a position
	UserName string           // the current card name of Alert.User
	Queued   presence.Millis
	Tries    int
	// Withheld is set if the consent that allowed the alert has ended since it was queued, if
	// either user is suspended, or if the stored alert cannot be decoded.
	Withheld bool
}

// PushOutcome deletes a message, or postpones it.
type PushOutcome struct {
	Message int64
	RetryAt presence.Millis // 0 = delete the message
	Gone    bool            // delete its subscription too
}
