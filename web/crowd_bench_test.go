package web

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/tracing"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// DevTools slows the page by the wall clock, so on a busy machine only -slowdown=1 gives steady figures.
var slowdown = flag.Float64("slowdown", 4, "how many times BenchmarkCrowd slows the page's CPU")

// BenchmarkCrowd uses the page among many people who each report every ten seconds, with the CPU
// slowed four times. It reports the longest task of each action, and the time to a usable list.
// Both are CPU time of the page's thread, which includes the slowdown. No task should exceed 200 ms.
func BenchmarkCrowd(b *testing.B) {
	for _, friends := range []int{200, 2000} {
		b.Run(fmt.Sprintf("friends=%d", friends), func(b *testing.B) {
			c := serveFair(b, friends, friends/2)
			fixes := 8640 * friends / 2000 // a node accepts 10,000 at once
			c.storeYesterday(fixes)
			each(99, func(i int) { c.ask(crowdName(i), `"op":"send","text":"We are at the north gate."`) })
			c.walk(10 * time.Second)
			for _, width := range []int64{390, 1280} {
				b.Run(fmt.Sprintf("width=%d", width), func(b *testing.B) {
					tb := c.signIn(b, chromedp.EmulateViewport(width, 844), motion("no-preference"))
					for b.Loop() {
						reportTasks(b, tb.trace(func() { tb.useCrowd(friends) }))
					}
				})
			}
		})
	}
}

// storeYesterday gives alice a track of so many fixes, spread over the previous day.
func (c *fair) storeYesterday(count int) {
	year, month, day := time.Now().Date()
	midnight := time.Date(year, month, day-1, 0, 0, 0, 0, time.Local)
	fixes := make([]map[string]any, count)
	for i := range fixes {
		part := float64(i) / float64(count)
		fixes[i] = map[string]any{
			"seq": i + 2, "ts": midnight.UnixMilli() + int64(part*86_400_000), "acc": 10,
			"lat": homeLat + part*math.Sin(60*part)/111, "lng": homeLng + part*math.Cos(60*part)/68,
		}
	}
	for batch := range slices.Chunk(fixes, 1000) {
		c.call(http.MethodPost, "/v1/fixes", token("alice", time.Hour), map[string]any{"fixes": batch})
	}
}

// useCrowd does what a user does, and marks the start of each action in the trace.
func (tb *tab) useCrowd(friends int) {
	slow := func(rate float64) {
		tb.run(command(emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: rate}))
	}
	mark := func(name string) { eval[bool](tb, `Boolean(performance.mark("action:`+name+`"))`) }
	act := func(name string, do func()) {
		mark(name)
		do()
		eval[bool](tb, `new Promise((done) => setTimeout(() => requestAnimationFrame(() => done(true)), 1000))`) // the panel is redrawn meanwhile
	}
	const next = `[...document.querySelectorAll("#tab-panel button")].find((e) => /^(Show more|Next)/.test(e.textContent) && !e.disabled)`
	slow(*slowdown)
	mark("load")
	tb.run(chromedp.Reload())
	tb.until("lists all", fmt.Sprintf(`Number(document.querySelector("#near-title .count")?.textContent) === %d`, friends))
	eval[bool](tb, `new Promise((done) => requestAnimationFrame(() => setTimeout(done, 0, true)))`)
	act("move", func() { tb.run(chromedp.Sleep(time.Second)) })
	act("select", func() { tb.click("#near .row-head") })
	act("introduce", func() { tb.button("Introduce to a friend"); tb.click("#introduce label input") })
	act("", func() { tb.click("#introduce > .buttons button") })
	act("type", func() { tb.fill("#tab-panel input:not([type])", "friend") })
	act("next", func() { eval[bool](tb, `(`+next+`.click(), true)`) })
	mark("")
	slow(1)
	eval[bool](tb, `(async () => { for (let e; (e = `+next+`); await null) e.click(); return true })()`)
	mark("")
	slow(*slowdown)
	act("end", func() { eval[bool](tb, `(document.querySelector("#near").lastElementChild.scrollIntoView(), true)`) })
	act("invite", func() { tb.fill("#invite-name", "Zoe"); tb.click(".ticks label input") })
	act("room", func() { tb.click("#tab-rooms"); tb.has("#room-name .count", fmt.Sprint(friends/2)) })
	act("chat", func() { tb.click("#room-chat"); tb.has("#room-said", "north gate") })
	act("list", func() { tb.click("#tab-people") })
	act("offer", func() {
		for _, button := range []string{"#tab-places", "#places button", "#offer label input"} {
			tb.click(button)
		}
	})
	act("", func() { tb.button("Not now") })
	act("track", func() {
		for _, button := range []string{"#tab-me", "#open-track", `[aria-label="Previous day"]`} {
			tb.click(button)
		}
		tb.until("draws yesterday", `document.querySelector('#track [type="range"]')?.max > 800 && document.querySelector(".route-line")`)
	})
	mark("")
	slow(1)
	tb.click("#tab-people")
}

// traceEvent is an event of Chromium's trace. Times are in microseconds; Tdur is CPU time.
type traceEvent struct {
	Name     string
	Pid, Tid int
	Ts, Tdur float64
}

// trace returns the tasks and marks of the browser while fn runs, in order.
func (tb *tab) trace(fn func()) (events []traceEvent) {
	complete := make(chan struct{}, 1)
	var raw [][]byte
	require.NoError(tb.t, chromedp.Listen(tb.ctx, func(ev any) {
		switch ev := ev.(type) {
		case *tracing.EventDataCollected:
			for _, v := range ev.Value {
				raw = append(raw, v)
			}
		case *tracing.EventTracingComplete:
			select {
			case complete <- struct{}{}:
			default: // the listener of an earlier trace
			}
		}
	}))
	config := &tracing.TraceConfig{IncludedCategories: []string{"disabled-by-default-devtools.timeline", "blink.user_timing"}, ExcludedCategories: []string{"*"}}
	tb.run(command(tracing.Start, tracing.StartParams{TraceConfig: config}))
	fn()
	tb.run(command(tracing.End, cdp.Empty{}))
	select {
	case <-complete:
	case <-time.After(patience):
		tb.t.Fatal("the trace did not end")
	}
	events = make([]traceEvent, len(raw))
	for i, text := range raw {
		require.NoError(tb.t, json.Unmarshal(text, &events[i]))
	}
	slices.SortStableFunc(events, func(a, b traceEvent) int { return cmp.Compare(a.Ts, b.Ts) })
	return events
}

// reportTasks reports the tasks of the thread that made the marks, by action.
func reportTasks(b *testing.B, events []traceEvent) {
	longest, total := map[string]float64{}, map[string]float64{}
	var mark traceEvent
	var action string
	for _, e := range events {
		if name, ok := strings.CutPrefix(e.Name, "action:"); ok {
			mark, action = e, name
		}
		onPage := e.Pid == mark.Pid && e.Tid == mark.Tid
		if action != "" && onPage && e.Name == "RunTask" {
			longest[action] = max(longest[action], e.Tdur/1000)
			total[action] += e.Tdur / 1000
		}
	}
	require.Positive(b, total["load"], "the trace has no tasks")
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(total["load"], "ms-to-list")
	for action, ms := range longest {
		b.ReportMetric(ms, "ms/"+action)
	}
}
