// Package actors is the contract between actors and the runtime. The manual is docs/actors.md
// and docs/node-actors.md.
//
// This durable actor reserves a scooter for ten minutes:
//
//	type reserve struct {
//		actors.Returns[bool]
//		Ticket string
//	}
//
//	type scooter struct {
//		actors.Row
//		Ticket string
//	}
//
//	func (s *scooter) Users() []presence.PublicID { return nil }
//
//	func (s *scooter) Step(now time.Time, m actors.Message, out *actors.Outbox) {
//		switch m := m.(type) {
//		case reserve:
//			if s.Ticket == "" {
//				s.Ticket, s.Wake = m.Ticket, now.Add(10*time.Minute)
//			}
//			m.Reply(out, s.Ticket == m.Ticket, nil)
//		case *actors.Due:
//			s.Ticket = ""
//		}
//	}
//
// Its host.Spec.New is actors.Persist(func() *scooter { return &scooter{} }), and node.Ask sends
// it a request.
//
// # Overview
//
//   - Any actor: [Core], [Outbox], [Message], [Msg], [Kind], [Address]
//   - Requests: [Returns], [Query], [Request], [Result], [Target], [Ask], [Outbox.Stash]
//   - Durable actors: [Persist], [Persistent], [Row], [Name], [Began], [Due], [UserErased], [Save]
//   - Supervision: [Begin], [Down], [Stopper], [Undelivered]
//   - Room actors: [RoomBegan], [RoomEvent], [RoomSave], [RoomSend], [RoomSendAbout], [RoomKick], [RoomClose]
//
// # Invariants
//
// A Core is plain data with one owner. It has no goroutine, lock, clock, logger, context or I/O:
// time is an argument, and it appends its effects to an Outbox. It can therefore be tested by
// calling Step, or with many others from a seed (package actorstest).
//
//	A1  Step is called by one goroutine at a time, and never again after the
//	    Core put a Stop into its Outbox or panicked.
//	A2  Effects are applied in the order in which they were appended.
//	A3  A message is immutable once sent, and so is everything it points to.
//	A4  Messages of one sender to one receiver arrive in order, at most once.
//	A5  A Core that asked for a Timer gets a Tick at or after that time, once; a
//	    new Timer replaces the one before.
package actors
