package cluster

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// meta is what a process says of itself in gossip, as JSON of at most 512 bytes.
// Without an instance it has no life yet.
type meta struct {
	Instance string        `json:"i,omitempty"` // name#epoch
	Boot     registry.Boot `json:"b,omitempty"`
	Former   uint64        `json:"f,omitempty"`
	Keys     string        `json:"k,omitempty"` // ids of the secrets that it accepts, separated by spaces
	Link     string        `json:"l,omitempty"`
	Public   string        `json:"p,omitempty"`
	Draining bool          `json:"d,omitempty"`
	Starting bool          `json:"t,omitempty"`
	CellM    int           `json:"s,omitempty"`
	Kinds    kindSet       `json:"a,omitzero"`
	// Leaving comes before a goodbye: memberlist does not say whether a node that has
	// gone said goodbye or died.
	Leaving bool `json:"x,omitempty"`
}

func (m *meta) encode(limit int) []byte {
	b, err := json.Marshal(m)
	if len(b) > limit {
		short := *m
		short.Public = "" // the registry has it too
		b, err = json.Marshal(&short)
	}
	if err != nil || len(b) > limit {
		return nil
	}
	return b
}

// acceptedKeys returns the ids of the secrets that a process accepts.
func acceptedKeys(b []byte) []string {
	var m meta
	_ = json.Unmarshal(b, &m) // decodeMeta reports it
	return strings.Fields(m.Keys)
}

var errNoLife = errors.New("no life yet")

// decodeMeta returns what a process says of itself. errNoLife if it has none.
func decodeMeta(b []byte) (Member, bool, error) {
	var m meta
	if len(b) == 0 {
		return Member{}, false, errNoLife
	}
	if err := json.Unmarshal(b, &m); err != nil {
		return Member{}, false, err
	}
	if m.Instance == "" {
		return Member{}, false, errNoLife
	}
	i, err := model.ParseInstance(m.Instance)
	if err != nil {
		return Member{}, false, err
	}
	return Member{
		Life: registry.Life{Instance: i, Boot: m.Boot}, Former: m.Former, Draining: m.Draining, Starting: m.Starting, Link: m.Link, Public: m.Public,
		CellM: m.CellM, kinds: m.Kinds,
	}, m.Leaving, nil
}
