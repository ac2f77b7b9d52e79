// Package catalog compares the objects of a database with those that its migrations create.
//
// Each database embeds the expected objects as JSON, which make golden writes.
package catalog

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// Kinds of objects.
const (
	Table      = "table"
	Column     = "column"
	Index      = "index"
	ForeignKey = "foreign key"
	Sequence   = "sequence"
	View       = "view"
	Function   = "function"
	Trigger    = "trigger"
)

// Object is an entry of a database's catalog.
type Object struct {
	Kind  string `json:"kind"`
	Table string `json:"table,omitempty"` // that it belongs to
	Name  string `json:"name"`
	// Shape is compared as text. It must not depend on the version of the server.
	Shape string `json:"shape,omitempty"`
	// Create is the statement that creates it. Tables and columns have none.
	Create string `json:"create,omitempty"`
	// State says why an existing object does not work, such as "disabled".
	State string `json:"-"`
}

func (o Object) String() string {
	if o.Table == "" {
		return o.Kind + " " + o.Name
	}
	return o.Kind + " " + o.Name + " of " + o.Table
}

// Decode returns the objects of an embedded file.
func Decode(file []byte) (all []Object) {
	if err := json.Unmarshal(file, &all); err != nil {
		panic(err) // the file is part of the program
	}
	return all
}

// States that Compare gives to an object.
const (
	Missing = "missing"
	Changed = "changed"
)

// Compare returns the wanted objects that the database lacks or that do not work, with their
// State. It ignores additional objects, and what belongs to a missing table. A newer schema may
// also have redefined objects and replaced indexes.
func Compare(want, have []Object, newer bool) (defects []Object) {
	found := make(map[string]*Object, len(have))
	for i, o := range have {
		found[o.String()] = &have[i]
	}
	for _, o := range want {
		switch live := found[o.String()]; {
		case o.Table != "" && found[Object{Kind: Table, Name: o.Table}.String()] == nil, newer && o.Kind == Index:
		case live == nil:
			o.State = Missing
		case live.Shape != o.Shape && !newer:
			o.State = Changed
		default:
			o.State = live.State
		}
		if o.State != "" {
			defects = append(defects, o)
		}
	}
	return defects
}

// Remedies that do not depend on the database.
const (
	AtStartup  = "the next node that starts repairs it"
	ByNewer    = "start the newer release that upgraded this database, which repairs it or says how"
	FromBackup = "restore a complete backup"
)

// Describe returns a defect and what to do about it, on one line. The default remedy is to create the object.
func Describe(o Object, remedy string) string {
	if remedy == "" && o.Create != "" {
		remedy = "if a restore was interrupted, repeat it; otherwise run " + strings.Join(strings.Fields(o.Create), " ")
	}
	return fmt.Sprintf("%v is %s: %s", o, o.State, cmp.Or(remedy, FromBackup))
}

// Refusal returns the error for defects that cannot be repaired, or nil if there are none.
func Refusal(defects []string) error {
	switch len(defects) {
	case 0:
		return nil
	case 1:
		return errors.New(defects[0])
	}
	return fmt.Errorf("%s (kith doctor lists all %d defects)", defects[0], len(defects))
}
