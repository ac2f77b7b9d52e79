package courier

import (
	"reflect"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// messageTypes lists every message that can cross nodes. Nodes of different versions
// talk to each other during an upgrade, so a number is never changed or reused, and a
// field is never renamed. Fields may be added.
var messageTypes = [256]actors.Message{
	// Friends and accounts.
	toldType:  (*actors.Told)(nil),
	2:         (*actors.FriendChanged)(nil),
	3:         (*actors.ShareChanged)(nil),
	4:         (*actors.Noticed)(nil),
	5:         (*actors.Erased)(nil),
	6:         (*actors.Resync)(nil),
	helloType: (*actors.Hello)(nil),
	8:         (*actors.Superseded)(nil),
	15:        (*actors.Subscribe)(nil),
	16:        (*actors.Subscribed)(nil),
	17:        (*actors.Displaced)(nil),

	// Strangers.
	20: (*actors.SeeStrangers)(nil),
	21: (*actors.Estranged)(nil),
	22: (*actors.Appear)(nil),
	23: (*actors.Disappear)(nil),
	24: (*actors.ShowCrowd)(nil),
	25: (*actors.CrowdShown)(nil),

	// Rooms.
	30: (*actors.Join)(nil),
	31: (*actors.Quit)(nil),
	32: (*actors.HideIn)(nil),
	33: (*actors.News)(nil),
	34: (*actors.Enter)(nil),
	35: (*actors.Placed)(nil),
	36: (*actors.CurbsChanged)(nil),
	37: (*actors.Part)(nil),
	38: (*actors.Forget)(nil),
	39: (*actors.RoomChanged)(nil),
	40: (*actors.CloseRoom)(nil),
	41: (*actors.Greet)(nil),
	42: (*actors.Say)(nil),
	43: (*actors.Signal)(nil),
	44: (*actors.Seated)(nil),
	45: (*actors.Answered)(nil),
	46: (*actors.StaysChanged)(nil),
	49: (*actors.Withdrawn)(nil),

	// Monitors.
	60: (*actors.Watch)(nil),
	61: (*actors.Down)(nil),

	// 62 to 65 are in apptypes.go.
	66: (*actors.Bounce)(nil),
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
	model.AbsentChanged,
	presence.WhyEnded,
	actors.NotNow,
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
	case *actors.Told: // most of the traffic skips the map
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
