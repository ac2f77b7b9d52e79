package courier

import (
	"reflect"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// messageTypes lists every message that can cross nodes. Nodes of different versions
// talk to each other during an upgrade, so a number is never changed or reused, and a
// field is never renamed. Fields may be added.
var messageTypes = [256]actors.Message{
	// Friends and accounts.
	toldType:  (*protocol.Told)(nil),
	2:         (*protocol.FriendChanged)(nil),
	3:         (*protocol.ShareChanged)(nil),
	4:         (*protocol.Noticed)(nil),
	5:         (*protocol.Erased)(nil),
	6:         (*protocol.Resync)(nil),
	helloType: (*protocol.Hello)(nil),
	8:         (*protocol.Superseded)(nil),
	15:        (*protocol.Subscribe)(nil),
	16:        (*protocol.Subscribed)(nil),
	17:        (*protocol.Displaced)(nil),

	// Strangers.
	20: (*protocol.SeeStrangers)(nil),
	21: (*protocol.Estranged)(nil),
	22: (*protocol.Appear)(nil),
	23: (*protocol.Disappear)(nil),
	24: (*protocol.ShowCrowd)(nil),
	25: (*protocol.CrowdShown)(nil),

	// Rooms.
	30: (*protocol.Join)(nil),
	31: (*protocol.Quit)(nil),
	32: (*protocol.HideIn)(nil),
	33: (*protocol.News)(nil),
	34: (*protocol.Enter)(nil),
	35: (*protocol.Placed)(nil),
	36: (*protocol.CurbsChanged)(nil),
	37: (*protocol.Part)(nil),
	38: (*protocol.Forget)(nil),
	39: (*protocol.RoomChanged)(nil),
	40: (*protocol.CloseRoom)(nil),
	41: (*protocol.Greet)(nil),
	42: (*protocol.Say)(nil),
	43: (*protocol.Signal)(nil),
	44: (*protocol.Seated)(nil),
	45: (*protocol.Answered)(nil),
	46: (*protocol.StaysChanged)(nil),
	49: (*protocol.Withdrawn)(nil),

	// Monitors.
	60: (*transit.Watch)(nil),
	61: (*actors.Down)(nil),

	// 62 to 65 are in apptypes.go.
	66: (*transit.Bounce)(nil),
}

// The item types that are not encoded as CBOR.
const (
	fragmentType = 0
	toldType     = 1
	helloType    = 7
)

// enumerations holds the last value of each enumeration that messages contain. A message
// with a greater value comes from a newer version and is dropped.
var enumerations = lastValues(
	presence.None,
	presence.Offline,
	model.Unfriended,
	model.Offered,
	model.SignInAlert,
	model.Blocked,
	model.Bucket(5),
	model.Lately(2),
	model.StrangersUnavailable,
	presence.OwnerRole,
	model.RoomEdited,
	presence.WhyEnded,
	protocol.NotNow,
	actors.NoConnection,
)

func lastValues(values ...any) map[reflect.Type]uint64 {
	last := map[reflect.Type]uint64{}
	for _, v := range values {
		last[reflect.TypeOf(v)] = reflect.ValueOf(v).Uint()
	}
	return last
}

var typeNumbers = func() map[reflect.Type]byte {
	numbers := map[reflect.Type]byte{}
	for number, m := range messageTypes {
		if m != nil {
			numbers[reflect.TypeOf(m)] = byte(number)
		}
	}
	return numbers
}()

// typeOf returns the number of m's type, or 0 if it is not in the table.
func typeOf(m actors.Message) byte {
	switch m := m.(type) {
	case *protocol.Told: // most of the traffic skips the map
		return toldType
	case *packed:
		return m.number
	}
	return typeNumbers[reflect.TypeOf(m)]
}

// blank returns an empty message of a type that is in the table.
func blank(number byte) actors.Message {
	return reflect.New(reflect.TypeOf(messageTypes[number]).Elem()).Interface().(actors.Message)
}
