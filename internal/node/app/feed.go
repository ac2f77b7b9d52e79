package app

import (
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/model"
)

// FeedReceiver is the location feed or the position hook.
type FeedReceiver interface {
	Publish(*model.FeedPosition)
	Withdraw(*model.FeedWithdrawal)
}

// ConnectFeed passes what the actors publish to all receivers.
func ConnectFeed(services *host.Services, receivers []FeedReceiver) {
	host.HandleCast(services, func(p *model.FeedPosition) {
		for _, r := range receivers {
			r.Publish(p)
		}
	})
	host.HandleCast(services, func(w *model.FeedWithdrawal) {
		for _, r := range receivers {
			r.Withdraw(w)
		}
	})
}
