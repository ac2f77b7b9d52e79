package app

import (
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/presence"
)

// FeedReceiver is the location feed or the position hook.
type FeedReceiver interface {
	Publish(*presence.FeedPosition)
	Withdraw(*presence.FeedWithdrawal)
}

// ConnectFeed passes what the actors publish to all receivers.
func ConnectFeed(services *host.Services, receivers []FeedReceiver) {
	host.HandleCast(services, func(p *presence.FeedPosition) {
		for _, r := range receivers {
			r.Publish(p)
		}
	})
	host.HandleCast(services, func(w *presence.FeedWithdrawal) {
		for _, r := range receivers {
			r.Withdraw(w)
		}
	})
}
