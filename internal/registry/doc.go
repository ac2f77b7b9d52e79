// Package registry is the vocabulary of life and death in a cluster: which
// instances there are, what one may ask of Redis, of gossip and of a peer, and
// what they answer. It is data only; who decides is actors/instance and
// actors/reaper, who carries out is redisbridge.
//
//	Life         one incarnation of a node: name, epoch and boot id
//	Beat         an instance says that it lives; refused once it is being reaped
//	Fenced       told to stop: the epoch is dead, or a newer one is there
//	Paused       no beat was acknowledged for Config.TTL: it serves no room
//	Fresh/stale  the last beat is younger/older than Config.Stale, by Redis TIME
//	Lease        who may reap; a random token per term
//	Claim        the verdict on a dead instance, durable: a tombstone
//	Tombstone    says for a day that an instance is dead
//	Reap         delete what is stamped with a dead instance
//	Stamp        the instance that stands in a row as its owner
//	Marker       a value in Redis; if it is gone, data was lost
//	Pin          which instance owns a room
//	Tenure       a life's owning of a room, from Pin to the end; it has an epoch
//	Peer, guest  one participant of a room, and the person behind it
//
// All times from Redis are presence.Millis of its TIME, never of a client.
//
// # What is late
//
// A command may be carried out long after its sender has given it up, and more
// than once: it was sent again, its sender stood still, it waited in a queue. So
// each says which life, which tenure or which version it is of, and Redis compares
// that in the same step. What a late one may change:
//
//	command      of another life, or of one     of an earlier tenure, or        of the same tenure,
//	             that is over                   version, of the same life       or version
//	Register     begins a life for who is gone: see below
//	Pin          Denied if it is over; another  nothing: OK with the epoch that a room that nobody owns
//	             lives: Held                    stands, if that is after After  becomes its own; see Index
//	Release      Denied; Changed: owner         Changed: Epoch                  nothing: Changed
//	UpsertPeer   Denied; Changed: Version       Changed: Version of the guest's one that has left is back;
//	                                            peer, and of the peer; Missing: see Index
//	                                            Epoch before the room was made
//	DeletePeer   Denied; Changed: owner         Changed: Version                nothing: Missing
//	Reap         NotLeader: Token; Changed: it compares each row's owner, who is dead for good
//	Mend         NotLeader: Token; it compares entry and row in one step
//
// A Register that comes only after its process was killed and started anew takes the
// name from who runs now: that one is fenced by what looks like a second process, and
// ends. It takes a Redis that stands still over both starts; whoever restarts processes
// that end makes it good.
//
// Epochs rise as long as Redis keeps them, or its TIME goes on. If it loses all its
// data and its TIME is set back, those of one life rise still, by After; an
// UpsertPeer to a room that was there before may then come into the new one.
//
// registrytest has each of these (suite_late.go, and Differ says everything again at
// any time), and internal/testkit/stage has histories of them.
//
// # What an owner does
//
// An owner is whoever keeps rooms and peers for a life: those that its own actors
// run and its own connections hold. It keeps one number for all rooms, the latest:
// the greatest epoch of a room in any Pinned, RoomRow or Page that it was given.
//
// Take a room, free or another's:
//
//  1. Pin with After = the latest, as of sending. Nobody is served before OK, nor
//     unless Standing.Serves. Held: Owner is who serves it. Busy: this node drains.
//     Missing: this life is not in the registry, as after a loss; again once it is
//     Serving. No answer: Pin again. Of two answers the greater epoch counts.
//  2. The peers that the owner before has left stay, and are whose connections hold them.
//  3. Every command has Pinned.Epoch. Changed to one that has the present epoch: the
//     room is another's now; it is dropped, and nothing of it deleted. Changed to one
//     of an earlier epoch means nothing.
//
// Put a peer in: ReadRoom, or the owner's word, gives Epoch; UpsertPeer with a
// Version that is greater each time that the guest comes. Missing: there is no such
// room, or it was lost and made anew: ReadRoom, and again; or this life is not in the
// registry, as after a loss: again once it is Serving, as Pin. Changed: the guest is
// elsewhere by now. A peer that leaves is deleted with the Version that it has. A
// PeerID is one guest's for good, made anew for each that comes: DeletePeer does not say
// whose it is.
//
// Before Release: stop serving. From then on the room is not held, answer or not.
// Release is said again until there is an answer other than Denied. Whoever wants the
// room meanwhile takes it as any other, with After = the latest.
//
// On Standing.Lost, in this order:
//
//  1. At once every room is unsure: it is not served.
//  2. Pin each with After = its epoch. OK: a new tenure, into which nothing comes that
//     is under way of the old one, whether the room was lost or not. The room is served
//     again. Held or Busy: it is dropped.
//  3. UpsertPeer for each peer that is connected, as when it came.
//  4. Index, as below: deletions may have been lost too.
//
// Index, on Lost, once a minute, and before Leave: ScanIndex, rooms and peers, each
// until Next is "". A room that is not held: Release with Epoch = Mark; the reaper deletes
// it once it is empty. One that is held with a lesser epoch than Mark: as on Lost. A peer
// that is not held: DeletePeer with Version = Mark.
// Left alone is what has Mark 0, which the reaper mends, and a room of which a Pin has
// been asked and not answered. The latest is no less than any Mark of a room; Marks of
// peers do not count. No page has more than 2 × MaxPage entries and no other command
// touches more than one room and two peers; 200 rooms and 5 000 peers take about 5 200
// commands when half of it has to go (redisbridge TestOwner measures it), and a
// ReadRoom for each room: a few at a time, so that beats are not held up.
//
// On Paused: nobody is served and nothing is dropped; the next Serving says Lost.
//
// On Fenced, and on a Standing with another Life (superseded, or come back as
// another): all that was kept for the old life is dropped, without a command: it
// would be Denied, and the reaper deletes the rows. Clients are told to come again.
//
// On Draining: no room is taken. Before Leave: all peers are deleted, then all rooms
// given up, then Index until it finds nothing. Deregister is Busy until then.
package registry
