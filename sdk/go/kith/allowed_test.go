package kith

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAllowedIsTheLastWholeFrameOfTheConnection(t *testing.T) {
	require.NotContains(t, New(Options{}).hello(""), "allowed")
	var told []*Allowed
	c := New(Options{OnAllowed: func(a *Allowed) { told = append(told, a) }})
	require.Equal(t, true, c.hello("")["allowed"])

	s := &socket{client: c}
	say := func(frame string) { require.NoError(t, decode([]byte(frame), s.onAllowed)) }
	say(`{"more":true,"exceptions":[{"user":"bob","mode":"area"}]}`)
	require.Nil(t, c.Allowed())
	say(`{"friends":{"mode":"exact"},"exceptions":[{"user":"kim","mode":"area","until":9,"then":"none","match":true}],
		"rooms":[{"room":"ride","mode":"none"}],"links":[{"link":"l","mode":"exact"}],"position":{"state":"current","device":"phone","this_device":true}}`)
	first := c.Allowed()
	require.Equal(t, &Allowed{
		Friends:    Share{Mode: "exact"},
		Exceptions: map[string]Exception{"bob": {Share: Share{Mode: "area"}}, "kim": {Share{"area", 9, "none"}, true}},
		Rooms:      map[string]Share{"ride": {Mode: "none"}},
		Links:      map[string]Share{"l": {Mode: "exact"}},
		Position:   PositionStatus{"current", "phone", true},
	}, first)
	require.Equal(t, "area", first.For("bob").Mode)
	require.Equal(t, "exact", first.For("max").Mode)
	require.Contains(t, c.ends, int64(9), "the program may pass it back")

	say(`{"friends":{"mode":"none"},"exceptions":[],"position":{"state":"none"}}`)
	second := c.Allowed()
	require.Empty(t, second.Exceptions)
	c.forgetAllowed()
	require.Nil(t, c.Allowed())
	require.Equal(t, []*Allowed{first, second, nil}, told)
}
