//go:build linux

// Command database makes the calls to the store that nodes make, for BenchmarkDatabase. It uses only
// what the last release has, so that it can be built with either store.
//
// It reads an order as one line of JSON, opens the store, and writes a line. Each further line names
// an operation, which it repeats for a time and answers with a report. It ends with its input.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/internal/store/postgres"
)

type order struct {
	URL    string
	Active int // every tenth account, each with 400 friends
}

type question struct {
	Operation string
	For       time.Duration
}

type report struct {
	Count        int64
	Elapsed, CPU time.Duration
	Blocks       []time.Duration // how long each took, in order of length
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var o order
	check(in.Decode(&o))
	db, err := postgres.Open(context.Background(), o.URL, postgres.Options{Timeout: time.Minute})
	check(err)
	// A node's heap is large, so it collects garbage far less often than this program would.
	defer runtime.KeepAlive(make([]byte, 256<<20))
	n := &node{db: db, active: o.Active, ctx: context.Background()}
	for r := (report{}); ; {
		var q question
		err := errors.Join(out.Encode(r), in.Decode(&q))
		if errors.Is(err, io.EOF) {
			check(db.Close())
			return
		}
		check(err)
		r = n.repeat(n.operations()[q.Operation], q.For)
	}
}

func (n *node) repeat(op operation, period time.Duration) (r report) {
	var count atomic.Int64
	var workers sync.WaitGroup
	start, before := time.Now(), cpu()
	for range op.workers {
		workers.Go(func() {
			for time.Since(start) < period {
				count.Add(int64(op.do()))
			}
		})
	}
	for op.withBlocks && time.Since(start) < period {
		r.Blocks = append(r.Blocks, n.block())
		<-time.After(rand.N(100 * time.Millisecond))
	}
	workers.Wait()
	slices.Sort(r.Blocks)
	r.Count, r.Elapsed, r.CPU = count.Load(), time.Since(start), cpu()-before
	return r
}

func cpu() time.Duration {
	var u syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "database:", err)
		os.Exit(1)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
