package user

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// feedState is what waits to be published to the location feed.
type feedState struct {
	firstFeed *model.FeedPosition // the newest live fix while the settings are being loaded
}

func (f *feedState) empty() bool { return f.firstFeed == nil }

// feedMode is how precisely the location feed may show the user now (U20).
func (t *turn) feedMode() presence.Mode {
	if !t.cfg.Feed || !t.ready || t.onlyCoarse() || t.marked(late) || t.id.Guest() {
		return presence.None
	}
	if t.extra != nil {
		for _, end := range t.extra.ends {
			if end.friend == 0 { // a report may overtake the Tick that ends the share
				return model.Tighter(t.modeToAll(), end.share.At(t.now))
			}
		}
	}
	return t.modeToAll()
}

// feedFix publishes a fix that has moved the user, or keeps it until the settings are known.
// A fix that is not live comes from an earlier session, which has published it.
func (t *turn) feedFix(fix *model.Fix, live bool) {
	switch {
	case !t.ready:
		if t.more().firstFeed = nil; live {
			t.extra.firstFeed = &model.FeedPosition{User: t.id, At: fix.At, TS: fix.TS}
		}
	case live && t.feedMode() == presence.Exact:
		t.out.Call(&model.FeedPosition{User: t.id, Name: string(t.public()), At: fix.At, TS: fix.TS})
	}
}

// feedFirst publishes the fix that has waited for the settings, as far as they allow.
func (t *turn) feedFirst() {
	if t.extra == nil || t.extra.firstFeed == nil {
		return
	}
	first := t.extra.firstFeed
	t.extra.firstFeed = nil
	if t.feedMode() == presence.Exact {
		first.Name = string(t.public())
		t.out.Call(first)
	}
	t.feedArea()
}

// feedArea publishes the cell that `area` friends see. It follows their ticks and not the
// fixes, whose timing would reveal more than the cell (U4).
func (t *turn) feedArea() {
	switch {
	case t.feedMode() != presence.Area || !t.located:
	case t.area == nil || t.area.shown == nil:
		t.areaShown() // calls feedArea again when the cell is known
	default:
		shown := t.area.shown
		t.out.Call(&model.FeedPosition{User: t.id, Name: string(t.public()), At: shown.At, TS: shown.TS, Precision: presence.Area})
	}
}

// setAll changes the share with everyone, and applies it to the feed.
func (t *turn) setAll(mode presence.Mode) {
	before := t.all
	if t.all = mode; mode == before {
		return
	}
	if model.Tighter(mode, before) == mode {
		t.withdrawFeed()
	}
	t.feedArea()
}

// withdrawFeed discards a position that is still queued for a slow server.
func (t *turn) withdrawFeed() {
	if t.cfg.Feed {
		t.out.Call(&model.FeedWithdrawal{User: t.id})
	}
}
