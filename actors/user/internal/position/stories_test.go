package position_test

import "github.com/kith-nearby/kith/internal/model"

// stories show why each rule exists, and where it ends.
var stories = []story{
	{"late-fix", "a backlog from before the horizon does not take the lead", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(hour)
		c.set.RaiseHorizon(c.Now)
		c.fix(tablet, school, aged(20*minute))
	}},
	{"lead-request", "she chooses the tablet at home", outcome{tablet, 0}, func(c *caller) {
		c.leaveTablet()
		c.lead(tablet)
	}},
	{"left-behind", "a request does not bring back a stale fix", outcome{phone, school}, func(c *caller) {
		c.leaveTablet()
		c.pass(2 * hour)
		c.lead(tablet)
	}},
	{"left-behind", "a request expires if its device does not report", outcome{phone, school}, func(c *caller) {
		c.fix(tablet, 0)
		c.drive(phone, 0, school)
		c.lead(tablet)
		c.pass(20 * minute)
		c.fix(tablet, 0)
	}},
	{"older-fix", "a request waits for a fix that is not older", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.choosePage(900, aged(40_000))
	}},
	{"older-fix", "a delayed fix does not replace that of a closed page", outcome{page, 100}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(5 * minute)
		c.open(page)
		c.fix(page, 100)
		c.close(page)
		c.fix(phone, 20, aged(2*minute))
	}},
	{"sets-out", "a delayed fix shows that she has left the tablet", outcome{phone, 900}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 10)
		c.pass(5 * minute)
		c.fix(tablet, 10)
		c.fix(phone, 900, driving, aged(2*minute))
	}},
	{"older-fix", "a delayed stray fix does not", outcome{tablet, 10}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 10)
		c.pass(5 * minute)
		c.fix(tablet, 10)
		c.fix(phone, 900, aged(2*minute))
	}},
	{"unconfirmed-jump", "a fix is 50 km off after she has closed the page", outcome{page, 10}, func(c *caller) {
		c.fix(tablet, 0)
		c.open(page)
		c.fix(page, 10)
		c.close(page)
		c.fix(tablet, 50_000)
	}},
	{"manual-position", "she sets her position on the map", outcome{tablet, 5000}, func(c *caller) {
		c.drive(phone, 0, school)
		c.fix(tablet, 5000, byHand)
	}},
	{"manual-position", "she sets it again after the phone has moved", outcome{tablet, 6000}, func(c *caller) {
		c.fix(tablet, 5000, byHand)
		c.drive(phone, 0, school)
		c.fix(tablet, 6000, byHand)
	}},
	{"manual-repeated", "an old position by hand does not replace a silent phone", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.fix(tablet, 5000, byHand)
		c.fix(tablet, 6000, byHand)
		c.lead(phone)
		c.still(phone)
		c.pass(2 * hour)
		c.still(tablet)
	}},
	{"unknown-leader", "only the tablet reports after a restart", outcome{tablet, 0}, func(c *caller) {
		c.fix(tablet, 0)
		c.fix(phone, 10)
		c.restartWithoutHistory()
		c.fix(tablet, 0)
	}},
	{"left-behind", "a restart does not make the tablet at home her position", outcome{phone, noPosition}, func(c *caller) {
		c.leaveTablet()
		c.restartWithoutHistory()
		c.fix(tablet, 0)
	}},
	{"new-but-outdated", "a resumed page vouches for a fix from home", outcome{phone, school}, func(c *caller) {
		c.fix(phone, school)
		c.open(page)
		c.receive(&model.Batch{Device: page, Rests: c.Now, Fixes: []model.Fix{{At: home, TS: c.Now - hour, Accuracy: 10}}})
	}},
	{"coarse-departure", "her phone has approximate location, and leaves the tablet", outcome{phone, 30_000}, func(c *caller) {
		c.leaveTabletCoarsely()
	}},
	{"left-behind", "that tablet goes on reporting", outcome{phone, 30_000}, func(c *caller) {
		c.leaveTabletCoarsely()
		c.fix(tablet, 0)
	}},
	{"left-behind", "it does so after a restart", outcome{phone, 30_000}, func(c *caller) {
		c.leaveTabletCoarsely()
		c.restart(func(*model.LeadDevice) {}, func() {})
		c.fix(phone, 30_000, coarse)
		c.fix(tablet, 0)
	}},
	{"no-rule", "one stray fix of that phone is no departure", outcome{tablet, 0}, func(c *caller) {
		c.fix(tablet, 0)
		c.fix(phone, 500, coarse)
		c.fix(phone, 30_000, coarse)
	}},
	{"no-rule", "a laptop stays where its IP address puts it", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		for range 3 {
			c.fix(page, 30_000, coarse)
		}
	}},
	{"left-behind", "that laptop gets another address while she carries the phone", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.fix(page, 500, coarse)
		c.fix(page, 30_000, coarse)
		c.pass(3 * minute)
		c.fix(page, 30_000, coarse)
	}},
	{"new-but-coarse", "a laptop is located by its IP address", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(page, 9000, coarse)
	}},
	{"leader-never-moved", "that laptop is better than a stale phone", outcome{page, 9000}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(hour)
		c.fix(page, 9000, coarse)
	}},
	{"new-while-moving", "somebody opens her laptop while she drives", outcome{phone, 200}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(phone, 200, driving)
		c.open(page)
		c.fix(page, school)
	}},
	{"new-at-same-spot", "she turns on a tablet at school", outcome{tablet, school + 100}, func(c *caller) {
		c.drive(phone, 0, school)
		c.fix(tablet, school+100)
	}},
	{"leader-never-moved", "she sets up her phone away from the tablet", outcome{phone, school}, func(c *caller) {
		c.fix(tablet, 0)
		c.fix(phone, school)
	}},
	{"leader-long-silent", "she replaces a lost phone", outcome{tablet, 0}, func(c *caller) {
		c.drive(phone, 0, school)
		c.pass(hour)
		c.fix(tablet, 0)
	}},
	{"new-sign-in", "she signs in away from her tracking app", outcome{page, 5000}, func(c *caller) {
		c.drive(phone, 0, school)
		c.open(page)
		c.fix(page, 5000)
	}},
	{"no-rule", "a page opens elsewhere while she uses the phone", outcome{phone, school}, func(c *caller) {
		c.open(phone)
		c.drive(phone, 0, school)
		c.open(page)
		c.fix(page, 5000)
	}},
	{"no-rule", "a tablet at home sends its first fix", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.fix(tablet, 0)
	}},
	{"leader-absent", "she closes the page, and the app continues", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.open(page)
		c.fix(page, 100)
		c.close(page)
		c.still(phone)
	}},
	{"leader-absent", "the tablet beside the phone falls silent", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 100)
		c.pass(hour)
		c.still(phone)
	}},
	{"leader-absent", "the app's last fix is rough, and agrees with the closed page", outcome{phone, 1000}, func(c *caller) {
		c.fix(page, -school)
		c.drive(phone, -school, 0)
		c.fix(phone, 1000, rough)
		c.choosePage(1400)
		c.close(page)
		c.pass(hour)
		c.still(phone)
	}},
	{"leader-absent", "that app has sent only one good fix on its first journey", outcome{phone, school}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(15 * minute)
		c.fix(phone, 500)
		c.pass(5 * minute)
		c.fix(phone, 2500, coarse)
		c.choosePage(2700)
		c.drive(page, 2700, school)
		c.close(page)
		c.still(phone)
	}},
	{"leader-absent", "the app repeats that fix soon after the page has closed", outcome{phone, 1000}, func(c *caller) {
		c.driveOnWithRoughFix()
		c.close(page)
		c.still(phone)
	}},
	{"leader-absent", "the app repeats it while the page is open, and again much later", outcome{phone, 1000}, func(c *caller) {
		c.driveOnWithRoughFix()
		c.still(phone)
		c.close(page)
		c.pass(15 * minute)
		c.still(phone)
	}},
	{"leader-absent", "a borrowed phone is about to go stale, and hers has a rough fix", outcome{phone, 1000}, func(c *caller) {
		c.drive(phone, -school, 0)
		c.fix(tablet, 1400)
		c.lead(tablet)
		c.pass(8 * minute)
		c.fix(phone, 1000, rough)
	}},
	{"no-rule", "the better fix stays if her phone keeps it live", outcome{tablet, 1400}, func(c *caller) {
		c.drive(phone, -school, 1400)
		c.fix(tablet, 1400)
		c.lead(tablet)
		c.pass(8 * minute)
		c.fix(phone, 1000, rough)
	}},
	{"chosen-leader", "an SOS keeps the better fix of the borrowed phone", outcome{tablet, 1400}, func(c *caller) {
		c.drive(phone, -school, 0)
		c.fix(tablet, 1400)
		c.sos(tablet)
		c.pass(8 * minute)
		c.fix(phone, 1000, rough)
	}},
	{"leader-strayed", "a borrowed phone ends with a leap, and hers is still at the previous spot", outcome{phone, 0}, func(c *caller) {
		c.fix(tablet, -school)
		c.drive(phone, -school, 0)
		c.fix(tablet, 0, driving)
		c.lead(tablet)
		c.fix(tablet, 1000)
		c.still(phone)
		c.pass(20 * minute)
		c.still(phone)
	}},
	{"travels-ahead", "her phone wakes up at the spot from which the page has leapt", outcome{phone, 600}, func(c *caller) {
		c.drive(phone, -school, 0)
		c.choosePage(0)
		c.drive(page, 0, 600)
		c.fix(phone, 0)
		c.fix(page, 1900)
		c.close(page)
		c.pass(15 * minute)
		c.fix(phone, 600)
	}},
	{"travels-ahead", "she has walked on from the spot from which the page has leapt", outcome{phone, 900}, func(c *caller) {
		c.drive(phone, -school, 0)
		c.choosePage(0)
		c.drive(page, 0, 600)
		c.fix(page, -1000)
		c.close(page)
		c.pass(15 * minute)
		c.fix(phone, 900)
	}},
	{"older-fix", "a resumed page asks for the lead, but only vouches for a fix from before her journey", outcome{phone, school}, func(c *caller) {
		c.open(page)
		c.fix(page, 0)
		c.close(page)
		c.drive(phone, 0, school)
		c.pass(20 * minute)
		c.open(page)
		c.lead(page)
		c.still(page)
		c.still(page)
	}},
	{"left-behind", "a single distant fix is a journey if there was time for it", outcome{phone, school}, func(c *caller) {
		c.drive(tablet, -school, 0)
		c.fix(phone, 0)
		c.lead(phone)
		c.pass(6 * minute)
		c.fix(phone, school)
		c.pass(hour)
		c.still(tablet)
	}},
	{"position-withheld", "after a hide, the other device reports first", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 100)
		c.Restricted = true
		c.still(phone)
	}},
	{"no-rule", "closing the page does not bring up a fix that may be withheld", outcome{page, 100}, func(c *caller) {
		c.fix(tablet, 0)
		c.open(page)
		c.fix(page, 100)
		c.fix(tablet, 0)
		c.WithheldUntil = c.Now
		c.close(page)
	}},
	{"more-accurate", "the phone has GPS, and the tablet a cell tower", outcome{phone, 10}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(hour)
		c.fix(tablet, 200, rough)
		c.fix(phone, 10)
	}},
	{"departed-last", "a good fix takes the lead back, although a restart has lost the start of her short trip", outcome{phone, 1400}, func(c *caller) {
		c.walkToWork()
		c.restart(withoutAnchor, func() {})
		c.pass(3 * hour)
		c.loseLeadWithCoarseFixes()
	}},
	{"departed-last", "it also does without history", outcome{phone, 1400}, func(c *caller) {
		c.walkToWork()
		c.restartWithoutHistory()
		c.fix(phone, 1400)
		c.pass(3 * hour)
		c.restartWithoutHistory()
		c.loseLeadWithCoarseFixes()
	}},
	{"arrived-last", "the phone takes over from a desktop beside it", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.open(page)
		c.fix(page, school+100)
		c.fix(phone, school)
	}},
	{"no-rule", "it does not if she has chosen the desktop", outcome{page, school + 100}, func(c *caller) {
		c.drive(phone, 0, school)
		c.choosePage(school + 100)
		c.fix(phone, school)
	}},
	{"no-rule", "it does not with a rough fix", outcome{page, school + 100}, func(c *caller) {
		c.drive(phone, 0, school)
		c.open(page)
		c.fix(page, school+100)
		c.fix(phone, school, rough)
	}},
	{"sets-out", "one fix shows her leaving the tablet", outcome{phone, 900}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 10)
		c.pass(5 * minute)
		c.fix(phone, 900)
	}},
	{"no-rule", "a tablet that has never moved sends a stray fix", outcome{phone, 0}, func(c *caller) {
		c.fix(tablet, 0)
		c.drive(phone, school, 0)
		c.fix(tablet, 900)
	}},
	{"travels-ahead", "two apps in one car report in turn", outcome{tablet, 1200}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 10)
		c.fix(phone, 600, driving)
		c.pass(minute)
		c.fix(tablet, 1200, driving)
	}},
	{"no-rule", "she opens the page elsewhere, and the tablet that has come home with her sends a still", outcome{page, 2000}, func(c *caller) {
		c.open(page)
		c.fix(page, -9000)
		c.close(page)
		c.pass(hour)
		c.drive(tablet, -9000, 0)
		c.pass(5 * minute)
		c.still(tablet)
		c.pass(5 * minute)
		c.open(page)
		c.fix(page, 2000)
		c.still(tablet)
	}},
	{"travels-ahead", "a hide ends on the way, and the page closes after the app's next fix", outcome{phone, 2000}, func(c *caller) {
		c.driveOnWithPage()
		c.pass(minute)
		c.fix(page, 1600, driving)
		c.Ends = oneEnd(c.Now)
		c.fix(phone, 2000, driving)
		c.close(page)
	}},
	{"travels-ahead", "the page has arrived, and the app ends the journey with a coarse fix", outcome{page, 1500}, func(c *caller) {
		c.driveOnWithPage()
		c.fix(phone, 3000, coarse)
		c.fix(page, 1500)
	}},
	{"travels-ahead", "the app ends it with a rough fix", outcome{page, 1500}, func(c *caller) {
		c.driveOnWithPage()
		c.fix(phone, 1200, rough)
		c.fix(page, 1500)
	}},
	{"leader-moving", "that fix does not agree with the page", outcome{phone, 0}, func(c *caller) {
		c.driveOnWithPage()
		c.fix(phone, 0, rough)
		c.fix(page, 1500)
	}},
	{"leader-moving", "somebody else drives off with the tablet", outcome{phone, 200}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, -3000)
		c.fix(phone, 200, driving)
		c.fix(tablet, -3200, driving)
	}},
	{"chosen-leader", "she has left the phone at school", outcome{page, 5000}, func(c *caller) {
		c.drive(phone, 0, school)
		c.choosePage(5000)
		c.still(phone)
	}},
	{"chosen-leader", "a position by hand outlasts its page", outcome{page, 5000}, func(c *caller) {
		c.drive(phone, 0, school)
		c.choosePage(5000, byHand)
		c.close(page)
		c.still(phone)
	}},
	{"departed-last", "the carried phone takes over from a new page", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.open(page)
		c.fix(page, 5000)
		c.still(phone)
	}},
	{"departed-last", "she takes the tablet after the phone has died", outcome{tablet, -900}, func(c *caller) {
		c.leaveTablet()
		c.pass(2 * hour)
		c.fix(tablet, 0)
		c.fix(tablet, -900)
		c.fix(tablet, -900)
	}},
	{"manual-leader", "the phone moves after she has set two positions", outcome{phone, 2000}, func(c *caller) {
		c.drive(phone, 0, school)
		c.fix(tablet, 9000, byHand)
		c.fix(tablet, 10_000, byHand)
		c.fix(phone, 2000)
		c.fix(phone, 2000)
	}},
	{"no-rule", "the phone only rests after that", outcome{tablet, 10_000}, func(c *caller) {
		c.drive(phone, 9500, 9400)
		c.fix(tablet, 9000, byHand)
		c.fix(tablet, 10_000, byHand)
		c.still(phone)
	}},
	{"left-behind", "the chosen phone dies at school", outcome{phone, school}, func(c *caller) {
		c.leaveTablet()
		c.lead(phone)
		c.pass(2 * hour)
		c.fix(tablet, 0)
	}},
	{"left-behind", "she closes a chosen laptop, and the tablet at home reports", outcome{page, 9000}, func(c *caller) {
		c.leaveTablet()
		c.choosePage(9000)
		c.close(page)
		c.fix(tablet, 0)
	}},
	{"choice-ended", "she closes the laptop that she has chosen", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.choosePage(5000)
		c.close(page)
		c.still(phone)
	}},
	{"usual-device-returns", "a page was open while the phone was off", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(hour)
		c.open(page)
		c.fix(page, 5000)
		c.close(page)
		c.still(phone)
	}},
	{"no-rule", "a stray fix and a better one are no return", outcome{page, 5000}, func(c *caller) {
		c.fix(phone, 0, func(f *model.Fix) { f.Accuracy = 50 })
		c.open(page)
		c.fix(page, 5000)
		c.close(page)
		c.fix(phone, 900)
		c.fix(phone, 0)
	}},
	{"leader-strayed", "the page closes after a stray fix", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.open(page)
		c.fix(page, school+100)
		c.fix(page, school+1000)
		c.close(page)
		c.still(phone)
	}},
	{"leader-strayed", "a page that has never moved closes after a distant stray fix", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.open(page)
		c.fix(page, school+100)
		c.pass(5 * minute)
		c.fix(page, school+2200)
		c.close(page)
		c.still(phone)
	}},
	{"leader-strayed", "the phone was leading when that page sent it", outcome{phone, school}, func(c *caller) {
		c.restBesidePage()
		c.fix(page, school+2200)
		c.close(page)
		c.still(phone)
	}},
	{"sets-out", "that fix is shown while the page is open", outcome{page, school + 2200}, func(c *caller) {
		c.restBesidePage()
		c.fix(page, school+2200)
	}},
	{"left-behind", "a second fix proves that she has left the phone", outcome{page, school + 2210}, func(c *caller) {
		c.restBesidePage()
		c.fix(page, school+2200)
		c.fix(page, school+2210)
		c.close(page)
		c.still(phone)
	}},
	{"leader-absent", "the page corrects its stray fix, and closes", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.strayAndReturn(school)
		c.still(phone)
	}},
	{"leader-absent", "the same beside a phone that has never moved", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.strayAndReturn(0)
		c.fix(phone, 0)
	}},
	{"left-behind", "a tablet that has stood in for the phone is still left behind", outcome{page, 900}, func(c *caller) {
		c.drive(tablet, 1000, 0)
		c.fix(phone, 0)
		c.drive(phone, 0, school)
		c.fix(tablet, 0)
		c.drive(phone, school, 0)
		c.pass(hour)
		c.fix(tablet, 0)
		c.open(page)
		c.fix(page, 0)
		c.fix(page, 900)
		c.close(page)
		c.fix(tablet, 0)
	}},
	{"left-behind", "the phone dies down the street from the tablet", outcome{phone, 200}, func(c *caller) {
		c.leaveTablet()
		c.drive(phone, school, 200)
		c.pass(hour)
		c.fix(tablet, 0)
	}},
	{"no-rule", "the phone dies after its first fix on the way", outcome{phone, 900}, func(c *caller) {
		c.fix(tablet, 0)
		c.fix(phone, 10)
		c.fix(phone, 900)
		c.pass(hour)
		c.fix(tablet, 0)
	}},
}

// leaveTabletCoarsely takes a phone with only coarse fixes 30 km from the tablet.
func (c *caller) leaveTabletCoarsely() {
	c.fix(tablet, 0)
	for _, north := range []float64{500, 25_000, 30_000} {
		c.pass(3 * minute)
		c.fix(tablet, 0)
		c.fix(phone, north, coarse)
	}
}
