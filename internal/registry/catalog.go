package registry

// Commands returns the zero value of each command that a node issues, so that metrics by
// command can start at 0.
func Commands() []Command {
	return []Command{
		Register{},
		Beat{},
		Reassert{},
		Leave{},
		Deregister{},
		Acquire{},
		Renew{},
		Resign{},
		List{},
		Votes{},
		Sweep{},
		LookRooms{},
		ScanPeers{},
		ScanIndex{},
		Buried{},
		Claim{},
		Reap{},
		Mend{},
		Finish{},
		Bury{},
		Publish{},
		Look{},
		Join{},
		Nudge{},
		Probe{},
		Pin{},
		Release{},
		UpsertPeer{},
		DeletePeer{},
	}
}
