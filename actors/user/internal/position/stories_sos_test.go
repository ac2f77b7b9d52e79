package position_test

// sosStories are those in which the user sends an SOS.
var sosStories = []story{
	{"sos-request", "she sends it from the tablet at home", outcome{tablet, 0}, func(c *caller) {
		c.leaveTablet()
		c.sos(tablet)
	}},
	{"sos-request", "an app's still counts", outcome{tablet, 0}, func(c *caller) {
		c.fix(tablet, 0)
		c.drive(phone, 0, school)
		c.sos(tablet)
		c.still(tablet)
	}},
	{"sos-request", "so does a page's, against a tablet that she cannot have reached", outcome{page, 0}, func(c *caller) {
		c.open(page)
		c.fix(page, 0)
		c.fix(tablet, 4500)
		c.sos(page)
		c.still(page)
	}},
	{"behind-during-sos", "otherwise a page's still does not", outcome{phone, school}, func(c *caller) {
		c.open(page)
		c.fix(page, 0)
		c.drive(phone, 0, school)
		c.sos(page)
		c.still(page)
	}},
	{"coarse-leader", "the phone knows better than the laptop that sent it", outcome{phone, 0}, func(c *caller) {
		c.fix(phone, 0)
		c.open(page)
		c.sos(page)
		c.fix(page, 9000, coarse)
		c.fix(phone, 0)
	}},
	{"manual-during-sos", "somebody sets her position by hand", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.sos(phone)
		c.fix(tablet, 5000, byHand)
	}},
	{"unknown-during-sos", "only the tablet reports after a restart", outcome{phone, noPosition}, func(c *caller) {
		c.fix(tablet, 0)
		c.fix(phone, 10)
		c.sos(phone)
		c.restartWithoutHistory()
		c.fix(tablet, 0)
	}},
	{"unknown-leader", "only the carried phone reports after a restart", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.open(page)
		c.sos(page)
		c.fix(page, school+100)
		c.restartWithoutHistory()
		c.fix(phone, school)
	}},
	{"new-during-sos", "her laptop is opened at home, away from the sender", outcome{phone, school}, func(c *caller) {
		c.fix(phone, school)
		c.sos(phone)
		c.open(page)
		c.fix(page, 0)
	}},
	{"new-during-sos", "her laptop is opened at home, away from the carried phone", outcome{phone, school}, func(c *caller) {
		c.drive(phone, 0, school)
		c.sos("watch")
		c.open(page)
		c.fix(page, 0)
	}},
	{"new-at-same-spot", "she opens the page on the phone", outcome{page, school + 100}, func(c *caller) {
		c.drive(phone, 0, school)
		c.sos(phone)
		c.open(page)
		c.fix(page, school+100)
	}},
	{"leader-never-moved", "her phone replaces a tablet that has never moved", outcome{phone, school}, func(c *caller) {
		c.fix(tablet, 0)
		c.sos("watch")
		c.fix(phone, school)
	}},
	{"sets-out", "one fix of a recently opened page counts", outcome{page, 900}, func(c *caller) {
		c.open(page)
		c.fix(page, 0)
		c.drive(phone, school, 0)
		c.sos(phone)
		c.fix(page, 900)
	}},
	{"chosen-leader", "one fix of a tablet that has rested for a day does not", outcome{phone, 0}, func(c *caller) {
		c.fix(tablet, 0)
		c.pass(24 * hour)
		c.drive(phone, school, 0)
		c.sos(phone)
		c.fix(tablet, 900)
	}},
	{"behind-during-sos", "somebody picks up the tablet at home", outcome{phone, school}, func(c *caller) {
		c.leaveTablet()
		c.sos(phone)
		c.fix(tablet, -600, driving)
	}},
	{"departed-last", "that tablet counts once the phone is stale", outcome{tablet, -600}, func(c *caller) {
		c.leaveTablet()
		c.sos(phone)
		c.pass(2 * hour)
		c.fix(tablet, -600, driving)
	}},
	{"behind-during-sos", "nor if the page that sent a rough fix was last precise at home", outcome{page, 2000}, func(c *caller) {
		c.ByCells = true
		c.open(page)
		c.fix(page, 0)
		c.close(page)
		c.leaveTablet()
		c.pass(hour)
		c.open(page)
		c.sos(page)
		c.fix(page, 2000, rough)
		c.close(page)
		c.still(tablet)
	}},
	{"behind-during-sos", "it does not count while it rests", outcome{phone, school}, func(c *caller) {
		c.leaveTablet()
		c.sos(phone)
		c.pass(2 * hour)
		c.fix(tablet, 0)
	}},
	{"chosen-leader", "she locks the screen, away from her other phone", outcome{page, 5000}, func(c *caller) {
		c.drive(phone, 0, school)
		c.open(page)
		c.sos(page)
		c.fix(page, 5000)
		c.close(page)
		c.still(phone)
	}},
	{"chosen-leader", "she locks the screen 200 m from the tablet at home", outcome{page, 200}, func(c *caller) {
		c.fix(tablet, 0)
		c.open(page)
		c.drive(page, 0, 200)
		c.sos(page)
		c.close(page)
		c.still(tablet)
	}},
	{"behind-during-sos", "somebody picks up a tablet that has only sent stills", outcome{phone, 500}, func(c *caller) {
		c.fix(tablet, 0)
		c.drive(phone, 0, 500)
		c.still(tablet)
		c.sos(phone)
		c.fix(tablet, -600, driving)
	}},
	{"no-rule", "she locks the screen, and the tablet beside her sends a stray fix", outcome{page, 0}, func(c *caller) {
		c.fix(tablet, 0)
		c.pass(24 * hour)
		c.open(page)
		c.drive(page, school, 0)
		c.sos(page)
		c.fix(tablet, 0)
		c.close(page)
		c.fix(tablet, 900)
	}},
	{"leader-strayed", "the page that sent it ends with a distant stray fix, and then the SOS ends", outcome{phone, school}, func(c *caller) {
		c.restBesidePage()
		c.sos(page)
		c.fix(page, school+2200)
		c.close(page)
		c.fix(phone, school)
		c.SOS = false
		c.still(phone)
	}},
	{"chosen-leader", "that fix stays until then, since it may be right", outcome{page, school + 2200}, func(c *caller) {
		c.restBesidePage()
		c.sos(page)
		c.fix(page, school+2200)
		c.close(page)
		c.fix(phone, school)
	}},
	{"usual-device-returns", "a borrowed phone ends with a stray fix, and hers is switched on after the SOS", outcome{phone, school}, func(c *caller) {
		c.strayOnBorrowedPhone()
		c.SOS = false
		c.pass(hour)
		c.fix(phone, school)
	}},
	{"usual-device-returns", "hers is switched on somewhere else", outcome{phone, -school}, func(c *caller) {
		c.strayOnBorrowedPhone()
		c.SOS = false
		c.pass(hour)
		c.fix(phone, -school)
	}},
	{"usual-device-returns", "hers is switched on before the SOS ends", outcome{phone, school}, func(c *caller) {
		c.strayOnBorrowedPhone()
		c.fix(phone, school)
		c.SOS = false
		c.still(phone)
	}},
	{"travels-ahead", "she drives on with a borrowed phone, and hers is switched on at a new spot", outcome{phone, -600}, func(c *caller) {
		c.drive(phone, school, 0)
		c.driveWithBorrowedPhone()
		c.SOS = false
		c.fix(phone, -600)
	}},
	{"travels-ahead", "that counts during the SOS too", outcome{phone, -600}, func(c *caller) {
		c.drive(phone, school, 0)
		c.driveWithBorrowedPhone()
		c.fix(phone, -600)
	}},
	{"travels-ahead", "after the SOS, hers need not have moved before", outcome{phone, -600}, func(c *caller) {
		c.fix(phone, 0)
		c.driveWithBorrowedPhone()
		c.SOS = false
		c.fix(phone, -600)
	}},
	{"behind-during-sos", "during it, that may be a laptop at home with a stray fix", outcome{page, 2000}, func(c *caller) {
		c.fix(tablet, 0)
		c.driveWithBorrowedPhone()
		c.fix(tablet, -600)
	}},
	{"behind-during-sos", "her phone does not count if it is where it was", outcome{page, 2000}, func(c *caller) {
		c.drive(phone, school, 0)
		c.driveWithBorrowedPhone()
		c.fix(phone, 0)
	}},
	{"behind-during-sos", "nor if it has reported from there meanwhile", outcome{page, 2000}, func(c *caller) {
		c.drive(phone, school, 0)
		c.driveWithBorrowedPhone()
		c.fix(phone, 0)
		c.fix(phone, -600)
	}},
	{"behind-during-sos", "nor if a tablet that has kept reporting sends a stray fix", outcome{page, 2000}, func(c *caller) {
		c.drive(tablet, school, 0)
		c.driveWithSOSPage()
		c.fix(tablet, -600)
	}},
	{"travels-ahead", "after the SOS, it is enough that the previous spot of her carried phone is not known", outcome{phone, -600}, func(c *caller) {
		c.drive(phone, school, 0)
		c.restartWithoutHistory()
		c.driveWithBorrowedPhone()
		c.SOS = false
		c.fix(phone, -600)
	}},
	{"behind-during-sos", "during it, that phone may have stayed at home", outcome{page, 2000}, func(c *caller) {
		c.drive(phone, school, 0)
		c.restartWithoutHistory()
		c.driveWithBorrowedPhone()
		c.fix(phone, -600)
	}},
	{"travels-ahead", "her phone returns from a distant stray fix as she leaves", outcome{phone, -400}, func(c *caller) {
		c.drive(phone, -school, 0)
		c.fix(phone, 3500)
		c.fix(phone, 3500)
		c.pass(5 * minute)
		c.open(page)
		c.sos(page)
		c.drive(page, 200, 0)
		c.still(phone)
		c.fix(phone, -400)
	}},
	{"leader-strayed", "hers has never moved, and was switched off beside the borrowed one", outcome{phone, school}, func(c *caller) {
		c.fix(phone, school)
		c.open(page)
		c.sos(page)
		c.fix(page, school)
		c.pass(step)
		c.fix(page, school+2200)
		c.close(page)
		c.SOS = false
		c.pass(hour)
		c.fix(phone, school)
	}},
	{"sets-out", "she locks the screen, and walks back past her app's last proven spot", outcome{phone, 520}, func(c *caller) {
		c.fix(phone, 0)
		c.pass(5 * minute)
		c.fix(phone, 500, driving)
		c.pass(15 * minute)
		c.fix(phone, 900)
		c.open(page)
		c.sos(page)
		c.fix(page, 900)
		c.close(page)
		c.pass(5 * minute)
		c.fix(phone, 520, driving)
	}},
	{"travels-ahead", "her phone moves, away from the sender", outcome{phone, -900}, func(c *caller) {
		c.fix(phone, 0)
		c.open(page)
		c.sos(page)
		c.fix(page, 5000)
		c.fix(phone, -900)
		c.fix(phone, -900)
	}},
}

// strayAndReturn lets a page beside the phone send a distant stray fix, while the phone rests. The page
// then sends a right fix, and closes.
func (c *caller) strayAndReturn(north float64) {
	c.open(page)
	c.fix(page, north+10)
	c.pass(5 * minute)
	c.fix(page, north+3000)
	c.still(phone)
	c.fix(page, north+10)
	c.close(page)
}

// strayOnBorrowedPhone has her send an SOS from a page at school, while her phone is off and its last spot
// is not known. The page ends with a distant stray fix.
func (c *caller) strayOnBorrowedPhone() {
	c.fix(phone, 0)
	c.pass(hour)
	c.restartWithoutHistory()
	c.open(page)
	c.sos(page)
	c.fix(page, school)
	c.pass(step)
	c.fix(page, school+2200)
	c.close(page)
}

// driveWithBorrowedPhone is driveWithSOSPage after her own phone has been off for an hour.
func (c *caller) driveWithBorrowedPhone() {
	c.pass(hour)
	c.driveWithSOSPage()
}

// driveWithSOSPage has her send an SOS from a moving page, which then closes.
func (c *caller) driveWithSOSPage() {
	c.open(page)
	c.sos(page)
	c.fix(page, 2200, driving)
	c.fix(page, 2000, driving)
	c.close(page)
	c.pass(6 * minute)
}

// restBesidePage leaves the phone leading at school, beside an open page that has never moved.
func (c *caller) restBesidePage() {
	c.drive(phone, 0, school)
	c.open(page)
	c.fix(page, school+100)
	c.fix(phone, school)
	c.pass(5 * minute)
}

// driveOnWithPage lets the phone lead a journey, on which an open page has the last fix.
func (c *caller) driveOnWithPage() {
	c.open(page)
	c.fix(page, 0)
	c.fix(phone, 0)
	c.fix(phone, 300, driving)
	c.fix(page, 600, driving)
	c.fix(phone, 900, driving)
	c.fix(page, 1500, driving)
}

// driveOnWithRoughFix lets the phone end a journey with a rough fix. A page that has come along then sends a good one.
func (c *caller) driveOnWithRoughFix() {
	c.fix(page, -school)
	c.drive(phone, -school, 0)
	c.fix(phone, 1000, rough)
	c.pass(6 * minute)
	c.open(page)
	c.drive(page, 1200, 1400)
	c.pass(3 * minute)
}
