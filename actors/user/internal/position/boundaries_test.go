package position_test

// boundaryStories show why a rule has each of its conditions.
var boundaryStories = []story{
	{"older-fix", "a delayed move within one spot does not count", outcome{tablet, 10}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 10)
		c.pass(5 * minute)
		c.fix(tablet, 10)
		c.fix(phone, 150, driving, aged(2*minute))
	}},
	{"older-fix", "a delayed move from before she opened the page does not count", outcome{page, 5000}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(5 * minute)
		c.open(page)
		c.fix(page, 5000)
		c.fix(phone, 900, driving, aged(2*minute))
	}},
	{"older-fix", "a delayed move that began before the leader's does not count", outcome{phone, school}, func(c *caller) {
		c.fix(tablet, 0)
		c.drive(phone, 0, school)
		c.fix(phone, school)
		c.fix(tablet, 4000, aged(minute))
	}},
	{"leader-never-moved", "a late fix from after the horizon counts", outcome{tablet, school}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(hour)
		c.fix(tablet, school, aged(20*minute))
	}},
	{"leader-never-moved", "a fix from before the horizon counts if it is not late", outcome{tablet, school}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(hour)
		c.set.RaiseHorizon(c.Now)
		c.fix(tablet, school, aged(minute))
	}},
	{"leader-moving", "an SOS gives its sender the lead only once", outcome{phone, 900}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 10)
		c.sos(tablet)
		c.fix(phone, 900, driving)
		c.fix(tablet, 10)
	}},
	{"chosen-leader", "the tablet at home does not replace a coarse laptop", outcome{page, 12_000}, func(c *caller) {
		c.leaveTablet()
		c.choosePage(12_000, coarse)
		c.fix(tablet, 0)
	}},
	{"unknown-leader", "a tablet that moves is better than an SOS without a position", outcome{tablet, 600}, func(c *caller) {
		c.leaveTablet()
		c.sos(phone)
		c.restartWithoutHistory()
		c.fix(tablet, 0)
		c.fix(tablet, 600, driving)
	}},
	{"new-at-same-spot", "a rough fix agrees from further away", outcome{tablet, school + 400}, func(c *caller) {
		c.drive(phone, 0, school)
		c.fix(tablet, school+400, rough)
		c.pass(5 * minute)
	}},
	{"leader-absent", "a tablet that has never moved continues right beside the phone", outcome{tablet, 10}, func(c *caller) {
		c.fix(tablet, 10)
		c.drive(phone, school, 0)
		c.pass(hour)
		c.still(tablet)
	}},
	{"leader-absent", "a carried phone continues from further away", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.drive(tablet, school+10, school+150)
		c.pass(hour)
		c.still(phone)
	}},
	{"leader-absent", "the tablet takes over after she has come home", outcome{tablet, 10}, func(c *caller) {
		c.leaveTablet()
		c.drive(phone, school, 0)
		c.pass(hour)
		c.fix(tablet, 10)
	}},
	{"no-rule", "a delayed fix does not release a withheld position", outcome{tablet, 100}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 100)
		c.still(tablet)
		c.Restricted = true
		c.fix(phone, 0, aged(20_000))
	}},
	{"no-rule", "a rough fix does not replace another", outcome{tablet, 100}, func(c *caller) {
		c.fix(phone, 0, rough)
		c.fix(tablet, 100, rough)
		c.fix(phone, 0, rough)
	}},
	{"arrived-last", "a move ends her choice of the desktop", outcome{phone, 150}, func(c *caller) {
		c.fix(phone, 0)
		c.choosePage(10)
		c.fix(phone, 150, driving)
	}},
	{"no-rule", "two apps that move side by side do not alternate", outcome{tablet, 100}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 10)
		c.fix(tablet, 100, driving)
		c.fix(phone, 200, driving)
	}},
	{"leader-moving", "the tablet leaves while the phone reports its own way", outcome{phone, 100}, func(c *caller) {
		c.fix(tablet, 0)
		c.fix(phone, 10)
		c.fix(phone, 100, driving)
		c.fix(tablet, -900, driving)
	}},
	{"sets-out", "the app continues a journey after the page has closed", outcome{phone, 600}, func(c *caller) {
		c.fix(phone, 0)
		c.open(page)
		c.fix(page, 10)
		c.fix(page, 100, driving)
		c.close(page)
		c.fix(phone, 600, driving)
	}},
	{"sets-out", "the app continues a journey of which the tablet has rough fixes", outcome{phone, 600}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 10)
		c.fix(tablet, 100, driving, rough)
		c.fix(phone, 600, driving)
	}},
	{"sets-out", "she leaves after the tablet has sent a stray fix", outcome{phone, -900}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, 10)
		c.fix(tablet, 900)
		c.fix(phone, -900)
	}},
	{"sets-out", "she leaves with one of two carried devices", outcome{phone, 4000}, func(c *caller) {
		c.drive(phone, 0, school)
		c.drive(tablet, school+10, school+100)
		c.fix(phone, 4000)
	}},
	{"sets-out", "she takes the tablet while the phone is off", outcome{tablet, 900}, func(c *caller) {
		c.fix(tablet, 0)
		c.drive(phone, school, 0)
		c.pass(hour)
		c.fix(tablet, 900)
	}},
	{"left-behind", "one fix does not count for a tablet that she has left before", outcome{phone, 0}, func(c *caller) {
		c.leaveTablet()
		c.drive(phone, school, 0)
		c.pass(hour)
		c.fix(tablet, 900)
	}},
	{"travels-ahead", "one fix without a speed is further along the road", outcome{phone, 4200}, func(c *caller) {
		c.drive(phone, 0, school)
		c.fix(tablet, school+10)
		c.fix(tablet, 3600, driving)
		c.pass(3 * minute)
		c.fix(phone, 4200)
	}},
	{"departed-last", "a move that began before her choice ends it", outcome{tablet, -900}, func(c *caller) {
		c.drive(tablet, -3000, 0)
		c.drive(phone, 0, school)
		c.fix(tablet, 0)
		c.still(phone)
		c.lead(phone)
		c.fix(tablet, -900)
		c.fix(tablet, -900)
	}},
	{"left-behind", "a move that may predate the leader's does not count", outcome{phone, school}, func(c *caller) {
		c.fix(tablet, 0)
		c.drive(phone, 0, school)
		c.pass(hour)
		c.fix(tablet, -900)
		c.fix(tablet, -900)
	}},
	{"no-rule", "one stray fix does not end her choice of an open page", outcome{page, 5000}, func(c *caller) {
		c.fix(phone, 0)
		c.choosePage(5000)
		c.fix(phone, 0)
		c.fix(phone, 900)
	}},
	{"no-rule", "a phone that has been on all the time does not return", outcome{page, 5000}, func(c *caller) {
		c.fix(phone, 0)
		c.open(page)
		c.fix(page, 5000)
		c.close(page)
		c.still(phone)
	}},
	{"no-rule", "only her usual device returns", outcome{page, 5000}, func(c *caller) {
		c.fix(phone, 0)
		c.fix(tablet, -3000)
		c.pass(hour)
		c.open(page)
		c.fix(page, 5000)
		c.close(page)
		c.still(tablet)
	}},
	{"no-rule", "her usual device does not return while the page is open", outcome{page, 5000}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(hour)
		c.open(page)
		c.fix(page, 5000)
		c.still(phone)
	}},
	{"no-rule", "an open page can still correct its stray fix", outcome{page, 4000}, func(c *caller) {
		c.drive(phone, 0, school)
		c.open(page)
		c.fix(page, school+100)
		c.fix(page, 4000)
		c.still(phone)
	}},
	{"left-behind", "a stray fix does not return her to a phone that was elsewhere", outcome{tablet, 4400}, func(c *caller) {
		c.drive(phone, 0, school)
		c.drive(tablet, school+10, 3500)
		c.fix(tablet, 4400)
		c.pass(hour)
		c.still(phone)
	}},
	{"left-behind", "a stray fix of the tablet at home hits her spot", outcome{phone, 900}, func(c *caller) {
		c.fix(tablet, 0)
		c.drive(phone, 0, 900)
		c.fix(tablet, 0)
		c.fix(tablet, 950)
	}},
	{"no-rule", "a still does not undo a short trip", outcome{tablet, 3500}, func(c *caller) {
		c.drive(phone, 0, school)
		c.drive(tablet, school+10, 3500)
		c.pass(hour)
		c.still(phone)
	}},
	{"left-behind", "a new fix shows that the phone has missed a short trip", outcome{tablet, 3500}, func(c *caller) {
		c.drive(phone, 0, school)
		c.drive(tablet, school+10, 3500)
		c.fix(phone, school)
	}},
}
