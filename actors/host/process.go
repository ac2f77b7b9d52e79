package host

import "github.com/asynkron/protoactor-go/actor"

// process is the part of a mailbox that protoactor runs: that of a shard, or of a Registered actor.
// The mailbox's lock guards all but the baton, which belongs to the turn.
type process struct {
	baton      baton
	system     []any
	invoker    actor.MessageInvoker
	starter    actor.Dispatcher // what Start makes the dispatcher
	dispatcher actor.Dispatcher // nil = not started
}

func (m *mailbox) handleSystem(msg any) {
	switch msg.(type) {
	case *actor.SuspendMailbox:
		m.suspend(true)
	case *actor.ResumeMailbox:
		m.suspend(false)
	default:
		m.invoker.InvokeSystemMessage(msg)
	}
}

// PostUserMessage is protoactor's way in, which nobody has: the host keeps the
// PIDs to itself, and posts with post and postChunk.
func (m *mailbox) PostUserMessage(any) {}

// PostSystemMessage queues a message that overtakes all deliveries.
func (m *mailbox) PostSystemMessage(message any) {
	m.mu.Lock()
	m.system = append(m.system, message)
	m.unlockAndWake()
}

// RegisterHandlers keeps what Start will run.
func (m *mailbox) RegisterHandlers(invoker actor.MessageInvoker, dispatcher actor.Dispatcher) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.invoker, m.starter = invoker, dispatcher
}

// Start lets the actor run. Before it, posting only queues: protoactor makes an
// actor known before its mailbox can run it.
func (m *mailbox) Start() {
	m.mu.Lock()
	m.dispatcher = m.starter
	m.unlockAndWake()
}

// UserMessageCount is the number of deliveries posted and not yet handled.
func (m *mailbox) UserMessageCount() int { return int(m.depth.Load()) }
