package sqlstore

import (
	"fmt"
	"strings"

	"github.com/kith-nearby/kith/internal/store"
)

// A webhook has up to six queues, each under a row of the table webhook. A node of a release
// without a queue's events never reads its row, so it cannot send them as another type.
const (
	mainQueue = iota
	friendshipQueue
	strangerQueue
	replyQueue // only its name identifies it, because release 0.9 cannot read a further bit of alerts
	notificationQueue
	sosQueue // notifications of an SOS, which wait for no others

	queuesPerWebhook
)

// queueKinds has the end of each further row's name, and its events.
var queueKinds = [queuesPerWebhook]struct {
	suffix string
	events store.AlertEvents
}{
	friendshipQueue:   {"/friendships", store.FriendshipStarts | store.FriendshipEnds},
	strangerQueue:     {"/strangers", store.GreetingEvents | store.ReportEvents},
	replyQueue:        {"/replies", 0},
	notificationQueue: {"/notifications", store.NotificationEvents},
	sosQueue:          {"/sos", store.NotificationEvents},
}

// queuesOf returns the rows of each webhook. One that is not needed has no name.
func queuesOf(all []store.Webhook) []store.Webhook {
	rows := make([]store.Webhook, queuesPerWebhook*len(all))
	for i, w := range all {
		own := rows[queuesPerWebhook*i:]
		own[mainQueue] = w
		if w.Replies {
			own[replyQueue].Name = w.Name + queueKinds[replyQueue].suffix
		}
		for queue, kind := range queueKinds {
			if wanted := w.Alerts & kind.events; wanted != 0 {
				own[queue] = store.Webhook{Name: w.Name + kind.suffix, Alerts: wanted}
				own[mainQueue].Alerts &^= wanted
			}
		}
	}
	return rows
}

// queueSetOf returns a bit for the queue of each row name.
func queueSetOf(names []string) (set uint32) {
	for _, name := range names {
		if name == "" {
			continue
		}
		set |= 1 << mainQueue // every webhook has one
		for queue, kind := range queueKinds {
			if strings.HasSuffix(name, kind.suffix) {
				set |= 1 << queue
			}
		}
	}
	return set
}

// hasQueue reports whether a webhook wants the events of a queue. Those of other nodes count, or
// a node without the webhook would lose the events of its users.
func (db *DB) hasQueue(queue int) bool { return db.queueSet.Load()&(1<<queue) != 0 }

// Subscribed implements store.Subscriptions.
func (db *DB) Subscribed() bool { return db.hasQueue(mainQueue) }

// queues returns the row ids of the webhook at an index of this process's list. 0 stands for an absent row.
func (db *DB) queues(index int) ([]int64, error) {
	ids := db.webhooks.Load()
	if ids == nil || index < 0 || index >= len(*ids)/queuesPerWebhook {
		return nil, fmt.Errorf("store: unknown webhook number %d", index)
	}
	return (*ids)[queuesPerWebhook*index:][:queuesPerWebhook], nil
}
