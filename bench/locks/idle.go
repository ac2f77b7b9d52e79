//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/presence"
)

var idleSetups = [...]string{"PostgreSQL, network and standby", "PostgreSQL, loopback, no flush", "SQLite"}

// block is one measurement.
type block struct {
	Took       time.Duration
	RoundTrips int64 // only across the network
}

// compareBlocks has another build of this command and this one take turns, block by block, so that
// both meet the same noise.
func compareBlocks(ctx context.Context, other string) error {
	const warmUp, blocks = 30, 300
	self, err := os.Executable()
	if err != nil {
		return err
	}
	var questions [2]*json.Encoder
	var answers [2]*json.Decoder
	for i, path := range [...]string{other, self} {
		cmd := exec.Command(path, "-child")
		cmd.Stderr = os.Stderr
		in, err1 := cmd.StdinPipe()
		out, err2 := cmd.StdoutPipe()
		if err := errors.Join(err1, err2, cmd.Start()); err != nil {
			return err
		}
		defer func() { _, _ = in.Close(), cmd.Wait() }()
		questions[i], answers[i] = json.NewEncoder(in), json.NewDecoder(out)
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "a block of a friend: other commit, this tree\tp50 ms\tratio\tp90 ms\tround trips\t")
	for setup, name := range idleSetups {
		var took [2][]time.Duration
		var trips [2][]int64
		for i := 0; i < 2*(warmUp+blocks); i++ {
			var b block
			side := rand.IntN(2) // a fixed order could fall into step with periodic work, such as the disk's
			if err := errors.Join(ctx.Err(), questions[side].Encode(setup), answers[side].Decode(&b)); err != nil {
				return err
			}
			if i >= 2*warmUp {
				took[side], trips[side] = append(took[side], b.Took), append(trips[side], b.RoundTrips)
			}
		}
		for side := range took {
			slices.Sort(took[side])
			slices.Sort(trips[side])
		}
		at := func(side, p int) float64 { return millis(percentile(took[side], p)) }
		roundTrips := ""
		if setup == 0 { // the median omits those of background work
			roundTrips = fmt.Sprintf("%d, %d", percentile(trips[0], 50), percentile(trips[1], 50))
		}
		fmt.Fprintf(table, "%s\t%.2f, %.2f\t%.2f\t%.2f, %.2f\t%s\t\n", name, at(0, 50), at(1, 50), at(1, 50)/at(0, 50), at(0, 90), at(1, 90), roundTrips)
	}
	return table.Flush()
}

// answerBlocks makes one block for each index of idleSetups that it reads, until its input ends.
func answerBlocks(ctx context.Context) error {
	runtime.GOMAXPROCS(8) // the proxies sleep in system calls
	far, err := startServer(ctx, 50)
	if err != nil {
		return err
	}
	defer far.close()
	near, err := startServer(ctx, 50)
	if err != nil {
		return err
	}
	defer near.close()
	remote, err := far.addDelays(ctx)
	if err != nil {
		return err
	}
	var stores []store.Store
	for _, address := range [...]string{remote, near.url} {
		db, err := postgres.Open(ctx, address, postgres.Options{})
		if err != nil {
			return err
		}
		defer db.Close()
		stores = append(stores, db)
	}
	db, err := sqlite.Open(ctx, filepath.Join(near.dir, "kith.db"), sqlite.Options{})
	if err != nil {
		return err
	}
	defer db.Close()
	stores = append(stores, db)
	far.setDelays(1)
	questions, answers := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for u := presence.UserID(1); ; u += 2 {
		var setup int
		if err := questions.Decode(&setup); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		b, err := measureBlock(ctx, stores[setup], &far.network, u)
		if err == nil {
			err = answers.Encode(b)
		}
		if err != nil {
			return err
		}
	}
}

// measureBlock makes two new friends, and times the store's call in which one blocks the other.
func measureBlock(ctx context.Context, db store.Store, network *proxy, u presence.UserID) (block, error) {
	now := presence.Millis(time.Now().UnixMilli())
	a, _, err1 := db.Ensure(ctx, public(u), now)
	b, _, err2 := db.Ensure(ctx, public(u+1), now)
	_, err3 := db.Do(ctx, store.Befriend, a.ID, b.ID, now)
	if err := errors.Join(err1, err2, err3); err != nil {
		return block{}, err
	}
	ctx = keyed(ctx, fence.New(time.Hour, time.Now), time.Now())
	requests, began := network.requests.Load(), time.Now()
	out, err := db.Do(ctx, store.Block, a.ID, b.ID, now)
	if err == nil && !out.Ended {
		err = errors.New("a block has not ended the friendship")
	}
	return block{time.Since(began), network.requests.Load() - requests}, err
}
