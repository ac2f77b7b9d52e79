package kith

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Errors of calls that make a protective [Choice].
var (
	// ErrWaiting is joined to the error of a call whose choice is not confirmed yet. The call need not be repeated,
	// but the choice is lost if the program ends first.
	ErrWaiting = errors.New("the choice is not confirmed, and is kept only in memory; keep the client running until it has been sent")
	// ErrCancelled means that an SOS was ended before the server had confirmed it.
	ErrCancelled = errors.New("kith: the SOS was cancelled")
)

var errNoAnswer = errors.New("kith: the server did not answer a choice in time")

const (
	mostChoices   = 64
	answerTimeout = 10 * time.Second
	firstRetry    = time.Second
	longestRetry  = 10 * time.Second
)

// outbox holds the protective choices that the server has not answered. Client.mu guards it.
type outbox struct {
	waiting []*choice     // oldest first; at most mostChoices and one SOS
	id      string        // of the frame with the first, while its answer is due
	timer   *time.Timer   // ends the wait for that answer, or the pause; nil without a connection
	retry   time.Duration // the last pause of the first
	paused  bool          // after a temporary error

	events    []Choice // for Options.OnChoice; the goroutine that adds one delivers it, unless notifying
	notifying bool
}

// Choices returns the protective choices that the server has not confirmed yet, oldest first.
// No fix is sent while any of them is a restriction, that is, anything but an SOS.
func (c *Client) Choices() []Choice {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.outbox.list()
}

func (o *outbox) list() (all []Choice) {
	for _, ch := range o.waiting {
		all = append(all, ch.public("waiting", nil))
	}
	return all
}

// admit adds a protective choice, and returns the entry that stands for it. The caller holds c.mu.
func (c *Client) admit(ch *choice) (*choice, error) {
	o := &c.outbox
	if i := slices.IndexFunc(o.waiting, (*choice).isSOS); i >= 0 && ch.isSOS() {
		return o.waiting[i], nil
	}
	switch last := len(o.waiting) - 1; {
	case last >= 0 && (last > 0 || o.id == "") && ch.covers(o.waiting[last]):
		old := o.waiting[last]
		o.waiting[last], ch.callers, old.callers = ch, old.callers, nil
		c.emit(old, "replaced", nil)
	case len(o.waiting) >= mostChoices && !ch.isSOS():
		return nil, ErrTooMany
	default:
		o.waiting = append(o.waiting, ch)
	}
	c.emit(ch, "waiting", nil)
	c.awaitAnswer()
	return ch, nil
}

// awaitChoice waits for the answer to a choice in the outbox.
func (c *Client) awaitChoice(ctx context.Context, got chan answer) ([]byte, error) {
	select {
	case a := <-got:
		return a.ok, a.err
	case <-ctx.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ch := range c.outbox.waiting {
		if i := slices.Index(ch.callers, got); i >= 0 {
			ch.callers = slices.Delete(ch.callers, i, i+1)
			return nil, kept(ctx.Err())
		}
	}
	a := <-got
	return a.ok, a.err
}

// awaitEarlierChoices lets an HTTP request follow the choices that were made before it.
func (c *Client) awaitEarlierChoices(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := c.choices; c.outbox.holds(n); {
		if !c.connected {
			return ErrNotConnected
		}
		changed := c.changed
		c.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		c.mu.Lock()
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

func kept(err error) error { return fmt.Errorf("%w; %w", err, ErrWaiting) }

// awaitAnswer starts the time within which the first choice must be answered. It includes the
// wait for the socket, whose writes block after a change of network. The caller holds c.mu.
func (c *Client) awaitAnswer() {
	if o := &c.outbox; c.connected && len(o.waiting) > 0 && o.timer == nil {
		c.setTimer(answerTimeout, func() { c.drop(errNoAnswer) })
	}
}

// setTimer replaces the outbox's timer. The caller holds c.mu, and so does then.
func (c *Client) setTimer(d time.Duration, then func()) {
	o := &c.outbox
	o.rewind()
	var timer *time.Timer
	timer = time.AfterFunc(d, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if o.timer == timer {
			then()
		}
	})
	o.timer = timer
}

// rewind makes the first choice unsent.
func (o *outbox) rewind() {
	if o.timer != nil {
		o.timer.Stop()
	}
	o.id, o.timer, o.paused = "", nil, false
}

// takeChoice returns the frame of the first choice, or nil if it is not due. The caller holds c.mu.
func (c *Client) takeChoice() []byte {
	o := &c.outbox
	if len(o.waiting) == 0 || o.id != "" || o.paused {
		return nil
	}
	o.id = c.nextID()
	return o.waiting[0].frame(o.id, c.now(), c.ahead)
}

// choiceAnswered handles the answer to the first choice. The caller holds c.mu.
func (c *Client) choiceAnswered(a answer) {
	o := &c.outbox
	ch := o.waiting[0]
	refusal, refused := errors.AsType[*ServerError](a.err)
	switch {
	case !refused:
		delete(c.rooms, ch.leaves())
		c.remove(0, "confirmed", a)
	case c.needsLinkRoute(ch, refusal):
		c.startLinkRoute(ch)
	case refusal.Temporary:
		ch.answer(answer{err: kept(a.err)})
		o.retry = min(max(2*o.retry, firstRetry), longestRetry)
		c.setTimer(o.retry, func() {
			o.rewind()
			c.awaitAnswer()
			c.nudge()
		})
		o.paused = true
		c.nudge() // fixes may pass an SOS now
	default:
		c.remove(0, "refused", a)
		if r := c.rooms[ch.leaves()]; r != nil {
			c.joinAgain(r) // this was left out while the choice waited
		}
	}
}

// remove takes a choice out of the outbox. The caller holds c.mu.
func (c *Client) remove(i int, state string, a answer) {
	o := &c.outbox
	ch := o.waiting[i]
	o.waiting = slices.Delete(o.waiting, i, i+1)
	ch.answer(a)
	c.emit(ch, state, a.err)
	if i == 0 {
		o.rewind()
		o.retry = 0
		c.awaitAnswer()
	}
	c.wakeWaiters()
	c.nudge()
}

// cancelSOS removes a waiting SOS. The caller holds c.mu.
func (c *Client) cancelSOS() {
	c.fallback.sos = false
	if i := slices.IndexFunc(c.outbox.waiting, (*choice).isSOS); i >= 0 {
		c.remove(i, "cancelled", answer{err: ErrCancelled})
	}
}

// holds reports whether a choice up to the number n is waiting.
func (o *outbox) holds(n uint64) bool { return len(o.waiting) > 0 && o.waiting[0].n <= n }

// holdsFixes reports whether fixes and stills must wait for the outbox. The caller holds c.mu.
func (c *Client) holdsFixes() bool {
	o := &c.outbox
	if len(o.waiting) == 0 {
		return false
	}
	if restricts := slices.ContainsFunc(o.waiting, func(ch *choice) bool { return !ch.isSOS() }); restricts {
		return true
	}
	// Friends need the positions most when the server cannot store the SOS.
	if sosFailed := o.retry > 0; sosFailed {
		return false
	}
	// A command behind the SOS, such as the end of a hide, decides how the server treats later fixes.
	return len(c.commands) > 0
}

func (o *outbox) leaves(room string) bool {
	return slices.ContainsFunc(o.waiting, func(ch *choice) bool { return ch.leaves() == room })
}

// hangUp fails the calls and keeps their choices.
func (o *outbox) hangUp() {
	o.rewind()
	for _, ch := range o.waiting {
		ch.prompt = false
		ch.answer(answer{err: kept(ErrNotConnected)})
	}
}

// emit queues an event. The caller holds c.mu, and calls notify after releasing it.
func (c *Client) emit(ch *choice, state string, err error) {
	if c.opt.OnChoice != nil {
		c.outbox.events = append(c.outbox.events, ch.public(state, err))
	}
}

// notify delivers the queued events one at a time, also if the handler causes further ones.
func (c *Client) notify() {
	o := &c.outbox
	c.mu.Lock()
	if !o.notifying {
		for o.notifying = true; len(o.events) > 0; {
			events := o.events
			o.events = nil
			c.mu.Unlock()
			for _, e := range events {
				c.opt.OnChoice(e)
			}
			c.mu.Lock()
		}
		o.notifying = false
	}
	c.mu.Unlock()
}
