package servers

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"
)

// SignalAll sends a signal to the process and its children. PostgreSQL's children leave
// its process group, so a signal to the group would miss them. It needs Linux's /proc.
func (p *Process) SignalAll(s syscall.Signal) { p.signalAll(s) }

// KillAll sends SIGKILL to the process and its children, and waits until all have exited.
func (p *Process) KillAll() {
	children := p.signalAll(syscall.SIGKILL)
	<-p.done
	deadline := time.Now().Add(stopWithin)
	for _, pid := range children {
		for parentOf(pid) != 0 && time.Now().Before(deadline) {
			time.Sleep(5 * time.Millisecond)
		}
	}
}

func (p *Process) signalAll(s syscall.Signal) (children []int) {
	if p.Exited() {
		return nil
	}
	p.Signal(syscall.SIGSTOP) // it must not start or reap a child meanwhile
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil && parentOf(pid) == p.PID() {
			children = append(children, pid)
		}
	}
	for _, pid := range children {
		_ = syscall.Kill(pid, s)
	}
	if p.Signal(s); s != syscall.SIGSTOP {
		p.Signal(syscall.SIGCONT)
	}
	return children
}

// parentOf returns the id of a process's parent, or 0 if the process has exited.
func parentOf(pid int) (parent int) {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	var state string
	_, _ = fmt.Sscan(string(stat[bytes.LastIndexByte(stat, ')')+1:]), &state, &parent)
	if state == "Z" {
		return 0
	}
	return parent
}
