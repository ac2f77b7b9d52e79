package socket

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/kith-nearby/kith/internal/model"
)

const (
	// maxPollers bounds the pollers of a hub. Each takes up to three descriptors from FileReserve.
	maxPollers = 8
	// pollEvents is how many ready sockets a poller takes from the kernel at once.
	pollEvents = 128

	// readPastShort are the events after which a short read does not show that the socket is
	// drained: the end of the stream or an error follows the data, or urgent data divides it.
	readPastShort = unix.EPOLLRDHUP | unix.EPOLLHUP | unix.EPOLLERR | unix.EPOLLPRI
	readEvents    = unix.EPOLLIN | readPastShort
	writeEvents   = unix.EPOLLOUT | unix.EPOLLHUP | unix.EPOLLERR
)

// pollers watch the plain TCP connections of a hub.
type pollers []*poller

// poller reads the ready sockets of one epoll instance, and handles their frames on its own
// goroutine. If a frame needs something that may block, that goroutine stays with the
// connection and a new one continues the poller's work.
type poller struct {
	conns *registry[*Conn]
	work  *sync.WaitGroup
	epoll int        // watches the sockets; valid during the callbacks of raw
	pacer *readPacer // nil = input is read at once
	file  *os.File   // epoll or the pacer's gate, which the runtime's network poller waits for
	raw   syscall.RawConn

	// Owned by the goroutine that runs the poller.
	events  [pollEvents]unix.EpollEvent
	ready   []unix.EpollEvent     // the events that are not handled yet
	collect func(fd uintptr) bool // collectFrom, bound once
}

// shift is the time for which one goroutine runs a poller.
type shift struct {
	poller  *poller
	over    bool // another goroutine has taken over
	drained bool // the socket that is being served has no more input
}

// startPollers starts a poller for every two processors.
func startPollers(conns *registry[*Conn], work *sync.WaitGroup, cfg *SocketConfig) (pollers, error) {
	all := make(pollers, min((runtime.GOMAXPROCS(0)+1)/2, maxPollers))
	for i := range all {
		p := &poller{conns: conns, work: work}
		if err := p.open(cfg.ReadTick, newLoadMeter(cmp.Or(cfg.tickFrom, tickFrom), len(all))); err != nil {
			all[:i].stop()
			return nil, fmt.Errorf("create an epoll instance: %w", err)
		}
		all[i] = p
		work.Go(p.run)
	}
	return all, nil
}

func (p *poller) open(tick time.Duration, load loadMeter) error {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return err
	}
	if p.epoll = fd; tick > 0 {
		if p.pacer, fd, err = newReadPacer(fd, tick, load); err != nil {
			return err
		}
	}
	_ = unix.SetNonblock(fd, true) // makes NewFile register it; checked below
	p.file, p.collect = os.NewFile(uintptr(fd), "epoll"), p.collectFrom
	if err = p.file.SetReadDeadline(time.Time{}); err == nil { // fails unless it is registered
		p.raw, err = p.file.SyscallConn()
	}
	if err != nil {
		p.close()
	}
	return err
}

func (p *poller) close() {
	if p.file.Close() == nil && p.pacer != nil { // Close waits for the callbacks of raw
		p.pacer.close()
	}
}

// stop ends the pollers. Their connections must be closed separately.
func (ps pollers) stop() {
	for _, p := range ps {
		p.close()
	}
}

// adopt moves c from tcp to a descriptor that a poller watches, and closes tcp. If the system
// has no descriptor or epoll watch to spare, it changes nothing and returns false.
func (ps pollers) adopt(c *Conn, tcp *net.TCPConn) bool {
	if len(ps) == 0 {
		return false
	}
	fd, err := -1, error(net.ErrClosed)
	control(tcp, func(original int) { fd, err = unix.FcntlInt(uintptr(original), unix.F_DUPFD_CLOEXEC, 0) })
	if err != nil {
		return false
	}
	if ps[c.id%model.ConnID(len(ps))].watch(fd, c.id) != nil {
		_ = unix.Close(fd)
		return false
	}
	_ = tcp.Close()
	d := &descriptor{conn: c, fd: int32(fd)}
	c.net, c.raw, c.polled = d, d, d
	return true
}

// watch registers fd until it is closed. Events carry the connection's id, which is never
// reused, so a late event cannot reach the next owner of the descriptor's number.
func (p *poller) watch(fd int, id model.ConnID) (err error) {
	event := unix.EpollEvent{Events: readEvents | writeEvents | unix.EPOLLET, Fd: int32(id), Pad: int32(id >> 32)}
	if closed := p.raw.Control(func(uintptr) { err = unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, fd, &event) }); closed != nil {
		return closed
	}
	return err
}

// run handles events until the poller is stopped or another goroutine takes over.
func (p *poller) run() {
	s := &shift{poller: p}
	for !s.over {
		if len(p.ready) == 0 && p.raw.Read(p.collect) != nil {
			return
		}
		event := p.ready[0]
		p.ready = p.ready[1:]
		if c, ok := p.conns.get(model.ConnID(uint32(event.Fd)) | model.ConnID(event.Pad)<<32); ok {
			c.net.(*descriptor).onEvent(event.Events, s)
		}
	}
}

// collectFrom takes the pending events, and returns false to wait for some. With a timeout
// of zero the call neither blocks nor is interrupted.
func (p *poller) collectFrom(awaited uintptr) bool {
	if p.pacer != nil && p.pacer.early() {
		return false
	}
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(p.epoll), uintptr(unsafe.Pointer(&p.events[0])), pollEvents, 0, 0, 0)
	if errno != 0 {
		n = 0
	}
	if p.pacer != nil && p.pacer.polled(awaited, int(n)) {
		return p.collectFrom(awaited)
	}
	p.ready = p.events[:n]
	return n > 0
}

// handOver has a new goroutine continue the poller's work.
func (s *shift) handOver() {
	s.over = true
	s.poller.work.Go(s.poller.run)
}
