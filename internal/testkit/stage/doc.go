// Package stage plays the history of a whole cluster in one test, from a Plan:
// the real instance, reaper and ledger of each node under a random workload of
// rooms, with a model of Redis and a model of gossip, and everything that can go
// wrong with them. A judge that knows what is true looks at every change of Redis
// as it is made, and at everything once it has come to rest.
//
// A Plan is data. A random one follows from a seed (Random); one that fails is
// made smaller (Shrink), and kept under testdata/plans to be played for ever.
//
// The numbered properties, and where each is checked:
//
//	 1  at each deletion: a reaper deletes only what is stamped with a tombstone's
//	    instance; at each claim: whoever is claimed does not serve
//	 2  at each change by a reaper: the lease is its token's; terms rise
//	 3  at each change by a reaper: nobody has taken the lease since
//	 4  at the end, for T exactly in TestScenarios, and while others are in trouble
//	    in TestLastingFaults: nothing names the dead; no sweep finds orphans unless
//	    data was lost
//	 5  at each change: none is made in the name of a tombstone's instance, nor is
//	    one registered again whose last beat is F old
//	 6  at each registration: epochs rise; each second: the older of two learns it
//	 7  at each pin and grant: nobody else serves the room, by their own clock; not for
//	    90 s after Redis TIME has leapt, by which a pin's takeover goes
//	 8  at each change of owner: the reason, by Redis and by what is true
//	 9  at each change by an owner: it touches nothing of others but what a guest
//	    who came over has left, and nothing of a tenure of a room, or of a coming of
//	    a guest, that was begun after it was sent
//	10  when a command is begun: not after an error, not within G of an outage
//	11  at each claim: the age of the last beat in true time, whatever clocks say
//	12  the same; and the last two publications of every fresh observer; whoever
//	    claims sees all that beat, and whoever is claimed has answered no probe
//	13  the same: F and W have passed since the last beat, and W since the leader's
//	    own gossip last showed it alive
//	14  at each claim: those of one leader within W; at the end: the brake is off
//	15  at the end: rows, indexes and pointers agree, a guest is one peer
//	16  TestPurge_from_every_crash_point
//	17  when a command is begun: how many items; its time: redisbridge
//	18  redisbridge
//	19  each second: somebody leads, within L and a poll of its being possible
//	20  each second: whoever runs has beaten within two heartbeats, and its reaper
//	    has begun a cycle
//	21  at each deletion of a peer: its departure was written
//	22  when an instance has retired: nothing names it
//	23  at the end: registry, gossip, rooms and what the nodes remember agree
//	24  node: without Redis no reaper is started
//	25  at each reading of a room: nothing is shown of the dead
//
// That the judge would notice is tested too: TestMutants takes one safeguard
// after the other out of the reaper, the instance, the ledger or the model, and each
// time a history or a scenario must fail.
//
// Where data was lost, or appeared from nowhere, what cannot hold is not asked
// for: 4 (orphans) at all, 7 and 6 until every owner has heard
// of it, the pointers of 15 if single keys went.
//
// Lateness is a fault (hang): what is sent may be carried out when nobody waits for
// it any more, up to 40 s later, when its sender has pinned the room again; or at
// once, and again then; or never.
package stage
