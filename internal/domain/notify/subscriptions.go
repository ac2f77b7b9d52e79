package notify

import "github.com/kith-nearby/kith/presence"

// ListedSubscription describes a subscription to its user. Its name is that of its OpenAPI schema.
type ListedSubscription struct {
	ID      string               `json:"id" doc:"For DELETE /v1/me/push/{id}"`
	Kind    string               `json:"kind" enum:"web,ntfy"`
	Host    string               `json:"host" example:"ntfy.example.com" doc:"The host of the push service or ntfy server"`
	Created presence.Millis      `json:"created" doc:"In Unix milliseconds"`
	Failing *SubscriptionFailure `json:"failing,omitempty" doc:"Present from a failed attempt until a message is accepted or the user subscribes again"`
}

// SubscriptionFailure says why a subscription's messages do not arrive.
type SubscriptionFailure struct {
	Since  presence.Millis `json:"since" doc:"The first failed attempt, in Unix milliseconds"`
	Status int             `json:"status" example:"401" doc:"The HTTP status of the last attempt; 0 = no response"`
}

// Response is what an endpoint has answered to a message.
type Response struct {
	Subscription, Endpoint string
	Status                 int // 0 = no response
}

// Allowance is what all nodes have used of a push service's limits. Times are by the store's clock.
type Allowance struct {
	Paused    presence.Millis // no ordinary message is claimed before this time
	Refilled  presence.Millis // when a whole burst of messages is allowed again
	LastRetry presence.Millis // the latest time that was given to a throttled SOS message
	Day       int64           // days since 1970, in UTC
	Sent      int             // messages on that day
}
