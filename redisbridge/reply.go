package redisbridge

import (
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// decoder reads what a script or a command answered, and keeps the first fault:
// a row that this version did not write is an error, never "absent". The error does
// not repeat it: who knows what it is.
type decoder struct{ err error }

func (d *decoder) fail(what, text string) {
	if d.err == nil {
		d.err = oursf("the value in Redis is not a valid %s (%d bytes); check for other versions of Kith in this stage", what, len(text))
	}
}

func (d *decoder) code(text string) registry.Code {
	c, ok := registry.ParseCode(text)
	if !ok {
		d.fail("outcome", text)
	}
	return c
}

// number reads a whole number; "" is 0.
func (d *decoder) number(text string) uint64 {
	if text == "" {
		return 0
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		d.fail("number", text)
	}
	return n
}

func (d *decoder) millis(text string) presence.Millis { return presence.Millis(d.number(text)) }

// instance reads name#epoch; "" is none.
func (d *decoder) instance(text string) model.Instance {
	if text == "" {
		return model.Instance{}
	}
	i, err := model.ParseInstance(text)
	if err != nil {
		d.fail("instance", text)
	}
	return i
}

func (d *decoder) state(text string) registry.State {
	if text == "" {
		return registry.Absent
	}
	s, err := registry.ParseState(text)
	if err != nil {
		d.fail("state", text)
	}
	return s
}

// denied reads {code, TIME, epoch of another process}, which an instance gets.
func denied(reply []string, err error) (registry.Reply, error) {
	r, err := head(reply, err)
	if err != nil {
		return nil, err
	}
	var d decoder
	if r.Code == registry.Denied && len(reply) > 2 {
		r.Epoch = d.number(reply[2])
	}
	return r, d.err
}

// head reads {code, TIME} and ignores what follows.
func head(reply []string, err error) (registry.Done, error) {
	if err != nil {
		return registry.Done{}, err
	}
	if len(reply) < 2 {
		return registry.Done{}, errReply("", reply)
	}
	var d decoder
	r := registry.Done{Code: d.code(reply[0]), Now: d.millis(reply[1])}
	return r, d.err
}

// text is a cell of HMGET: "" if there is none.
func text(cell any) string {
	s, _ := cell.(string)
	return s
}
