// Package notify defines what a notification carries and how long it is tried, for both of its
// channels: Web Push and the webhook event "notification". The store selects the recipients.
// It also has the state of subscriptions and push services, which the store keeps for the senders.
package notify
