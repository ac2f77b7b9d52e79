package sqltest

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// CallMethods fills several stores, and calls each of their methods. open returns an empty store.
func CallMethods(t *testing.T, open func(*testing.T) Store) {
	for _, s := range samples {
		t.Run(fmt.Sprint(s.users), func(t *testing.T) {
			filled := open(t)
			filled.Fill(t)
			s.callMethods(t.Context(), filled.DB)
		})
	}
}

// sample makes up arguments that match the rows of everyTable.
type sample struct {
	users  [2]presence.UserID // are used in turn
	number int64
	flag   bool
}

var samples = []sample{
	{[2]presence.UserID{Victim, 1}, 1, false},
	{[2]presence.UserID{1, Victim}, 2, true},
	{[2]presence.UserID{Victim, 2}, 2, false},
	{[2]presence.UserID{3, Victim}, 1, true},
}

var publicIDs = map[presence.UserID]presence.PublicID{1: "ann", 2: "bob", 3: "cyd", Victim: "victim"}

// destructive are the prefixes of the methods that are called last, since the others need the rows that they delete.
var destructive = []string{"Delete", "Remove", "End", "Leave", "Kick", "Close", "Suspend", "Revoke", "Finish", "Erase"}

// copiers need a file or another database.
var copiers = []string{"Backup", "Load"}

// callMethods calls each method that takes a context. Many calls fail, after the statements that find the fault.
func (s sample) callMethods(ctx context.Context, db store.Database) {
	rank := func(m reflect.Method) int {
		return slices.IndexFunc(destructive, func(prefix string) bool { return strings.HasPrefix(m.Name, prefix) })
	}
	byRank := func(a, b reflect.Method) int { return rank(a) - rank(b) }
	for _, m := range slices.SortedStableFunc(reflect.TypeOf(db).Methods(), byRank) {
		method := reflect.ValueOf(db).Method(m.Index)
		parameters := slices.Collect(method.Type().Ins())
		takesContext := len(parameters) > 0 && parameters[0] == reflect.TypeFor[context.Context]()
		if !takesContext || slices.Contains(copiers, m.Name) {
			continue
		}
		args, next := []reflect.Value{reflect.ValueOf(ctx)}, s
		for _, parameter := range parameters[1:] {
			args = append(args, next.value(parameter))
		}
		if method.Type().IsVariadic() {
			method.CallSlice(args)
		} else {
			method.Call(args)
		}
	}
}

func (s *sample) nextUser() presence.UserID {
	s.users[0], s.users[1] = s.users[1], s.users[0]
	return s.users[1]
}

// value returns a value whose lists and maps have one element, and whose functions return zeros.
func (s *sample) value(t reflect.Type) reflect.Value {
	v := reflect.New(t).Elem()
	switch kind := t.Kind(); {
	case t == reflect.TypeFor[presence.UserID]():
		v.SetUint(uint64(s.nextUser()))
	case t == reflect.TypeFor[presence.PublicID]():
		v.SetString(string(publicIDs[s.nextUser()]))
	case v.CanInt():
		v.SetInt(s.number)
	case v.CanUint():
		v.SetUint(uint64(s.number))
	case kind == reflect.Bool:
		v.SetBool(s.flag)
	case kind == reflect.String:
		v.SetString("a")
	case kind == reflect.Pointer:
		v.Set(s.value(t.Elem()).Addr())
	case kind == reflect.Slice:
		v.Set(reflect.Append(v, s.value(t.Elem())))
	case kind == reflect.Map:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(s.value(t.Key()), s.value(t.Elem()))
	case kind == reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				value.Set(s.value(field.Type))
			}
		}
	case kind == reflect.Func:
		var zeros []reflect.Value
		for result := range t.Outs() {
			zeros = append(zeros, reflect.Zero(result))
		}
		v.Set(reflect.MakeFunc(t, func([]reflect.Value) []reflect.Value { return zeros }))
	}
	return v
}
