package actors_test

import (
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/presence"
)

const lockerKind = 32

var errTaken = errors.New("the locker is taken")

// rent is answered with the end of the rental.
type rent struct {
	actors.Returns[time.Time]
	User presence.PublicID
}

type isFree struct{ actors.Returns[bool] }

// locker can be rented for an hour.
type locker struct {
	actors.Row
	Tenant presence.PublicID
}

func (l *locker) Users() []presence.PublicID { return []presence.PublicID{l.Tenant} }

func (l *locker) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case rent:
		if l.Tenant != "" && l.Tenant != m.User {
			m.Reply(out, time.Time{}, errTaken)
			return
		}
		l.Tenant, l.Wake = m.User, now.Add(time.Hour)
		m.Reply(out, l.Wake, nil)
	case isFree:
		l.SkipSave()
		m.Reply(out, l.Tenant == "", nil)
	case *actors.Due, *actors.UserErased:
		*l = locker{}
	}
}

var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func ExamplePersist() {
	w := actorstest.NewWorld(1, noon)
	w.Add(host.Spec{Kind: lockerKind, Name: "locker", New: actors.Persist(func() *locker { return &locker{} })}, true)

	a7 := actors.Name{Kind: lockerKind, Key: "a7"}
	if _, err := w.Request(a7, rent{User: "ann"}); err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%#q\n", w.Saved(a7).State)
	w.Kill(a7)
	fmt.Println(w.Request(a7, rent{User: "bob"}))
	w.RunFor(2 * time.Hour)
	fmt.Printf("%#q\n", w.Saved(a7).State)
	// Output:
	// `{"Tenant":"ann"}`
	// <nil> the locker is taken
	// ``
}

func ExampleReturns() {
	w := actorstest.NewWorld(1, noon)
	w.Add(host.Spec{Kind: lockerKind, Name: "locker", New: actors.Persist(func() *locker { return &locker{} })}, true)

	request := rent{User: "ann"}
	until, err := request.Answer(w.Request(actors.Name{Kind: lockerKind, Key: "a7"}, request))
	fmt.Println(until.Format(time.Kitchen), err)
	// Output: 1:00PM <nil>
}

func ExampleRow_SkipSave() {
	core := actors.Persist(func() *locker { return &locker{} })(0, noon)
	core.Step(noon, &actors.Began{Key: "a7"}, &actors.Outbox{})

	for _, m := range []actors.Message{rent{User: "ann"}, isFree{}} {
		out := &actors.Outbox{Asker: 1}
		core.Step(noon, m, out)
		fmt.Printf("%T:\n%v", m, out)
	}
	// Output:
	// actors_test.rent:
	// call actors.Save
	// reply 1 time.Time
	// actors_test.isFree:
	// reply 1 bool
}
