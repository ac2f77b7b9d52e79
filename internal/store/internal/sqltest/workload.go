package sqltest

import (
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// Workload collects the statements that stores of one kind run. The zero value is empty.
type Workload struct {
	calls sync.Map // a set of call
}

// call is a script of statements, and the stack from which it was sent.
type call struct {
	script string
	stack  [64]uintptr
}

// Record notes statements. Call it on the goroutine that sends them.
func (w *Workload) Record(script string) {
	c := call{script: script}
	runtime.Callers(0, c.stack[:])
	w.calls.LoadOrStore(c, nil)
}

// functions returns the names of the store's functions in the stack, without their receivers, the outermost first.
func (c call) functions() (names []string) {
	frames := runtime.CallersFrames(c.stack[:])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if m := storeFunction.FindStringSubmatch(frame.Function); m != nil {
			names = append(names, m[1])
		}
	}
	slices.Reverse(names)
	return slices.Compact(names)
}

var (
	storeFunction = regexp.MustCompile(`/internal/store/(?:internal/sqlstore|sqlite|postgres)\.(?:\(\*\w+\)\.)?(\w+)`)
	hasPlan       = regexp.MustCompile(`^\s*(SELECT|WITH|INSERT|UPDATE|DELETE)\b`)
)

// statements returns, for each statement, the functions of each stack that has sent it.
func (w *Workload) statements() map[string][][]string {
	all := map[string][][]string{}
	for key := range w.calls.Range {
		c := key.(call)
		for statement := range strings.SplitSeq(c.script, ";") {
			if hasPlan.MatchString(statement) {
				all[statement] = append(all[statement], c.functions())
			}
		}
	}
	return all
}
