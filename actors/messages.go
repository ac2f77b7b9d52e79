package actors

// Message is anything that an actor can be sent. A type becomes one by embedding [Msg] or [Returns].
type Message interface {
	// IgnoreDeadLetterLogging keeps the message out of protoactor's log, which would print its contents.
	IgnoreDeadLetterLogging()
}

// Msg makes a struct that embeds it a Message. It takes no space.
type Msg struct{}

// IgnoreDeadLetterLogging implements Message.
func (Msg) IgnoreDeadLetterLogging() {}

// Ask identifies a question, so that its answer reaches the asker. 0 = none.
type Ask uint64

// Result answers a Call. It reaches only the incarnation that made the request.
type Result struct {
	Msg
	Request any
	Value   any // meaningless if Err is set
	Err     error
}

// Tick is a Timer come due.
type Tick struct{ Msg }

// Begin is by default the first message after a restart.
type Begin struct{ Msg }
