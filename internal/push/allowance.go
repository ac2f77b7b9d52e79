package push

import (
	"context"
	"net/url"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// By default, an ntfy server allows each address a burst of 60 requests, and then one in 5 s. Its
// 429 has no Retry-After. ntfy.sh also allows 250 messages from one midnight UTC to the next, and
// bans an address that keeps exceeding its limits.
const (
	ntfyRefill = 5 * time.Second
	publicNtfy = "ntfy.sh" + ntfyService

	// Ordinary messages to ntfy.sh use at most half of the burst and half of the rate.
	ordinaryBurst = 30
	ordinaryEvery = 2 * ntfyRefill

	// A 429 pauses ordinary messages. One endpoint can cause it, so a long Retry-After applies
	// only to its own message.
	browserPause = 10 * time.Second
	ntfyPause    = time.Minute
	maxPause     = 5 * time.Minute

	day = 24 * time.Hour
)

func millis(d time.Duration) presence.Millis { return presence.Millis(d.Milliseconds()) }

// allowanceOf returns the name under which a service's allowance is stored.
func allowanceOf(service string) string {
	host, topic := strings.CutSuffix(service, ntfyService)
	if topic && strings.TrimSuffix((&url.URL{Host: host}).Hostname(), ".")+ntfyService == publicNtfy {
		return publicNtfy
	}
	return service
}

// sentToday treats a node whose clock is just before midnight as if it were on the stored day.
func sentToday(a *notify.Allowance, now presence.Millis) (today int64, sent int) {
	if today = int64(now / millis(day)); a.Day == today || a.Day == today+1 {
		return a.Day, a.Sent
	}
	return today, 0
}

// changeAllowance reports whether it has stored the change.
func (s *sender) changeAllowance(ctx context.Context, service string, change func(a *notify.Allowance, now presence.Millis)) bool {
	within, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	now := s.storeTime()
	err := s.store.ChangePushAllowance(within, allowanceOf(service), now, func(a *notify.Allowance) { change(a, now) })
	if err != nil && ctx.Err() == nil {
		s.warn("push: the database failed; will retry", "err", err)
	}
	return err == nil
}

// rationed reports whether Config.NtfyDaily applies to a service.
func (s *Service) rationed(service string) bool {
	return s.cfg.NtfyDaily > 0 && allowanceOf(service) == publicNtfy
}

// spend counts a message to ntfy.sh. An SOS is counted too, so that ordinary messages leave
// room for the next one. The result is accepted, limited, or retried with a time.
func (s *sender) spend(ctx context.Context) (r result, retryAt presence.Millis) {
	every := millis(min(ordinaryEvery, day/time.Duration(s.cfg.NtfyDaily))) // a paid plan also has a higher rate
	var sent int
	stored := s.changeAllowance(ctx, publicNtfy, func(a *notify.Allowance, now presence.Millis) {
		switch a.Day, a.Sent = sentToday(a, now); {
		case !s.sos && a.Sent >= s.cfg.NtfyDaily:
			r = limited
		case !s.sos && a.Paused > now:
			r, retryAt = retried, a.Paused
		default:
			r, a.Sent, a.Refilled = accepted, a.Sent+1, max(a.Refilled, now)+every
			a.Paused = max(a.Paused, a.Refilled-(ordinaryBurst-1)*every)
		}
		sent = a.Sent
	})
	if !stored {
		return retried, s.storeTime() + millis(firstRetry)
	}
	s.dailyReached.Store(sent >= s.cfg.NtfyDaily)
	if r == accepted && sent == s.cfg.NtfyDaily {
		s.warn("push: push.ntfy_daily is reached; only SOS messages go to ntfy.sh until midnight UTC", "limit", sent)
	}
	return r, retryAt
}

// refund returns a message that ntfy.sh has not accepted to the day's allowance.
func (s *sender) refund(ctx context.Context) {
	s.changeAllowance(ctx, publicNtfy, func(a *notify.Allowance, _ presence.Millis) { a.Sent = max(a.Sent-1, 0) })
}

// readDaily notices what other nodes have sent to ntfy.sh, and the start of a new day.
func (s *Service) readDaily(ctx context.Context) {
	if s.cfg.NtfyDaily <= 0 {
		return
	}
	j := job.Job{Name: "push-allowance", Failure: storeFailed, Every: time.Minute, First: job.AtOnce, Timeout: storeTimeout}
	j.Run(ctx, s.cfg.Log, func(ctx context.Context) (time.Duration, error) {
		a, err := s.store.PushAllowance(ctx, publicNtfy)
		if _, sent := sentToday(&a, s.storeTime()); err == nil {
			s.dailyReached.Store(sent >= s.cfg.NtfyDaily)
		}
		return job.NextTick, err
	})
}

// throttle pauses the ordinary messages to a service that has answered 429, and returns the
// earliest time for the retry. SOS messages to an ntfy server take turns at its rate.
func (s *sender) throttle(ctx context.Context, service string, retryAfter time.Duration) (retryAt presence.Millis) {
	pause, topic := browserPause, strings.HasSuffix(service, ntfyService)
	if topic {
		pause = ntfyPause
	}
	s.changeAllowance(ctx, service, func(a *notify.Allowance, now presence.Millis) {
		if s.sos && topic {
			a.LastRetry = min(max(a.LastRetry, now)+millis(ntfyRefill), now+millis(maxRefusedRetry))
			retryAt = a.LastRetry
		}
		a.Paused = max(a.Paused, max(retryAt, now)+millis(min(max(pause, retryAfter), maxPause)))
	})
	return retryAt
}
