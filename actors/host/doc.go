// Package host runs Cores. A node has a host, and a program can also open one by itself:
//
//	h, err := host.New(host.Spec{
//		Kind: actors.FirstAppKind,
//		New:  func(uint64, time.Time) actors.Core { return new(counter) },
//	})
//	if err != nil {
//		log.Fatal(err)
//	}
//	visits := actors.Address{Kind: actors.FirstAppKind, ID: 1}
//	h.Start(visits, &actors.Begin{})
//	fmt.Println(host.Ask(ctx, h, visits, next{}))
//	fmt.Println(h.Close(ctx))
//
// Each kind of actor is registered with a Spec; docs/actors.md is the overview.
// Outside the benchmarks, this is the only package that imports protoactor.
//
// Sharded kinds run as processes do on the BEAM's schedulers: a shard owns some of a kind's Cores
// for life. Its mailbox carries (id, message) pairs in chunks; what its Cores send to each other goes
// through a queue of its own, and what they send to other shards leaves as chunks at the end of a
// turn. Dedicated actors have a mailbox each (lone). With the trait Registered, a shard or a lone is a
// protoactor actor; workers run all others (scheduler.go). All use the same mailbox, because
// protoactor's own can be reached before they can run and never shrink, and one of them spins.
//
//	Send, Start, Ask ──► mailbox ──► shard.turn ──► Core.Step ──► effects
//	   (any goroutine)      ▲             │ ▲                      │
//	                        │             └─┘ local backlog        ├─► a port.Server
//	   pulse (timers) ──────┤                                      │
//	   pool ────────────────┘◄──────────────── (answers) ──────────┴─► pool ──► services
//
// The host knows nothing of locations. A node builds its own actors in through a port.Server, which
// gives their kinds port.Traits and carries out their effects. Invariants that name users, connections,
// Locate or Do hold with the location server's, package builtin.
//
// Timers stand in hierarchical timing wheels: each shard has one of its own,
// since a timer is set with nearly every message and this way needs no lock; the
// lone actors share one. A single goroutine, the pulse, sleeps until the
// earliest of all.
//
// Invariants:
//
//	H1  Only a starting message or its supervisor starts an actor. What reaches no actor is
//	    dropped and counted. Messages between actors of a node are dropped for
//	    no other reason, except at a full mailbox, counted too; shards with
//	    Backpressure have no bound. Losses are logged with the message's type, the receiver, the
//	    reason and their number, at most once a second.
//	H2  The effects of a Step are applied in order; those of a Step that
//	    panicked are discarded.
//	H3  No two Steps of a Core run at once, and none after its Stop or panic.
//	H4  Messages of one sender to one receiver arrive in order, also while the
//	    receiver stops and starts again. Those from the first starting message
//	    on reach the new life. A forwarded message (H19) can be overtaken.
//	H5  A wheel gives back each timer once, at its tick or at the first look
//	    after it, never before, earliest first.
//	H6  An actor has at most one Timer. Its Tick comes at or after its time,
//	    once; a new Timer replaces it, and the end of the actor cancels it.
//	H7  A panic in a Core ends that actor only. Its connections are closed with
//	    model.Internal. What is logged names functions, never contents.
//	H8  Every Ask ends: by the reply, or with an error at once if there is no
//	    actor, when the actor ends, when the caller's context does, or at Close.
//	    Nothing is kept of it, on either node. A lost link ends it with ErrNoConnection.
//	H9  The answer to LoadFriends, LoadFriend, Locate, Do and Call reaches only the life
//	    of the actor that asked. A full queue is answered with an error. A host that
//	    closes answers only an application's Calls.
//	H10 Locate finds who had an actor when it was asked. Of two users who ask for
//	    each other as soon as they start, at least one finds the other. The Locator
//	    is asked for those who have none. If it fails, or has not answered within
//	    LocateTimeout of the question, the answer is partial: who is here.
//	H11 An idle mailbox, backlog and actor hold no queue memory. The host costs
//	    at most 80 bytes for each user, beside the Core.
//	H12 Over the high-water mark Admit waits, until low water, its context, Close,
//	    or for a Private kind AdmitWait. Send and Start never block.
//	H13 Close finishes what is queued and an application's Calls, asks nobody else outside
//	    meanwhile, ends every goroutine, and may be called again. Send, Start, Ask and
//	    Admit after it do no harm.
//	H14 Every protocol.Counter is a metric.
//	H15 Everyone reaches every user who was there when it was called, spread over
//	    its pace, and nobody who came later.
//	H16 Quiesce returns at a moment without work.
//	H17 Every Do is answered once, unless the host closes: by the Commander, or with
//	    an error if it fails, panics, is not there, or too many wait. Of each kind
//	    of actor at most builtin.Config.Commands are under way, and they begin in order.
//	H18 What Cores send to actors at other nodes leaves in order, starting
//	    messages included: once a turn from a shard, once a Step from a lone actor.
//	H19 What is sent to a kind with a Placer goes to the node that it names, except as
//	    Host.Send says. Only a starting message that a Mover refuses is forwarded, at most
//	    four times.
//	H20 An actor is restarted as its Policy says. Past the restart limit it is stopped
//	    and the failure is escalated once; other actors are unaffected.
//	H21 A Monitor is answered by exactly one Down when its target ends, unless it was
//	    cancelled, the watcher has ended or the host closes. A full mailbox does not lose it.
//	H22 An application's kinds have their own mailboxes, bounds on Asks and workers for Calls.
//	    Deliver never waits for them. One actor cannot use up the Asks of its kind.
//	H23 A tracked message that a host or a link refuses is answered by one Undelivered, to
//	    the life that sent it, also at a full mailbox.
//	H24 A Turn runs at most one turn of one mailbox, and holds none while it waits.
//	H25 Without Spec.Mailbox, an application's mailbox refuses nothing from an application's
//	    actors on this node, below life.Unbounded.Ceiling.
//	H26 A turn that adds to a mailbox beyond its bound is logged, and followed by a pause.
//	H27 A start leaves a shard, or for another node, before anything that could pass its address on.
//	H28 An application's Step that does not return is logged with its stack.
//	H29 A Step that blocks delays a dedicated actor by at most two inspections, and the next Step
//	    gets a fresh now. scheduler.go has the invariants behind this.
//
// The invariants of keyed timers, requests, stashes and children are in internal/actor/life, which runs them.
//
// The supervisor strategies of protoactor are not used, because they restart a whole shard, and their backoff has
// no limit.
package host
