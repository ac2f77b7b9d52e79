package https

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

// retryDelays follow consecutive failures. Let's Encrypt allows five failed validations an hour,
// and pauses a domain that keeps failing often.
var retryDelays = [...]time.Duration{2 * time.Minute, 10 * time.Minute, 20 * time.Minute, 40 * time.Minute, time.Hour, 2 * time.Hour, 4 * time.Hour}

const (
	// restartDelay caps the first delay after a start, since the operator may have fixed the cause.
	restartDelay = 20 * time.Minute
	// maxPause bounds a wait, since timers follow neither a corrected clock nor a suspended machine.
	maxPause = 10 * time.Minute
)

// issuer requests certificates from an authority.
type issuer interface {
	// issue also returns the delay that the authority asks for after a failure.
	issue(ctx context.Context) (c *tls.Certificate, retryAfter time.Duration, err error)
	// challenge answers the authority's handshake during issue.
	challenge(*tls.ClientHelloInfo) (*tls.Certificate, error)
}

// renewer decides when to request a certificate, and keeps it.
type renewer struct {
	issuer  issuer
	folder  folder
	log     *slog.Logger
	current atomic.Pointer[tls.Certificate]
}

func newRenewer(cfg *config.Node, log *slog.Logger) *renewer {
	f := folderOf(cfg)
	r := &renewer{issuer: &authority{cfg: &cfg.HTTPS, folder: f}, folder: f, log: log.With("domain", f.domain)}
	if c, err := f.certificate(); err == nil { // otherwise a new one replaces it
		r.current.Store(c)
	}
	return r
}

// certificate serves an expired certificate too, because a browser then says what is wrong.
func (r *renewer) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if slices.Contains(hello.SupportedProtos, acme.ALPNProto) {
		return r.issuer.challenge(hello)
	}
	if c := r.current.Load(); c != nil {
		return c, nil
	}
	return nil, errNoCertificate
}

func (r *renewer) run(ctx context.Context) {
	a := r.folder.attempts()
	if a.Last.After(time.Now()) { // the clock was wrong
		a.Last = time.Now()
		_ = r.folder.saveAttempts(a) // attempt reports a folder that cannot be written
	}
	next := a.next(r.current.Load(), restartDelay)
	if a.Failures > 0 {
		r.log.Warn("https: the last request for a certificate failed", "err", a.Cause, "retry", next)
	}
	for ctx.Err() == nil {
		if wait := time.Until(next.Round(0)); wait > 0 {
			task.Pause(ctx, min(wait, maxPause))
			continue
		}
		err := r.attempt(ctx, &a)
		next = a.next(r.current.Load(), slices.Max(retryDelays[:]))
		if err != nil && ctx.Err() == nil {
			r.log.Error("https: cannot get a certificate", "err", err, "retry", next)
		}
	}
}

// next returns the time of the next request. limit caps the delay after a failure.
func (a *attempts) next(c *tls.Certificate, limit time.Duration) time.Time {
	delay := max(min(retryDelays[min(max(a.Failures, 1), len(retryDelays))-1], limit), a.RetryAfter)
	if c == nil {
		return a.Last.Add(delay)
	}
	lifetime := c.Leaf.NotAfter.Sub(c.Leaf.NotBefore)
	if a.Failures == 0 {
		delay = lifetime / 6 // even if a clock that is ahead makes every new certificate look old
	}
	return slices.MaxFunc([]time.Time{a.Last.Add(delay), c.Leaf.NotAfter.Add(-lifetime / 3)}, time.Time.Compare)
}

// attempt records a failure before it makes the request, so that a crash cannot bypass the delay.
func (r *renewer) attempt(ctx context.Context, a *attempts) error {
	*a = attempts{Last: time.Now(), Failures: a.Failures + 1, Cause: "the request has not finished"}
	if err := r.folder.saveAttempts(*a); err != nil {
		return err
	}
	c, retryAfter, err := r.issuer.issue(ctx)
	if ctx.Err() != nil && err != nil {
		return err
	}
	if err != nil {
		a.Last, a.Cause, a.RetryAfter = time.Now(), err.Error(), retryAfter
		return errors.Join(err, r.folder.saveAttempts(*a))
	}
	*a = attempts{Last: a.Last}
	if err := r.folder.saveCertificate(c); err != nil {
		r.log.Error("https: cannot store the certificate; a restart will lose it", "err", err)
	} else if err := r.folder.saveAttempts(*a); err != nil {
		r.log.Warn("https: cannot record the request", "err", err)
	}
	r.current.Store(c)
	r.log.Info("https: obtained a certificate", "expires", c.Leaf.NotAfter)
	return nil
}
