package servers

import (
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// SignalAll sends a signal to the process and its children. PostgreSQL's children leave
// its process group, so a signal to the group would miss them.
func (p *Process) SignalAll(s syscall.Signal) { p.signalAll(s) }

// KillAll sends SIGKILL to the process and its children, and waits until all have exited.
func (p *Process) KillAll() {
	children := p.signalAll(syscall.SIGKILL)
	<-p.done
	deadline := time.Now().Add(stopWithin)
	for time.Now().Before(deadline) {
		running := parents()
		if !slices.ContainsFunc(children, func(pid int) bool { return running[pid] != 0 }) {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func (p *Process) signalAll(s syscall.Signal) (children []int) {
	if p.Exited() {
		return nil
	}
	p.Signal(syscall.SIGSTOP) // it must not start or reap a child meanwhile
	for pid, parent := range parents() {
		if parent == p.PID() {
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

// parents maps the id of each process that has not exited to that of its parent.
func parents() map[int]int {
	if runtime.GOOS != "linux" {
		return parentsFromPS()
	}
	all := map[int]int{} // a minimal Linux has no ps
	processes, _ := procfs.AllProcs()
	for _, p := range processes {
		if stat, err := p.Stat(); err == nil && stat.State != "Z" {
			all[p.PID] = stat.PPID
		}
	}
	return all
}

func parentsFromPS() map[int]int {
	all := map[int]int{}
	text, _ := exec.Command("ps", "-A", "-o", "pid=", "-o", "ppid=", "-o", "state=").Output()
	for line := range strings.Lines(string(text)) {
		pid, parent, state := 0, 0, ""
		if _, err := fmt.Sscan(line, &pid, &parent, &state); err == nil && state[0] != 'Z' {
			all[pid] = parent
		}
	}
	return all
}
