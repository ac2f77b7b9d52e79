package scratch

import "reflect"

// Mark is the part of a request that tells it from earlier ones. Marking needs a copy of the
// request, so a runtime does it only for an actor that has left one unanswered.
type Mark struct{ ask uint64 }

func (m Mark) mark() uint64        { return m.ask }
func (m *Mark) setMark(ask uint64) { m.ask = ask }

// Marks reports whether m is the mark of this question.
func Marks(m Mark, ask uint64) bool { return m.ask == ask }

// WithMark returns a marked copy of a message that embeds a Mark, and any other message as it is.
func WithMark[M any](m M, ask uint64) M {
	if _, ok := any(m).(interface{ mark() uint64 }); !ok {
		return m
	}
	given := reflect.ValueOf(m)
	value := reflect.Indirect(given)
	if !value.IsValid() {
		return m
	}
	marked := reflect.New(value.Type())
	marked.Elem().Set(value)
	marked.Interface().(interface{ setMark(uint64) }).setMark(ask)
	if given.Kind() != reflect.Pointer {
		marked = marked.Elem()
	}
	return marked.Interface().(M)
}
