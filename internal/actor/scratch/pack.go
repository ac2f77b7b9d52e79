package scratch

// Pack stands for a run of Send and Start effects. It takes a third of their memory, and a Step
// with a million messages does not copy a growing slice.
type Pack[M any] struct {
	N     int
	Items [254]Packed[M] // 8 KiB
}

// Packed is a message for an actor whose address names no node.
type Packed[M any] struct {
	Message M
	ID      uint64
	Kind    uint8
	Start   bool
}

// Pool lends out empty packs, as a sync.Pool does.
type Pool interface {
	Get() any
	Put(any)
}
