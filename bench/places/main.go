// Command places scores the rules for arrivals and departures on simulated days of people and
// their phones. docs/benchmarks.md describes the model.
//
//	go run ./bench/places -days 2100 -app OwnTracks
package main

import (
	"flag"
	"fmt"
	"strings"
)

func main() {
	days := flag.Int("days", 7000, "person-days for each app")
	seed := flag.Uint64("seed", 4, "of the people; the rules were tuned on 1 to 3")
	only := flag.String("app", "", "only the apps whose name contains this")
	flag.Parse()
	fmt.Println("| App | Rule | Stays announced | False events per 100 days | Median delay | Of all stays |\n|---|---|--:|--:|--:|--:|")
	for _, a := range apps {
		if !strings.Contains(a.name, *only) {
			continue
		}
		for i, s := range run(a, *seed, max(1, (*days+daysOfAPerson-1)/daysOfAPerson)) {
			fmt.Printf("| %s | %s | %.1f %% | %.2f | %d s | %.1f %% |\n", a.name, rules[i].name,
				s.share(), s.falsePer100Days(), s.medianDelay()/second, 100*float64(s.allAnnounced)/float64(s.all))
		}
	}
}
