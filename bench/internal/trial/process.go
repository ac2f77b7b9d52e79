package trial

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
)

const childArgument = "child"

// Self returns a command that runs this program as a child.
func Self(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "/proc/self/exe", append([]string{childArgument}, args...)...)
}

// ChildArgs returns the arguments of Self, if that has started this process.
func ChildArgs() (args []string, isChild bool) {
	if len(os.Args) < 2 || os.Args[1] != childArgument {
		return nil, false
	}
	return os.Args[2:], true
}

// Process is a running child.
type Process struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Reader
}

// Start starts a child, and waits until it is ready. The caller must Kill it.
func Start(cmd *exec.Cmd) (*Process, error) {
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{cmd, in, bufio.NewReader(out)}
	if line, err := p.out.ReadString('\n'); line != "ready\n" {
		p.Kill()
		return nil, fmt.Errorf("the child printed %q instead of ready: %v", line, err)
	}
	return p, nil
}

// Finish ends the child's input, and waits for it to exit.
func (p *Process) Finish() error { return errors.Join(p.in.Close(), p.cmd.Wait()) }

// Kill ends the child, unless it has exited.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}
