package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"time"
)

// contender runs the workloads, each of which returns its sum. A ball carries the number of
// hops left and the sum of those numbers so far; ping-pong is a ring of two.
type contender interface {
	request(ctx context.Context, n int) int
	// between makes n requests, one at a time, from an actor that stays responsive.
	between(n int) int
	timers(n int) int
	// restarts crashes supervised children n times, and waits for each to report its new start.
	restarts(n int) int
	ring(size, hops int) int
	skynet(leaves int) int
	fanIn(each int) int
	// idle leaves n actors running, each of which has reported its number.
	idle(n int) int
	// connect prepares ping-pong between two processes. The client's play starts it.
	connect(e endpoint) (play func(hops int) int)
}

// endpoint is the server or the client, with loopback ports for both.
type endpoint struct {
	server             bool
	own, other, secret string
}

// child is the Go side of a trial.Process, whose results are a sum and its memory in bytes.
// Its arguments are the contender, the workload, n, two ports and a secret.
func child(args []string) error {
	if len(args) != 6 {
		return errors.New("child is for this program's own use")
	}
	name, n := args[1], must(strconv.Atoi(args[2]))
	var c contender
	switch args[0] {
	case "protoactor":
		c = newProto()
	case "goroutines":
		c = goroutines{}
	default:
		c = newKith(args[0] == "sharded", name)
	}
	var play func(int) int
	switch name {
	case "serve":
		c.connect(endpoint{true, args[3], args[4], args[5]})
	case "remote":
		play = c.connect(endpoint{false, args[4], args[3], args[5]})
		play(2) // opens the connections
	}
	input := bufio.NewScanner(os.Stdin)
	for fmt.Println("ready"); input.Scan(); {
		var sum, bytes int
		switch name {
		case "request":
			sum = c.request(context.Background(), n)
		case "deadline":
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			sum = c.request(ctx, n)
			cancel()
		case "between":
			sum = c.between(n)
		case "timers", "timers-keyed":
			sum = c.timers(n)
		case "restart":
			sum = c.restarts(n)
		case "pingpong-within", "pingpong-across":
			sum = c.ring(2, n)
		case "ring":
			sum = c.ring(ringSize, n)
		case "skynet":
			sum = c.skynet(n)
		case "fanin":
			sum = c.fanIn(n / senders)
		case "remote":
			sum = play(n)
		case "memory":
			before := liveBytes()
			sum = c.idle(n)
			bytes = liveBytes() - before
		}
		fmt.Println(sum, bytes)
	}
	runtime.KeepAlive(c)
	return input.Err()
}

func liveBytes() int {
	runtime.GC()
	runtime.GC() // the second empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc + m.StackInuse)
}

// must ends the child on an error, which fails the whole run.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
