package main

import (
	"context"
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"github.com/kith-nearby/kith/bench/internal/actorbench"
	"github.com/kith-nearby/kith/bench/internal/population"
)

//go:embed rival.erl
var erlangSource []byte

// erlang is a VM that runs rival.erl, which documents the commands.
type erlang struct {
	in  io.WriteCloser
	out io.Reader
}

func runErlang(ctx context.Context, p *population.Population, o actorbench.Options) (none actorbench.Result, _ error) {
	dir, err := os.MkdirTemp("", "kith-rivals-")
	if err != nil {
		return none, err
	}
	defer os.RemoveAll(dir)
	source := filepath.Join(dir, "rival.erl")
	if err := os.WriteFile(source, erlangSource, 0o600); err != nil {
		return none, err
	}
	if text, err := exec.CommandContext(ctx, "erlc", "-Werror", "-o", dir, source).CombinedOutput(); err != nil {
		return none, fmt.Errorf("erlc: %w\n%s", err, text)
	}
	// Without +sbwt none, idle schedulers spin, which would count as CPU time.
	vm := exec.CommandContext(ctx, "erl", "-noinput", "+Bd", "+P", strconv.Itoa(p.Users+1024), "+sbwt", "none",
		"-kernel", "logger", "[{handler,default,logger_std_h,#{config=>#{type=>standard_error}}}]",
		"-run", "rival", "main", strconv.Itoa(p.Users), strconv.Itoa(sampled(p)))
	vm.Dir, vm.Stderr = dir, os.Stderr
	var r erlang
	if r.in, err = vm.StdinPipe(); err != nil {
		return none, err
	}
	if r.out, err = vm.StdoutPipe(); err != nil {
		return none, err
	}
	if err := vm.Start(); err != nil {
		return none, err
	}
	defer func() {
		_ = vm.Process.Kill()
		_ = vm.Wait()
	}()
	for user := range p.Users {
		friends := friendsOf(p, user)
		if err := r.command('F', append([]int32{int32(user)}, friends[:]...)); err != nil {
			return none, err
		}
	}
	return drive(ctx, p, o, r, vm.Process.Pid)
}

func (r erlang) command(op byte, arguments any) error {
	packet, err := binary.Append([]byte{0, 0, 0, 0, op}, binary.BigEndian, arguments)
	if err != nil {
		return err
	}
	binary.BigEndian.PutUint32(packet, uint32(len(packet)-4))
	_, err = r.in.Write(packet)
	return err
}

func (r erlang) ask(op byte, arguments ...int32) ([]byte, error) {
	var size uint32
	if err := errors.Join(r.command(op, arguments), binary.Read(r.out, binary.BigEndian, &size)); err != nil {
		return nil, fmt.Errorf("the Erlang VM exited: %w", err)
	}
	return io.ReadAll(io.LimitReader(r.out, int64(size)))
}

func (r erlang) send(_ context.Context, fixes []fix) error { return r.command('X', fixes) }

func (r erlang) frames(user int) ([]byte, error) { return r.ask('V', int32(user)) }

func (r erlang) handled() (int, error) {
	answer, err := r.ask('H')
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(string(answer))
}
