package nodetest_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

var first, second = at(plainKind, 1), at(plainKind, 2)

func TestContract_KeyedTimers(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.in(first, func(p *probe, now time.Time, out *actors.Outbox) {
			p.name = "a"
			out.Timer(now.Add(2500 * time.Millisecond))
			for i, key := range []string{"replaced", "cancelled", "third", "ends"} {
				out.After(key, now.Add(time.Duration(i+1)*time.Second), named{Name: key})
			}
			out.After("twin", now.Add(3*time.Second), named{Name: "twin"})
			out.After("replaced", now.Add(2*time.Second), named{Name: "replacement"})
			out.After("cancelled", time.Time{}, nil)
			out.After("distant", time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), named{Name: "distant"})
		})
		r.wait(1900 * time.Millisecond)
		r.expect()
		r.wait(1500 * time.Millisecond)
		r.expect("a gets replacement", "a *actors.Tick", "a gets third", "a gets twin")

		r.in(first, stop)
		r.start(first, named{Name: "b"})
		r.wait(time.Minute)
		r.expect("b starts")
	})
}

func TestContract_ManyTimersFireInOrder(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		var want []string
		r.in(first, func(p *probe, now time.Time, out *actors.Outbox) {
			p.name = "a"
			for i := range 1000 {
				out.After(fmt.Sprint(i), now.Add(time.Second-time.Duration(i)*time.Microsecond), named{Name: fmt.Sprint(i)})
				want = append(want, fmt.Sprint("a gets ", 999-i))
			}
		})
		r.wait(time.Second)
		r.expect(want...)
	})
}

func TestContract_ATimerForThePastLetsTimePass(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.in(first, func(p *probe, now time.Time, out *actors.Outbox) {
			p.name, p.on = "a", func(_ *probe, now time.Time, m actors.Message, out *actors.Outbox) {
				out.After("again", now.Add(-time.Hour), m)
			}
			out.After("again", now, named{Name: "again"})
		})
		r.in(first, stop)
		require.NotEmpty(t, r.take())
	})
}

func TestContract_ExceedingALimitCrashesTheActor(t *testing.T) {
	for name, exceed := range map[string]action{
		"key":          func(_ *probe, now time.Time, out *actors.Outbox) { out.After(strings.Repeat("k", 256), now, named{}) },
		"unknown kind": func(_ *probe, _ time.Time, out *actors.Outbox) { out.SpawnChild(200, named{}) },
		"no message":   func(_ *probe, _ time.Time, out *actors.Outbox) { out.SpawnChild(plainKind, nil) },
		"timers": func(_ *probe, now time.Time, out *actors.Outbox) {
			for i := range 1<<17 + 1 {
				out.After(fmt.Sprint(i), now.Add(time.Hour), named{})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			contract(t, func(t *testing.T, r *rig) {
				r.in(first, func(_ *probe, _ time.Time, out *actors.Outbox) { out.Monitor(out.Spawn(plainKind, r.do(exceed))) })
				r.expect("sees plain panicked")
			})
		})
	}
}

func (r *rig) ask(to actors.Target, timeout time.Duration, f action) {
	r.in(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
		out.Call(actors.Request{To: to, Message: r.do(f), Timeout: timeout})
	})
}

func answer(v any) action {
	return func(_ *probe, _ time.Time, out *actors.Outbox) { out.Reply(out.Asker, v) }
}

// answerAfter answers in a later Step.
func answerAfter(d time.Duration, v any) action {
	return func(p *probe, now time.Time, out *actors.Outbox) {
		asker := out.Asker
		out.After(fmt.Sprint(asker), now.Add(d), p.do(func(_ *probe, _ time.Time, out *actors.Outbox) { out.Reply(asker, v) }))
	}
}

func TestContract_ARequestHasOneResult(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.ask(second, 0, answer(1))
		r.expect("result <nil> " + host.ErrNoActor.Error())

		r.in(second, answer(nil))
		r.ask(second, 0, answer(1))
		r.ask(second, 0, answer(errors.New("sold out")))
		r.ask(first, 0, answer("itself"))
		r.expect("result 1 <nil>", "result <nil> sold out", "result itself <nil>")

		r.ask(second, 0, answerAfter(4*time.Second, "in time"))
		r.ask(second, 0, answerAfter(6*time.Second, "late"))
		r.ask(second, time.Second, answerAfter(2*time.Second, "late"))
		r.wait(time.Minute)
		timeout := "result <nil> " + host.ErrTimeout.Error()
		r.expect(timeout, "result in time <nil>", timeout)

		r.ask(second, 0, answerAfter(time.Second, "never"))
		r.ask(second, 0, crash)
		stopped := "result <nil> " + host.ErrStopped.Error()
		r.expect(stopped, stopped)
	})
}

func TestContract_AResultReachesOnlyTheLifeThatAsked(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.in(second, answer(nil))
		r.ask(second, 0, answerAfter(time.Second, "old"))
		r.in(first, stop)
		r.ask(second, 0, answerAfter(2*time.Second, "new"))
		r.wait(time.Minute)
		r.expect("result new <nil>")
	})
}

func TestContract_ARequestFollowsAStart(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.in(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
			out.Call(actors.Request{To: out.Spawn(plainKind, named{Name: "b"}), Message: r.do(answer(1))})
		})
		r.expect("b starts", "result 1 <nil>")
	})
}

func TestContract_WaitingRequestsDelayNothing(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.in(second, answer(nil))
		silence := r.do(func(*probe, time.Time, *actors.Outbox) {})
		r.in(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
			for range 9_999 {
				out.Call(actors.Request{To: second, Message: silence})
			}
			out.Call(actors.Request{To: second, Message: r.do(answer(1))})
			out.Call(actors.Request{To: second, Message: silence})
			out.Call(double(2))
		})
		r.expectInAnyOrder("result 1 <nil>", "result 4 <nil>",
			"result <nil> the node is overloaded: an actor can have at most 10000 requests pending; wait for their results")
		r.wait(5 * time.Second)
		require.Len(t, r.take(), 9_999)
	})
}

func TestContract_AnInvalidRequestSaysWhy(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		for want, request := range map[string]actors.Request{
			"must be an actors.Address or an actors.Name": {Message: named{}},
			"message of a request is nil":                 {To: second},
			"must not be negative":                        {To: second, Message: named{}, Timeout: -1},
			"this one has 256 bytes":                      {To: actors.Name{Kind: durableKind, Key: strings.Repeat("k", 256)}, Message: named{}},
			"without NUL":                                 {To: actors.Name{Kind: durableKind, Key: "a\x00"}, Message: named{}},
			"has no names":                                {To: actors.Name{Kind: plainKind, Key: "k"}, Message: named{}},
		} {
			r.in(first, func(_ *probe, _ time.Time, out *actors.Outbox) { out.Call(request) })
			journal := r.take()
			require.Len(t, journal, 1)
			require.Contains(t, journal[0], want)
		}
	})
}

func TestContract_AnActorThatEndsInItsFirstStepReportsWhy(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.in(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
			stops, crashes := out.Spawn(plainKind, r.do(stop)), out.Spawn(groupKind, r.do(crash))
			out.Monitor(stops)
			out.Monitor(crashes)
		})
		r.expectInAnyOrder("sees plain stopped", "sees group panicked")
	})
}

func TestContract_AnActorWithoutAParentRestartsUpToItsLimit(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		slow := at(slowKind, 1)
		r.in(slow, crash)
		r.wait(900 * time.Millisecond)
		r.expect()
		r.wait(100 * time.Millisecond)
		r.expect("*actors.Begin")

		r.in(slow, crash)
		r.in(slow, crash)
		r.expect("*actors.Begin")
		r.in(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
			out.Start(slow, named{Name: "refused"})
			out.Track(7)
			out.Send(second, named{})
			out.Track(8)
		})
		r.wait(time.Hour)
		r.expectInAnyOrder("undelivered 7 "+host.ErrCrashLoop.Error(), "undelivered 8 "+host.ErrNoActor.Error())
	})
}

func TestContract_APanicInPolicyInitCountsAsACrash(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.in(at(badInitKind, 1), crash)
		r.wait(time.Hour)
		r.expect("escalated restart limit exceeded: actor bad_init:1 failed 3 times within 1m0s")
	})
}

// family starts a parent, and children named a, b, c and so on.
func (r *rig) family(parent actors.Address, kinds ...actors.Kind) (children []actors.Address) {
	r.in(parent, func(p *probe, _ time.Time, out *actors.Outbox) {
		p.name = "parent"
		for i, kind := range kinds {
			children = append(children, out.SpawnChild(kind, named{Name: string(rune('a' + i))}))
		}
	})
	require.Len(r.t, r.take(), len(kinds))
	return children
}

// tell is in for an actor that must be running.
func (r *rig) tell(to actors.Address, f action) {
	r.send(to, r.do(f))
	r.wait(50 * time.Millisecond)
}

// of returns the lines of a journal that contain a text.
func of(journal []string, text string) (lines []string) {
	for _, line := range journal {
		if strings.Contains(line, text) {
			lines = append(lines, line)
		}
	}
	return lines
}

func TestContract_AChildRestartsWithItsFirstMessage(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		c := r.family(first, plainKind, transientKind, permanentKind, slowKind)
		r.tell(c[0], crash)
		r.expect("parent sees plain panicked")
		r.tell(c[1], crash)
		r.expectInAnyOrder("parent sees transient panicked", "b starts")
		r.tell(c[1], stop)
		r.expect("parent sees transient stopped")
		r.tell(c[2], stop)
		r.expectInAnyOrder("parent sees permanent stopped", "c starts")
		r.tell(c[3], crash)
		r.wait(900 * time.Millisecond)
		r.expect("parent sees slow panicked")
		r.wait(100 * time.Millisecond)
		r.expect("d starts")
	})
}

func TestContract_ChildrenStopBeforeTheirParentInReverseOrder(t *testing.T) {
	for name, end := range map[string]action{"stop": stop, "panic": crash} {
		t.Run(name, func(t *testing.T) {
			contract(t, func(t *testing.T, r *rig) {
				c := r.family(first, permanentKind, plainKind, transientKind)
				r.tell(c[1], func(_ *probe, _ time.Time, out *actors.Outbox) {
					out.SpawnChild(plainKind, named{Name: "b1"})
					out.SpawnChild(plainKind, named{Name: "b2"})
				})
				r.in(second, func(_ *probe, _ time.Time, out *actors.Outbox) { out.Monitor(first) })
				r.take()
				r.tell(first, end)
				r.wait(time.Minute)
				r.expect("c stopping", "b2 stopping", "b sees plain stopped", "b1 stopping", "b sees plain stopped", "b stopping", "a stopping",
					"sees plain "+map[string]string{"stop": "stopped", "panic": "panicked"}[name])
			})
		})
	}
}

func TestContract_StopChildRunsTheHookAfterEarlierMessages(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		c := r.family(first, permanentKind, slowKind)
		r.tell(c[0], func(p *probe, _ time.Time, _ *actors.Outbox) {
			p.stopping = func(_ *probe, _ time.Time, out *actors.Outbox) { out.Send(first, named{Name: "flushed"}) }
		})
		r.tell(c[1], crash)
		r.take()
		r.tell(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
			out.Send(c[0], named{Name: "last"})
			for _, to := range []actors.Address{c[0], c[0], c[1], second} {
				out.StopChild(to)
			}
		})
		r.wait(time.Minute)
		r.expect("a gets last", "a stopping", "parent gets flushed", "parent sees permanent stopped")
	})
}

func TestContract_APanicInAStopHookDoesNotHoldUpTheParent(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		c := r.family(first, transientKind, transientKind)
		r.tell(c[1], func(p *probe, _ time.Time, _ *actors.Outbox) { p.stopping = crash })
		r.tell(first, stop)
		r.expect("b stopping", "a stopping")
	})
}

func TestContract_AChildPastItsLimitCrashesItsParent(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		var leaf actors.Address
		middle := r.do(func(p *probe, _ time.Time, out *actors.Outbox) {
			p.name = "middle"
			p.note("starts")
			out.SpawnChild(plainKind, named{Name: "sibling"})
			leaf = out.SpawnChild(transientKind, named{Name: "leaf"})
		})
		r.in(first, func(p *probe, _ time.Time, out *actors.Outbox) {
			p.name = "root"
			out.SpawnChild(permanentKind, middle)
		})
		for range 2 {
			r.tell(leaf, crash)
		}
		require.Empty(t, of(r.take(), "root"))
		r.tell(leaf, crash)
		journal := r.take()
		require.Equal(t, []string{"middle sees transient panicked", "sibling stopping"}, journal[:2])
		require.ElementsMatch(t, []string{"root sees permanent panicked", "middle starts", "sibling starts", "leaf starts"}, journal[2:])
	})
}

func TestContract_FailuresOutsideTheWindowAreForgotten(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		c := r.family(first, transientKind)
		for range 5 {
			r.tell(c[0], crash)
			r.wait(31 * time.Second)
		}
		require.Len(t, of(r.take(), "a starts"), 5)
	})
}

func TestContract_AChildThatCannotStartEscalates(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.in(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
			out.Monitor(out.Spawn(groupKind, r.do(func(_ *probe, _ time.Time, out *actors.Outbox) { out.SpawnChild(brokenKind, named{}) })))
		})
		r.expect("sees broken panicked", "sees broken panicked", "sees broken panicked", "sees group panicked")
	})
}

func TestContract_OneForAllRestartsTheSiblings(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		c := r.family(at(groupKind, 1), permanentKind, slowKind, plainKind, transientKind, plainKind)
		r.tell(c[4], crash)
		r.expect("parent sees plain panicked")

		r.tell(c[1], crash)
		journal := r.take()
		require.Equal(t, []string{"d stopping", "c stopping", "a stopping"}, of(journal, "stopping"))
		require.Len(t, of(journal, "parent sees"), 4)
		require.Empty(t, of(journal, "starts"))
		r.wait(time.Second)
		r.expectInAnyOrder("a starts", "b starts", "d starts")

		r.tell(c[3], crash)
		require.ElementsMatch(t, []string{"a starts", "b starts", "d starts"}, of(r.take(), "starts"))
	})
}

func TestContract_AStartDuringTheEndOfATreeReachesTheNextLife(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		c := r.family(first, plainKind, plainKind)
		r.tell(c[1], func(p *probe, _ time.Time, _ *actors.Outbox) {
			p.stopping = func(_ *probe, _ time.Time, out *actors.Outbox) {
				out.Send(first, named{Name: "dropped"})
				out.Start(first, named{Name: "heir"})
				out.Send(first, named{Name: "kept"})
			}
		})
		r.tell(first, stop)
		r.expect("b stopping", "a stopping", "heir starts", "heir gets kept")
	})
}
