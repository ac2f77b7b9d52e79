package alerts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/sys/stack"
	"github.com/kith-nearby/kith/presence"
)

const (
	// recalledFixes of each device suffice to recognize a jump or a rough fix.
	recalledFixes = 8
	recalledRows  = 10_000
	// cacheWait keeps an outage of Redis from delaying an SOS.
	cacheWait = 100 * time.Millisecond
)

// recalledPeriods are read until one has a fix. The last is the greatest age of a late fix.
var recalledPeriods = []time.Duration{2 * time.Minute, 20 * time.Minute, 3 * time.Hour}

// Connect is that of the Recorder. It also takes what the users' actors are started with.
func (s *Service) Connect(services *host.Services, users *user.Config, loader builtin.Loader) {
	s.Recorder.Connect(services)
	s.users, s.loader, s.repairs = users, loader, new(repairs)
	s.untold = &untoldLists{due: map[presence.PublicID]time.Time{}}
}

// Join makes s a part of a cluster. It must precede the first use of s.
func (s *Service) Join(router *routing.Router) { s.router = router }

// recall reads what user.RecallPosition needs, and returns its answer. After an error, that is
// the best answer without the data that could not be read.
func (s Service) recall(ctx context.Context, id presence.UserID, sender model.DeviceID, sent *model.Fix) (_ protocol.OwnPosition, err error) {
	defer func() { // no supervisor runs this Core, and its panic must stop neither the SOS nor the node
		if recover() != nil {
			err = fmt.Errorf("panic in %s", stack.OfPanic())
		}
	}()
	loaded := s.loader.LoadFriends(ctx, id)
	var reports []*model.Batch
	err = loaded.Err
	if lead := loaded.Lead; lead != nil && len(lead.Devices) > 0 {
		var rows []store.HistoryRow
		rows, err = s.recentFixes(ctx, id, lead.Devices)
		if cached, ok := s.cachedFix(ctx, loaded.Self); ok && (len(rows) == 0 || cached.TS > rows[len(rows)-1].Fix.TS) {
			rows = append(rows, store.HistoryRow{Device: lead.Devices[0].ID, Fix: cached})
		}
		now := s.rules().Now
		for _, row := range rows {
			b := &model.Batch{User: id, Device: row.Device, Fixes: []model.Fix{row.Fix}, Received: presence.Micros(min(row.Fix.TS, now)) * 1000}
			reports = append(reports, s.Screen(b))
		}
	}
	return user.RecallPosition(s.users, id, s.c.Now(), loaded, reports, sender, sent), err
}

// recentFixes returns the last fixes of the devices, oldest first. Other fixes in history may be imported ones.
func (s Service) recentFixes(ctx context.Context, id presence.UserID, devices []model.LeadDevice) (rows []store.HistoryRow, err error) {
	wanted := map[model.DeviceID]int{}
	for i := range devices {
		wanted[devices[i].ID] = recalledFixes
	}
	for _, period := range recalledPeriods {
		from := s.rules().Now - presence.Millis(period.Milliseconds())
		page, err := s.Store.Query(ctx, store.HistoryQuery{User: id, From: from, Limit: recalledRows})
		if err != nil || page.Next != "" { // the newest fixes are on the last page
			return nil, err
		}
		for _, row := range slices.Backward(page.Rows) {
			if wanted[row.Device] > 0 && !row.Fix.Nowhere() {
				wanted[row.Device]--
				rows = append(rows, row)
			}
		}
		if len(rows) > 0 {
			break
		}
	}
	slices.Reverse(rows)
	return rows, nil
}

// cachedFix returns the position in the location cache, unless that is only an area. Friends may
// have seen it although its node died before history had it.
func (s Service) cachedFix(ctx context.Context, name presence.PublicID) (fix model.Fix, ok bool) {
	if s.router == nil {
		return fix, false
	}
	ctx, cancel := context.WithTimeout(ctx, cacheWait)
	defer cancel()
	e, err := s.router.Cache.Lookup(ctx, name)
	if err != nil || !e.Located || presence.AreaGrid.Snap(e.At) == e.At {
		return fix, false
	}
	unset := presence.Unset()
	return model.Fix{At: e.At, TS: e.TS, Accuracy: e.Accuracy, Speed: unset, Heading: unset, Battery: unset}, true
}
