// Package protocol has the kinds, messages and effects of the location server's actors. They
// know each other only by these.
//
// Commands are imperative, and facts are in the past tense. No message prints a position.
//
//	message        from                      to    delivery
//	Attach         gateway                   user  once; starts the actor
//	Detach         gateway                   user  once
//	Report         gateway (socket or HTTP)  user  once per batch; starts the actor
//	Rest           gateway                   user  at most once, repeated by the client
//	TakeLead       gateway, alert service    user  once
//	SetRadius      gateway                   user  once
//	WatchSelf      gateway                   user  once, after Attach
//	WatchExposure  gateway                   user  idempotent, after Attach
//	WatchAbsent    gateway                   user  once, after Attach
//	WantState      gateway                   user  once per short room event
//	WatchFar       gateway                   user  once, after Attach
//	SetView        gateway                   user  once, after Attach
//	ListFriends    gateway                   user  once, answered by Reply
//	SaveLastKnown  node                      user  idempotent
//	AskPosition    alert service             user  once, answered by Reply
//	WatchlistChanged  change log             user  idempotent
//	Subscribe      user                      user  repeated, ordered by Version
//	Subscribed     user                      user  answer to Subscribe
//	ShareChanged   change log                user  at least once, ordered by Rev
//	Lifted         change log                user  idempotent; before the wider choice
//	FriendChanged  change log                user  at least once, ordered by Rev
//	Erased         change log                user  at least once
//	LockedOut      node                      user  at least once
//	Noticed        change log                user  once, in order
//	Told           user                      user  at most once, ordered by Version; repaired by a greeting
//	Hello          user                      user  as its Told; its row is ordered by Rev
//	FriendsLoaded  store                     user  answer to LoadFriends
//	FriendLoaded   store                     user  answer to LoadFriend
//	Remembered     store                     user  answer to Remember
//	Located        directory                 user  answer to Locate
//	Superseded     cache                     user  idempotent by Session
//	Claimed        node                      user  once per claim; starts the actor
//	HandOver       node                      user  idempotent by Session; answered by Reply
//	Offer          node                      user  answered by Reply
//	Displaced      user                      user  at most once, ordered by Version
//	CacheLost      cache                     user  idempotent
//	Renew          node                      user  periodic
//	Closing        node                      user  once
//	Fenced         instance                  user  once
//	SeeStrangers   gateway                   user  once
//	Estranged      change log                user  once
//	Permitted      store                     user  answer to Permit
//	LookAround     user                      mirror  at most once, repeated; starts the actor
//	Surroundings   mirror                    user  answer to LookAround
//	Appear         user                      cell  at most once, repeated each tick; starts the actor
//	Disappear      user                      cell  at most once, ordered by Session
//	ShowCrowd      mirror                    cell  at most once, repeated
//	CrowdShown     cell                      mirror  answer to ShowCrowd, in parts; the host's if there is no such cell
//	Resync         cache, change log, node   user  idempotent
//	LinksBroke     links                     user  idempotent
//	NodesUnreachable  links                  user  idempotent
//	NodesDied      gossip                    user  idempotent
//	Done           whoever carries out Do    instance, reaper  once per Do, unless the node ends
//	Stood          instance, node            reaper, ledger  each time that it stands otherwise
//	Nudged         gossip                    instance  at most once
//	Drain          node                      instance  idempotent
//	Retire         node                      instance, reaper, ledger  once; answered by Reply when all is given back
//	Review         webhooks                  user  idempotent; answered by Reply
//	Join           room service              user  once, ordered by Visit
//	Quit           room service              user  once, ordered by Visit
//	HideIn         room service              user  once
//	Withdrawn      change log                user, room  once, in order; rooms also read the store
//	SeePeers       room service              user  once, answered by Reply
//	News           room                      user  in order; a lost one is detected by Seated
//	Enter          user                      room  repeated, ordered by Visit; starts the actor
//	Seated         room                      user  answer to Enter
//	Answered       room                      user  at most once; answer to Say and Signal
//	StaysChanged   room service              user  idempotent
//	FindRoom       user                      ledger  repeated until answered
//	RoomFound      ledger                    user  answer to FindRoom
//	Grant          ledger                    room  at each heartbeat; the newest counts
//	Placed         user                      room  at most once, ordered by Visit; the newest counts
//	CurbsChanged   user                      room  idempotent
//	Part           user                      room  once, ordered by Visit
//	Forget         change log, user          room  idempotent
//	RoomChanged    room service              room  idempotent by Rev
//	CloseRoom      room service              room  idempotent
//	Greet          room                      user  idempotent
//	Say            room service, user        user, room  once, answered by Reply
//	Signal         room service, user        user, room  once, answered by Reply
//	Consulted      store                     room  answer to Consult
//	Roll           room                      ledger  at most once, in full each time
//	Inspect        gateway, admin            any   once, answered by Reply
//
// An actors.Begin starts the instance and the reaper. A room exchanges actors.RoomBegan and
// actors.RoomEvent with an application's actor. Across nodes, both ends learn of a lost message by a Resync.
package protocol
