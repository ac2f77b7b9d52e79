package httpapi

import (
	"context"
	"errors"
	"slices"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// reportTime is when an app has made a report.
type reportTime struct {
	at          presence.Millis // that of its arrival, unless stated
	stated      bool
	undatedPing bool // it is a heartbeat by its type, and does not state its time
}

// recordApp is record for tracking apps, whose heartbeats have no position or repeat the last
// one. Either becomes the device's last fix with Rests set, which also brings back a user
// whose actor has ended; history ignores the duplicate. said is when the app made the report.
func (p *publicAPI) recordApp(ctx context.Context, b *model.Batch, said reportTime) error {
	c := callerOf(ctx)
	b.Device = c.device(b.Device)
	if len(b.Fixes) == 0 {
		return p.recordRest(ctx, b)
	}
	fix := &b.Fixes[0]
	guessed := said.undatedPing // the time of the heartbeat is only that of its arrival
	oneTime := !slices.ContainsFunc(b.Fixes, func(f model.Fix) bool { return f.TS != fix.TS })
	if oneTime && b.Rests < said.at && p.ports.Phones != nil {
		repeats, err := p.ports.Phones.Repeats(ctx, c.id, b.Device, fix)
		if err != nil {
			return p.fail(err)
		}
		if repeats {
			b.Rests, guessed = said.at, !said.stated
		}
	}
	if guessed {
		return p.recordGuessedRest(ctx, b)
	}
	return p.record(ctx, b)
}

// recordGuessedRest records a fix that the app has not clearly said to be its present position.
func (p *publicAPI) recordGuessedRest(ctx context.Context, b *model.Batch) error {
	if p.ports.Phones != nil {
		latest, err := p.ports.Phones.DateHeartbeat(ctx, callerOf(ctx).id, &b.Fixes[0])
		if err != nil {
			return p.fail(err)
		}
		b.Rests = min(b.Rests, latest)
	}
	return p.record(ctx, b)
}

// recordRest handles a report without fixes.
func (p *publicAPI) recordRest(ctx context.Context, b *model.Batch) error {
	if b.Rests == 0 {
		return nil
	}
	user := callerOf(ctx).id
	if p.ports.Phones != nil {
		switch last, err := p.ports.Phones.LastFix(ctx, user, b.Device); {
		case err == nil:
			b.Fixes = []model.Fix{last}
			return p.recordGuessedRest(ctx, b)
		case !errors.Is(err, ports.ErrNotFound):
			return p.fail(err)
		}
		if withheld, err := p.ports.Phones.LastFixMayBeWithheld(ctx, user); err != nil {
			return p.fail(err)
		} else if withheld { // Rest would reveal it, and cannot be dated within the restriction
			return nil
		}
	}
	if p.millis()-b.Rests < lastKnown { // Rest has no time, and the app may have queued the heartbeat
		p.ports.Live.Rest(user, 0, b.Device)
	}
	return nil
}

func (p *publicAPI) millis() presence.Millis { return presence.Millis(p.cfg.Now().UnixMilli()) }

// device returns the device that a report belongs to. A key cannot pose as another device.
func (c *caller) device(named model.DeviceID) model.DeviceID {
	if c.isApp() {
		return c.key.Device
	}
	return named
}
