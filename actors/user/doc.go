// Package user is the actor of one user: fixes, friends, the view of who is
// near, sharing, devices. State is its Core.
//
// It is a part of the server. Applications must not import it, because any release may change it.
//
// How it works. A user and each friend who is online tell each other where they
// are, as Told messages between their actors, and only when it matters (quiet
// zones, owe.go). Each decides alone who is in its own view, from its own
// position and from what the friends told (view.go). A friend who is offline
// takes no memory. A user who comes online reads all friendships from the store, with
// how each of the two shares, and greets the friends who are online with a Hello that
// holds the row (sync.go). So a friendship is read once. A friend's actor that knows of a
// change since that reading asks the store before it answers, so that nobody is told
// anything on an outdated permission.
//
// Invariants, at rest (no message under way) unless said otherwise:
//
//	U1  A friend is in the view iff both share as Mutual asks, or the friend did
//	    within Grace, both have a position, the friend's last report holds (model.StateAt: for StaleAfter,
//	    or longer if their device reports seldom), and the friend is
//	    clearly within the viewer's radius, or was in the view already and is not
//	    clearly beyond it (near.go).
//	U2  Every change of the view is pushed to every connection, in order; a full
//	    view replaces what was there. `entered` stands on transitions only.
//	U3  Always: no Told with a position goes to somebody with whom the user does
//	    not share, and none before the store said who the friends are.
//	U4  Always: to a friend with `area`, every position told is a centre of
//	    presence.AreaGrid, without speed and heading. It states an accuracy only if that is
//	    coarse, in whole kilometres. What such a friend's
//	    clients are shown is a function of the told cell and of what the user
//	    reported until the last tick (presence.AreaTick): no report has an effect of
//	    its own. Who rests is told in one cell, the same each time that they come
//	    there, also after a restart (model.Whereabouts).
//	U5  Always: a user is told nothing about somebody farther away than the quiet
//	    zone demands, and no pair within either exit radius is unknown to either.
//	U6  Only a fix that is newer than the device's last one moves the user, and it keeps
//	    its own time. Of a backlog only the newest fix does, after the newest
//	    precise or good one if it is coarse or rough.
//	    A clock that was ahead and is set right makes no fix look old. A device
//	    that says that it rests keeps the user present where they are; where that
//	    is not known, they are where the device says, however long it has known.
//	U7  The position that is shown decides who is near, with its accuracy if that is coarse.
//	    No accuracy keeps a friend more than maxExtension beyond the radius. A rough fix that
//	    agrees with a recent good one is deferred, and only keeps the user present.
//	U8  A fix that would need more than MaxSpeed counts only when the next one
//	    agrees with it (a rough one does not by repeating it), or when JumpHold passes
//	    without one that disagrees. In the second case it is unconfirmed, and no change
//	    of distance is published. A coarse one is unconfirmed in the same way, but does not wait.
//	U9  Friends see a user leave at most once for each time they saw them enter:
//	    not when one of several devices leaves, not within Grace.
//	    Without LastKnown, they cannot tell who hides from who goes offline.
//	U10 Things told by one user take effect in the order of their Version,
//	    settings of one friendship in the order of their Rev, however they arrive.
//	U11 Resync repairs whatever was lost, and changes nothing when nothing was.
//	U12 A share ends at its end, without anybody sending anything.
//	U13 Memory: 16 bytes per dormant friend and 56 per other friend online, at most
//	    MaxConns connections, MaxDevices devices and MaxWaiting introductions.
//	U14 With Cached: every report that moves the user, and every still, writes its
//	    entry, and friends are looked for only after an entry was written. The
//	    session's end takes the entry back, unless a later session has it
//	    (Superseded) or the instance was declared dead (Fenced): then the user goes
//	    without signing off. No Superseded ends a session that is as late as
//	    the one it speaks of, whenever it arrives.
//	U15 Friends may live at several nodes. What a link loses (LinksBroke) and a node
//	    that dies (NodesDied) changes no view at rest. Whoever was there is seen for a
//	    grace longer, and on if they come back elsewhere within it.
//	U16 With Published: who applies what the user's actors publish, in order, has the
//	    user's view. The end of a session publishes that nobody is near, unless the
//	    user is handed over (U14). A pair with an unconfirmed position lags behind (U8).
//	U17 Only package position moves the user. A new session continues with the stored
//	    devices before it tells anybody a position.
//	U18 A radius ends with the connection that requested it; after the last
//	    connection, within Grace.
//	U19 With Far: a connection that watches has a pin for each friend who shares and
//	    whom only distance or uncertainty keeps out of the view. Quiet zones (U5) are suspended
//	    towards a user who watches, and towards nobody else.
//	U20 Always, with Feed: the feed gets no more than the share with everyone allows, and
//	    nothing before the store has said what that is. A narrower share or an erasure
//	    withdraws what is queued. Guests are not published.
//	U21 With Cached: a greeting is repeated until the friend answers or is known to be
//	    offline. Neither that nor a lost message causes all friendships to be read.
//	U22 A session that is handed over with its friends continues without a read, and
//	    neither its view nor what `area` friends are shown changes.
//	U23 Places and the feed use only precise fixes, and a coarse one changes no resting place.
//	    Strangers keep the cell of the last precise fix until a coarse one rules it out.
//	U24 With LastKnown: a friend who is neither in the view nor has a live pin stays in
//	    the far list with the last position that the viewer was allowed to see during
//	    this friendship. A hide withholds it once Grace has passed, and nothing that the
//	    friend reports while hiding changes it.
//	U25 Only fixes of the device that moved last move the user into or out of a
//	    place, and none that is restored after a crash. A user without a watchlist does no
//	    work for alerts.
//	U26 Always: a position that was taken under a restriction is not shown more precisely after
//	    its end, except as the current position of an SOS. A still of its device takes it again.
//	    Nor does it decide who is near, which fix waits, or which crossings the restricted friends are told:
//	    the first report after the end restarts the position (restart.go).
//	U27 U10 and U25 hold for friendships, shares and sessions of any age, and across gaps in
//	    revisions (revisions.go).
//	U28 Always: a position that was older than StaleAfter on arrival reaches only friends who could
//	    see the user when it was taken, and brings nobody into a view once it is stale (late.go).
//	U29 For a user who was cut off, Grace counts from Crowded if that is later. This never keeps a
//	    session beyond StaleAfter from its last report, and never delays a hide (crowded.go).
//	U30 With Cached: the actor withdraws a friend's position after NodesUnreachable, or at the deadline
//	    of an unanswered greeting (unanswered.go). A cache entry does not prevent that. A late or lost
//	    NotShared takes effect when a SignedOff would have (hiding.go).
//	U31 Only this package chooses the position and the area of an SOS (sos.go). The area may also
//	    change between ticks, at moments that no friend can choose (sosarea.go). A friend's actor
//	    relays no SOS at an older position than it shows (sosnotice.go).
//
// With Cached, the location cache tells other nodes where to find a user. Its entry has the
// position only as precisely as the user shares it with everyone, or none (see entry.go), and
// is never shown to a client.
package user
