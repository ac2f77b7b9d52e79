package user

// extra holds the state of the features that few users need at a time, so that the others
// pay one pointer for it. Each feature declares its state in its own file, with an empty
// method that covers every field. A feature must therefore reset all its fields when it ends.
type extra struct {
	viewState
	syncState
	greetState
	jumpState
	publishState
	feedState
	radiusState
	entryState
	shareState
	partingState
	roomState
	trailState
	watchlistState // shares a word with handoverState
	handoverState

	meeting     *meeting     // nil = the user does not meet strangers
	far         *farView     // nil = no client watches far friends
	subscribers *subscribers // nil = no friend watches the user
	alerts      *alerts      // nil = there is nothing to watch
	lifts       *lifts       // nil = no restriction has an end that matters
	graces      graceEnds    // nil = the user has not just hidden
}

func (x *extra) empty() bool {
	return x.viewState.empty() &&
		x.syncState.empty() &&
		x.greetState.empty() &&
		x.jumpState.empty() &&
		x.publishState.empty() &&
		x.feedState.empty() &&
		x.radiusState.empty() &&
		x.entryState.empty() &&
		x.shareState.empty() &&
		x.partingState.empty() &&
		x.roomState.empty() &&
		x.trailState.empty() &&
		x.watchlistState.empty() &&
		x.handoverState.empty() &&
		x.meeting.empty() &&
		x.far.empty() &&
		x.subscribers.empty() &&
		x.alerts.empty() &&
		x.lifts.empty() &&
		x.graces.empty()
}

// more returns extra, and allocates it if necessary.
func (s *State) more() *extra {
	if s.extra == nil {
		s.extra = new(extra)
	}
	return s.extra
}

// slim frees extra if no feature uses it.
func (s *State) slim() {
	if s.extra != nil && s.extra.empty() {
		s.extra = nil
	}
}
