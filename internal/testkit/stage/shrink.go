package stage

import "slices"

// Shrink returns the least of a failing plan that still fails, and how: with
// fewer faults, fewer nodes, and less else.
func Shrink(p *Plan) (least *Plan, failure string) {
	least, failure = p, New(p).Run()
	if failure == "" {
		return p, ""
	}
	try := func(change func(*Plan)) bool {
		q := *least
		q.Faults = slices.Clone(least.Faults)
		change(&q)
		f := New(&q).Run()
		if f == "" {
			return false
		}
		least, failure = &q, f
		return true
	}
	for again := true; again; {
		again = false
		for i := len(least.Faults) - 1; i >= 0; i-- {
			again = try(func(q *Plan) { q.Faults = slices.Delete(q.Faults, i, i+1) }) || again
		}
		for least.Nodes > 1 && try(func(q *Plan) {
			q.Nodes--
			q.Faults = slices.DeleteFunc(q.Faults, func(f Fault) bool { return f.Node >= q.Nodes })
		}) {
			again = true
		}
		if least.Skew {
			again = try(func(q *Plan) { q.Skew = false }) || again
		}
		if least.Rouse {
			again = try(func(q *Plan) { q.Rouse = false }) || again
		}
		if !least.Idle {
			again = try(func(q *Plan) { q.Idle = true }) || again
		}
	}
	return least, failure
}
