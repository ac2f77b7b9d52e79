package webhook

import (
	"net/http"
	"time"
)

// NewClient returns the webhooks' HTTP client, for other requests to URLs that are not trusted.
// It follows no redirect. Unless private is set, a connection to an address that is not
// public fails with ErrPrivate.
func NewClient(private bool) *http.Client {
	client := newClient(private)
	transport := client.Transport.(*http.Transport)
	transport.MaxConnsPerHost = Slots
	transport.MaxIdleConns = Slots // unlike a webhook's, it calls many hosts
	return client
}

// RetryAfter returns the delay that a response asks for, from a second to an hour; 0 = none.
func RetryAfter(h http.Header, now time.Time) time.Duration { return retryAfter(h, now) }
