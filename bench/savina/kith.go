package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

func (j job) newHost(c contender) (*host.Host, error) {
	kinds := slices.Clone(j.kinds)
	if c == sharded {
		for i := range kinds {
			kinds[i].Placement = host.Sharded
		}
	}
	return host.New(kinds...)
}

func (j job) ask(ctx context.Context, h *host.Host) (int, error) {
	root := actors.Address{Kind: rootKind, ID: 1}
	h.Start(root, &actors.Begin{})
	return host.Ask(ctx, h, root, run{n: j.n})
}

// runHere runs a job in this process, and returns its result.
func (j job) runHere(ctx context.Context, c contender) (int, error) {
	h, err := j.newHost(c)
	if err != nil {
		return 0, err
	}
	result, err := j.ask(ctx, h)
	return result, errors.Join(err, h.Close(ctx))
}

// child is Kith's side of a trial.Process. Its arguments are the contender, the workload and n.
// The parent kills it if it hangs.
func child(args []string) error {
	usage := errors.New("the arguments of child are default or sharded, a workload, and its n")
	if len(args) != 3 {
		return usage
	}
	i := slices.IndexFunc(workloads, func(w workload) bool { return w.name == args[1] })
	n, err := strconv.Atoi(args[2])
	if i < 0 || err != nil {
		return usage
	}
	ctx, j := context.Background(), job{workloads[i], n}
	h, err := j.newHost(contender(args[0]))
	if err != nil {
		return err
	}
	fmt.Println("ready")
	input := bufio.NewScanner(os.Stdin)
	if input.Scan() {
		result, err := j.ask(ctx, h)
		if err != nil {
			return err
		}
		fmt.Println(result)
		input.Scan() // the parent reads the CPU time first
	}
	return errors.Join(input.Err(), h.Close(ctx))
}
