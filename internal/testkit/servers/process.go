package servers

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

const (
	startWithin = 2 * time.Minute
	stopWithin  = 10 * time.Second
)

// Process is a running service.
type Process struct {
	cmd  *exec.Cmd
	log  string // the file of its output
	from int64  // where its output begins; a restart appends
	done chan struct{}
	// patience is how long it may take to stop before it is killed.
	patience time.Duration
	answers  func() bool // the check given to Ready
	litter   []string    // files that it leaves outside its directory
}

// Launch starts cmd in a session of its own, so that an interrupt from the
// keyboard reaches it only through Stop. Linux also divides CPU time by session, and each
// PostgreSQL backend has its own.
func Launch(cmd *exec.Cmd, dir string) (*Process, error) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setsid = true
	return launch(cmd, dir)
}

func launch(cmd *exec.Cmd, dir string) (*Process, error) {
	logFile, err := os.OpenFile(filepath.Join(dir, "log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer logFile.Close()
	from, err := logFile.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, logFile, logFile
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{cmd: cmd, log: logFile.Name(), from: from, done: make(chan struct{}), patience: stopWithin}
	go func() {
		defer close(p.done)
		_ = cmd.Wait()
	}()
	return p, nil
}

// Ready waits until answers does, and stops the process if it never does.
func (p *Process) Ready(ctx context.Context, answers func() bool) error {
	p.answers = answers
	ctx, cancel := context.WithTimeout(ctx, startWithin)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for !answers() {
		var why string
		select {
		case <-tick.C:
			continue
		case <-p.done:
			why = "it ended at once"
		case <-ctx.Done():
			why = "it does not answer"
		}
		p.Stop()
		return fmt.Errorf("%s:\n%s", why, p)
	}
	return nil
}

// Stop ends the process: it is asked first, and killed if it does not listen.
func (p *Process) Stop() {
	p.Signal(syscall.SIGINT)
	select {
	case <-p.done:
	case <-time.After(p.patience):
		p.Kill()
	}
	for _, path := range p.litter {
		_ = os.Remove(path)
	}
}

// Kill sends SIGKILL and waits for the process to exit.
func (p *Process) Kill() {
	p.Signal(syscall.SIGKILL)
	<-p.done
}

// Signal sends a signal, unless the process has exited.
func (p *Process) Signal(s os.Signal) { _ = p.cmd.Process.Signal(s) }

// PID returns the process id.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Wait waits for the process to exit and returns its exit code, -1 after a fatal signal.
func (p *Process) Wait() int {
	<-p.done
	return p.cmd.ProcessState.ExitCode()
}

// ExitWithin is Wait with a limit, after which it kills the process.
func (p *Process) ExitWithin(limit time.Duration) int {
	late := time.AfterFunc(limit, p.Kill)
	defer late.Stop()
	return p.Wait()
}

// String returns the output of the process so far.
func (p *Process) String() string {
	text, _ := os.ReadFile(p.log)
	return string(text[min(p.from, int64(len(text))):])
}

// Exited reports whether the process has exited.
func (p *Process) Exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Restart runs the command of an exited process again and waits until it is ready.
func (p *Process) Restart(ctx context.Context) (*Process, error) {
	next, err := launch(&exec.Cmd{Path: p.cmd.Path, Args: p.cmd.Args, Env: p.cmd.Env, SysProcAttr: p.cmd.SysProcAttr}, p.cmd.Dir)
	if err != nil {
		return nil, err
	}
	return next, next.Ready(ctx, p.answers)
}
