// Package roomactor connects a room with the actor that an application runs in it. A Driver is
// part of the room's Core. The application's Core runs in an actor of its own, inside Wrap.
//
//	room ── Driver ──delivery──► Wrap ── application's Core
//	          │  ▲                 │
//	    store ◄┘  └─────report─────┘
//
// The Driver delivers events in rounds, and begins one only when the previous one was handled.
// Positions are compared at that moment, so a slow actor gets only the newest.
//
// Invariants:
//
//	D1 The Core steps only while the room has its grant or has ended. RoomBegan is its first message.
//	D2 Requests are carried out by the room, one at a time and in order. A Result without an
//	   error means that the store has accepted the request under the room's tenure.
//	D3 A deadline or an erasure stays in the store until the requests of the Step that handled
//	   it have been carried out, and while a refused save has not been replaced.
//	D4 The room never waits for the actor. If the actor falls behind by maxQueued bytes, or a
//	   full mailbox loses a delivery or a report, the actor is restarted.
//	D5 Memory: maxQueued bytes of events, MaxMessages handled messages, maxPending bytes of
//	   requests, maxErased erasures.
//	D6 With Keep, a save records the last message handled, and each life of the actor begins with
//	   the later ones. A replayed Step does not repeat effects that are recorded as carried out.
//	D7 A restart loses no event whose Step has not begun. A message that causes a panic is skipped.
//	D8 Every refusal, panic and overflow becomes a Fault, which contains nothing that peers sent.
//	D9 Once its Gate is closed, the Core sees no further question.
package roomactor
