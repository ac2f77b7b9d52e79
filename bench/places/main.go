// Command places scores the rules for arrivals and departures on simulated days of people and
// their phones.
//
// People commute and run errands, with stays of five minutes to eight hours, and a road that passes a place.
// Places have a radius of 150 m. Accuracy is 5 to 15 m outdoors, and 30 to 100 m indoors with correlated errors.
// One fix in 200 is 300 to 1,000 m off and claims 30 m, and one in 100 is a cell fix. The network fails about
// three times a day, for 2 to 30 minutes. A third of the people have a tablet at home, which the baselines are
// spared. phone.go has the apps' intervals and distance filters.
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
