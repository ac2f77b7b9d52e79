package kith

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"
)

// socketWait is how long a choice waits for a socket, and an SOS for its fix.
const socketWait = 2 * time.Second

var errBadAnswer = errors.New("kith: the HTTP response is not from Kith")

// fallback sends the outbox over HTTP while there is no socket. A new socket takes over at once,
// since the server recognizes a repeated choice or fix. Client.mu guards it.
type fallback struct {
	life    context.Context    // of Run
	running sync.WaitGroup     // the goroutine
	stop    context.CancelFunc // ends it; nil = there is none
	retry   time.Duration      // the last pause after a failure
	sos     bool               // it has started an SOS, which newer fixes follow
	posted  uint64             // the Seq of the last fix that it has delivered
}

// startFallback must follow each event that can leave a choice without a socket. The caller holds c.mu.
func (c *Client) startFallback() {
	f := &c.fallback
	if f.retry > socketWait { // a new choice does not wait out a long pause
		f.end()
	}
	if f.stop != nil || c.stop == nil || c.connected || len(c.outbox.waiting) == 0 || c.opt.Guest != nil {
		return
	}
	var ctx context.Context
	ctx, f.stop = context.WithCancel(f.life)
	f.running.Go(func() { c.runFallback(ctx) })
}

func (f *fallback) end() {
	if f.stop != nil {
		f.stop()
	}
	f.stop, f.retry, f.posted = nil, 0, 0
}

// runFallback and the methods below hold c.mu, except while they wait.
func (c *Client) runFallback(ctx context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for f, pause := &c.fallback, socketWait; ; {
		c.unlocked(func() {
			select {
			case <-time.After(pause):
			case <-ctx.Done():
			}
		})
		err := c.postOutbox(ctx)
		if refusal, ok := errors.AsType[*ServerError](err); ok && refusal.Code == "unauthorized" {
			err = c.postOutbox(context.WithValue(ctx, refusedKey{}, true))
		}
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			f.retry = min(max(2*f.retry, firstRetry), longestRetry)
			pause = f.retry
		case f.sos || len(c.outbox.waiting) > 0:
			f.retry, pause = 0, socketWait
		default:
			f.end()
			return
		}
	}
}

func (c *Client) unlocked(do func()) {
	c.mu.Unlock()
	defer c.mu.Lock()
	do()
}

// postOutbox makes one attempt to send the choices, and the newest fix during an SOS.
func (c *Client) postOutbox(ctx context.Context) (err error) {
	f, o, token := &c.fallback, &c.outbox, c.token
	if ctx.Err() != nil || len(o.waiting) == 0 && (!f.sos || len(c.undated) == 0 && c.newestFix().Seq == f.posted) {
		return nil
	}
	if token == "" || TokenRefused(ctx) {
		if c.unlocked(func() { token, err = c.fetchToken(ctx) }); err != nil {
			return err
		}
	}
	if subjectOf(token) == "" && token != c.ownToken {
		return ErrUser // only a socket tells whose it is
	}
	asked := c.now()
	clock, err := c.exchange(ctx, answerTimeout, token, http.MethodGet, "time", nil)
	if err != nil || clock.Now == 0 {
		return errBadAnswer
	}
	c.setClock(clock.Now, asked)
	c.doubtClock()
	for located := false; len(o.waiting) > 0 && err == nil && ctx.Err() == nil; {
		if !located && len(o.waiting) == 1 && o.waiting[0].isSOS() { // no fix overtakes another choice
			located, f.posted = true, 0
			_ = c.postFix(ctx, socketWait, token) // the SOS is sent regardless
		} else {
			err = c.postChoice(ctx, token)
		}
	}
	if err != nil || !f.sos {
		return err
	}
	return c.postFix(ctx, answerTimeout, token)
}

func (c *Client) postChoice(ctx context.Context, token string) error {
	ch := c.outbox.waiting[0]
	refusal, err := c.exchangeChoice(ctx, token, ch)
	switch {
	case err != nil || !c.outbox.holds(ch.n): // it may have been cancelled or replaced
		return err
	case refusal != nil:
		c.remove(0, "refused", answer{err: refusal})
	default:
		c.fallback.sos = c.fallback.sos || ch.isSOS()
		c.choiceAnswered(answer{})
	}
	c.unlocked(c.notify)
	return nil
}

// exchangeChoice sends a choice, and returns the server's refusal, if any. After an error, the choice must be sent again.
func (c *Client) exchangeChoice(ctx context.Context, token string, ch *choice) (refusal *ServerError, err error) {
	got, err := c.exchange(ctx, answerTimeout, token, http.MethodPost, "me/choices",
		map[string]any{"device": c.opt.Device, "choice": ch.dated(c.now(), c.ahead)})
	if err != nil || got.Refused == nil {
		return nil, err
	}
	if err := decode(encode(got.Refused), func(e ServerError) { refusal = &e }); err != nil {
		return nil, err
	}
	if c.needsLinkRoute(ch, refusal) {
		return c.deleteLink(ctx, token, ch)
	}
	return refusal, nil
}

// postFix sends the newest fix. It stays pending, so that the socket sends the backlog in order.
func (c *Client) postFix(ctx context.Context, limit time.Duration, token string) error {
	fix := c.newestFix()
	if fix.Seq == 0 || fix.Seq == c.fallback.posted || ctx.Err() != nil {
		return nil
	}
	c.pending.before = len(c.pending.fixes) - len(c.undated) // it must keep its Seq
	_, err := c.exchange(ctx, limit, token, http.MethodPost, "fixes", map[string]any{"device": c.opt.Device, "fixes": []Fix{fix}})
	if err == nil {
		c.fallback.posted = fix.Seq
	}
	return err
}

// newestFix returns the latest of the fixes that have their final time, or the zero Fix.
func (c *Client) newestFix() Fix {
	newest := c.pending.newest
	for _, f := range c.pending.fixes[:len(c.pending.fixes)-len(c.undated)] {
		if f.TS >= newest.TS {
			newest = f
		}
	}
	return newest
}

type httpAnswer struct {
	Now     int64
	Refused any // an error for a choice, and a list for fixes
}

// exchange makes one request. It fails if a socket has opened meanwhile.
func (c *Client) exchange(ctx context.Context, limit time.Duration, token, method, path string, body any) (got *httpAnswer, err error) {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	c.unlocked(func() { err = c.request(limited, token, method, path, body, &got) })
	if err == nil && got == nil {
		err = errBadAnswer
	}
	return got, errors.Join(err, ctx.Err())
}
