package courier

import "github.com/kith-nearby/kith/internal/mesh"

// dropped is the subject of a log line.
type dropped struct {
	why  dropReason
	name string
}

// severalTypes is logged as the type when a whole batch or queue is dropped.
const severalTypes = "(several)"

var dropAdvice = [dropReasons]string{
	homely:  "the type is not registered, or the value cannot be encoded",
	unknown: "this node has not registered the type",
	bad:     "the value cannot be decoded, or has the address of an actor on a third node",
}

func (c *Courier) logDrop(with mesh.Node, why dropReason, name string) {
	if c.cfg.Log == nil {
		return
	}
	subject := dropped{why, name}
	if why == unknown { // other nodes choose these names, so their number has no bound
		subject.name = ""
	}
	skipped, ok := c.drops.Allow(subject, c.cfg.Now())
	if !ok {
		return
	}
	attrs := []any{"type", name, "peer", with, "reason", dropNames[why], "more", skipped}
	if dropAdvice[why] != "" {
		attrs = append(attrs, "detail", dropAdvice[why])
	}
	c.cfg.Log.Warn("message between nodes dropped", attrs...)
}
