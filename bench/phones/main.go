//go:build linux

// Command phones plays the phones of BenchmarkHour. It uses only what the Go client of the last
// release has, so that it can be built with either client.
//
// It reads an order as one line of JSON, connects the phones, and writes a line. It then answers
// each further line with what was measured since the previous one, and ends with its input.
//
// Centrifugo is used with JSON, its Redis engine in a cluster, and a channel per user, to which friends
// subscribe only in range and in the foreground. It pings every 55 s, and its resting clients publish
// every three minutes.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"
)

type order struct {
	Addrs      []string // phones connect to them in turn
	Secret     string   // signs tokens
	Centrifugo bool
	People     []person
}

type person struct {
	User     string
	Lat, Lng float64
	InRange  []string // friends
	Absent   string   // a friend who is never online
}

// report covers one period. Bytes and packets are per hour, in both directions.
type report struct {
	UserHours                    float64
	Bytes, Packets               float64 // of the average phone
	RestingBytes, RestingPackets float64 // of one that rests in the background
	Pushes                       int
	P50, P99                     float64 // ms from a fix to a friend, on another node if there is one
	Reconnects, Places           int     // connections that ended early; place events received
}

type crowd struct {
	order
	phones map[string]*phone

	mu        sync.Mutex
	latencies []float64
	report    report
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	c := &crowd{phones: map[string]*phone{}}
	check(in.Decode(&c.order))
	meterDials()
	c.start(context.Background())
	for {
		var question any
		err := errors.Join(out.Encode(c.take()), in.Decode(&question))
		if errors.Is(err, io.EOF) {
			return
		}
		check(err)
	}
}

// start returns when every phone has logged in, 32 at a time.
func (c *crowd) start(ctx context.Context) {
	for i, who := range c.People {
		random := rand.New(rand.NewPCG(uint64(i), 45))
		c.phones[who.User] = &phone{person: who, crowd: c, number: i, random: random, addr: c.Addrs[i%len(c.Addrs)]}
	}
	var all sync.WaitGroup
	turns := make(chan struct{}, 32)
	for _, who := range c.People {
		turns <- struct{}{}
		all.Add(1)
		go c.phones[who.User].live(ctx, sync.OnceFunc(func() {
			<-turns
			all.Done()
		}))
	}
	all.Wait()
}

func (c *crowd) count(change func(*report)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.report)
}

// shown notes that viewer has received the position that user reported at ts.
func (c *crowd) shown(viewer *phone, user string, ts int64) {
	sender := c.phones[user]
	if sender == nil || sender.addr == viewer.addr && len(c.Addrs) > 1 {
		return
	}
	if at := sender.fixedAt.Load(); at != nil && at.UnixMilli() == ts {
		c.count(func(*report) { c.latencies = append(c.latencies, time.Since(*at).Seconds()*1000) })
	}
}

func (c *crowd) take() report {
	var all, resting usage
	for _, p := range c.phones {
		used, awake := p.meter.take()
		if all.add(used); !awake {
			resting.add(used)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.report
	r.UserHours, r.Pushes = all.online.Hours(), len(c.latencies)
	r.Bytes, r.Packets = all.perHour()
	r.RestingBytes, r.RestingPackets = resting.perHour()
	if slices.Sort(c.latencies); r.Pushes > 0 {
		r.P50, r.P99 = c.latencies[r.Pushes/2], c.latencies[r.Pushes*99/100]
	}
	c.report, c.latencies = report{}, nil
	return r
}
