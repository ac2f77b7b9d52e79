// Command textbook measures Kith's user actors beside the floor: make bench-textbook.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"time"

	"github.com/kith-nearby/kith/bench/internal/actorbench"
	"github.com/kith-nearby/kith/bench/internal/population"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "textbook:", err)
		os.Exit(1)
	}
}

func run() error {
	o := actorbench.Options{Progress: os.Stderr}
	users := flag.Int("users", 1_000_000, "users online, for example -users 10000000")
	near := flag.Int("near", 4, "friends in range, of 40")
	profile := flag.String("cpuprofile", "", "write a CPU profile of Kith's measurement to this file")
	flag.DurationVar(&o.For, "for", time.Minute, "least duration of Kith's measurement")
	flag.IntVar(&o.Collections, "collections", 5, "least number of garbage collections during Kith's measurement")
	flag.Parse()
	p, err := population.New(*users, *near)
	if err != nil {
		return err
	}
	if *profile != "" {
		file, err := os.Create(*profile)
		if err != nil {
			return err
		}
		defer file.Close()
		o.Profile = file
	}
	floor := actorbench.Floor(p, o.For/6)
	fmt.Printf("floor: %.0f fixes/s, %v of CPU per fix\n", floor.FixesPerS(), floor.CPU/time.Duration(max(floor.Fixes, 1)))
	debug.FreeOSMemory()
	r, err := actorbench.Kith(context.Background(), p, o)
	if err != nil {
		return err
	}
	fmt.Printf("kith: %d fixes in %.1f s, %v of CPU and %.2f messages per fix, %d garbage collections, %.2f GB resident\n",
		r.Fixes, r.Wall.Seconds(), r.CPU/time.Duration(r.Fixes), r.Messages, r.Collections, r.Resident/1e9)
	fmt.Printf("%d views equal brute force, with %.2f friends on average\n", r.Views, r.InView)
	fmt.Printf("users=%d floor_per_s=%.0f share_of_floor=%.3f fixes_per_s=%.0f fixes_per_cpu_s=%.0f bytes_per_user=%.0f\n",
		p.Users, floor.FixesPerS(), r.FixesPerS()/floor.FixesPerS(), r.FixesPerS(), float64(r.Fixes)/r.CPU.Seconds(), r.BytesPerUser)
	return nil
}
