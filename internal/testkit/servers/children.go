package servers

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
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
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		state, parent := "", 0
		if _, err := fmt.Sscan(string(stat[bytes.LastIndexByte(stat, ')')+1:]), &state, &parent); err == nil && state != "Z" {
			all[pid] = parent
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
