package host

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/registry"
)

// commands carries out what Cores ask of Redis, of gossip and of peers, each
// command on a goroutine. Every kind of actor has a line of its own, so that a
// beat need not wait for what a thousand rooms want.
type commands struct {
	h       *Host
	tally   tally
	context context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu     sync.Mutex
	closed bool
	lines  map[actors.Kind]*line
}

// line is the commands of one kind of actor.
type line struct {
	busy    int       // being carried out, Config.Commands at most
	waiting []command // in order, Config.CommandQueue at most
}

type command struct {
	from origin
	what registry.Command
}

var (
	errNoCommander   = errors.New("no command handler is configured")
	errCommander     = errors.New("the commander failed")
	errCommandsQueue = errors.Join(errors.New("too many commands are pending"), ErrBusy)
)

func newCommands(h *Host) *commands {
	c := &commands{h: h, lines: map[actors.Kind]*line{}}
	c.context, c.cancel = context.WithCancel(context.Background())
	return c
}

// submit has a command carried out, now or when its turn comes, or answers at
// once that nobody will. Once the host closes it gets no answer.
func (c *commands) submit(from origin, what registry.Command) {
	c.tally.posted.Add(1)
	if c.h.ports.Commander == nil {
		c.fail(command{from, what}, errNoCommander)
		return
	}
	start, err := c.enter(command{from, what})
	switch {
	case errors.Is(err, ErrClosed):
		c.forget(1)
	case err != nil:
		c.fail(command{from, what}, err)
	case start:
		go c.work(command{from, what})
	}
}

// enter takes a place among those that are carried out, else in the line.
func (c *commands) enter(cmd command) (start bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false, ErrClosed
	}
	l := c.lines[cmd.from.Kind]
	if l == nil {
		l = &line{}
		c.lines[cmd.from.Kind] = l
	}
	switch {
	case l.busy < c.h.cfg.Commands:
		l.busy++
		c.running.Add(1)
		return true, nil
	case len(l.waiting) >= c.h.cfg.CommandQueue:
		return false, errCommandsQueue
	}
	l.waiting = append(l.waiting, cmd)
	return false, nil
}

// next returns what waits longest in the line, or gives the place back.
func (c *commands) next(kind actors.Kind) (cmd command, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.lines[kind]
	if len(l.waiting) == 0 {
		l.busy--
		l.waiting = nil
		return command{}, false
	}
	cmd = l.waiting[0]
	l.waiting[0] = command{}
	l.waiting = l.waiting[1:]
	return cmd, true
}

func (c *commands) work(cmd command) {
	defer c.running.Done()
	kind := cmd.from.Kind
	for ok := true; ok; cmd, ok = c.next(kind) {
		start := time.Now()
		reply, err := c.carryOut(cmd)
		c.h.metrics.commandSeconds.WithLabelValues(commandName(cmd.what)).Observe(time.Since(start).Seconds())
		if err != nil {
			c.fail(cmd, err)
		} else {
			c.finish(cmd, &actors.Done{Command: cmd.what, Reply: reply})
		}
	}
}

func (c *commands) carryOut(cmd command) (reply registry.Reply, err error) {
	err = errCommander
	defer func() {
		if v := recover(); v != nil {
			c.h.faults.report(v, "command", cmd.from.Address)
		}
	}()
	ctx, cancel := context.WithTimeout(c.context, c.h.cfg.CommandTimeout)
	defer cancel()
	got, failed := c.h.ports.Commander.Do(ctx, cmd.what)
	switch {
	case failed != nil:
		err = failed
	case got != nil:
		reply, err = got, nil
	}
	return reply, err
}

func (c *commands) fail(cmd command, err error) {
	c.h.metrics.commandFailures.WithLabelValues(commandName(cmd.what)).Inc()
	c.finish(cmd, &actors.Done{Command: cmd.what, Err: err})
}

// finish posts the answer before the command counts as done, see tally.
func (c *commands) finish(cmd command, answer *actors.Done) {
	c.h.answer(cmd.from, answer)
	c.tally.done.Add(1)
	c.h.idle.signal()
}

// forget counts commands that nobody will carry out any more.
func (c *commands) forget(n int) {
	c.h.drop(afterStop, n)
	c.tally.done.Add(int64(n))
	c.h.idle.signal()
}

// stop cancels what is being carried out, drops what waits, and takes no more.
func (c *commands) stop() {
	c.mu.Lock()
	c.closed = true
	dropped := 0
	for _, l := range c.lines {
		dropped += len(l.waiting)
		l.waiting = nil
	}
	c.mu.Unlock()
	c.forget(dropped)
	c.cancel()
}

// close waits until nothing is carried out any more.
func (c *commands) close(ctx context.Context) error { return waitFor(ctx, &c.running) }

// count is how many commands are carried out and how many wait.
func (c *commands) count() (busy, waiting int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.lines {
		busy += l.busy
		waiting += len(l.waiting)
	}
	return busy, waiting
}

// commandName is the type of a command as a metric has it: "read_room". There are
// as many as liveness has commands, since nobody else can make one.
func commandName(c registry.Command) string {
	t := reflect.TypeOf(c)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	var name strings.Builder
	for i, r := range t.Name() {
		if i > 0 && unicode.IsUpper(r) {
			name.WriteByte('_')
		}
		name.WriteRune(unicode.ToLower(r))
	}
	return name.String()
}
