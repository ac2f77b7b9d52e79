package instance_test

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/testkit/scripttest"
	"github.com/kith-nearby/kith/presence"
)

var rewrite = flag.Bool("rewrite", false, "write what the scripts answer into testdata")

// The effects of a Core and their order are its contract (A2). Each script has
// messages to node n1, and below each the effects that it must answer. "+5s"
// lets time pass, "wall+5s" the wall clock only, as while a machine is suspended.
// "ok", "gone", … answer the last command, "ok do=3" the third. Random words
// are shown as r1, r2, … A line "restart" goes on with a new Core.
func TestScripts(t *testing.T) {
	scripttest.Run(t, *rewrite, func(t *testing.T) func(string) string {
		s := newScript(t, 1)
		return func(line string) string {
			if line != "restart" {
				return strings.Join(s.run(line), "\n")
			}
			next := newScript(t, s.seed+1)
			next.clock, next.words = s.clock, s.words
			s = next
			return ""
		}
	})
}

// script is one run: the Core, its clocks, and all that it asked.
type script struct {
	t     *testing.T
	core  *instance.State
	clock clocks
	asked []registry.Command
	words map[string]string
	seed  uint64
}

func newScript(t *testing.T, seed uint64) *script {
	cfg := instance.Default()
	cfg.Name, cfg.Addresses = "n1", registry.Addresses{Public: "https://n1"}
	require.NoError(t, cfg.Validate())
	core := instance.New(&cfg, rand.New(rand.NewPCG(seed, 0)))
	return &script{t: t, core: core, clock: startOfClocks, words: map[string]string{}, seed: seed}
}

// run is one line: time, then a message.
func (s *script) run(line string) []string {
	words := strings.Fields(line)
	for len(words) > 1 {
		wall := strings.HasPrefix(words[0], "wall")
		d, err := time.ParseDuration(strings.TrimPrefix(words[0], "wall"))
		if err != nil {
			break
		}
		s.clock.wall = s.clock.wall.Add(d)
		if !wall {
			s.clock.mono += d
		}
		words = words[1:]
	}
	return s.step(s.message(words))
}

func (s *script) step(m actors.Message) (effects []string) {
	var out actors.Outbox
	s.core.Step(s.clock.now(), m, &out)
	for i := range out.Effects {
		e := &out.Effects[i]
		text := protocol.EffectText(e)
		switch e.Kind {
		case protocol.DoEffect:
			s.asked = append(s.asked, e.Value.(registry.Command))
		case protocol.StandEffect:
			if until := e.Value.(*registry.Standing).Until; !until.IsZero() {
				text += " until=" + hour(until)
			}
		case actors.Send:
			require.Equal(s.t, *out.Effects[i-1].Value.(*registry.Standing), e.Message.(*protocol.Stood).Standing)
			text = "send " + protocol.AddressText(e.To) + " stood"
		case actors.Reply:
			if v, ok := e.Value.(instance.Snapshot); ok {
				text += describe(v)
			}
		}
		effects = append(effects, s.name(text))
	}
	if n := out.Counts[protocol.Unhandled]; n > 0 {
		effects = append(effects, "unhandled")
	}
	return effects
}

func hour(t time.Time) string { return t.UTC().Format("15:04:05.000") }

func describe(v instance.Snapshot) string {
	good := "never"
	if !v.Good.IsZero() {
		good = hour(v.Good)
	}
	return fmt.Sprintf(" %v %v lost=%t exit=%t good=%s age=%v stored=%d seq=%d %+v", v.Instance, v.Phase, v.Lost, v.Exit, good, v.Age, v.Stored, v.Seq, v.Counts)
}

var word = regexp.MustCompile(`\b[0-9a-f]{16}\b`)

// name replaces random words.
func (s *script) name(text string) string {
	return word.ReplaceAllStringFunc(text, func(w string) string {
		if s.words[w] == "" {
			s.words[w] = fmt.Sprintf("r%d", len(s.words)+1)
		}
		return s.words[w]
	})
}

// message reads "verb key=value…".
func (s *script) message(words []string) actors.Message {
	c := scripttest.ParseCommand(s.t, strings.Join(words, " "))
	args, number := c.Args, c.Number
	switch words[0] {
	case "begin":
		return &actors.Begin{}
	case "tick":
		return &actors.Tick{}
	case "nudged":
		return &protocol.Nudged{}
	case "drain":
		return &protocol.Drain{}
	case "retire":
		return &protocol.Retire{Ask: actors.Ask(number("ask"))}
	case "inspect":
		return &protocol.Inspect{Ask: actors.Ask(number("ask"))}
	case "resync":
		return &protocol.Resync{}
	}
	m := &protocol.Done{Command: s.asked[len(s.asked)-1]}
	if n := number("do"); n > 0 {
		m.Command = s.asked[n-1]
	}
	switch code, ok := registry.ParseCode(words[0]); {
	case ok:
		m.Reply = registry.Done{
			Code: code, Now: presence.Millis(s.clock.wall.UnixMilli()%1_000_000 + int64(number("ahead"))), Epoch: number("epoch"), Seq: number("seq"),
			Marker: args["marker"], Server: args["server"],
		}
	case words[0] == "odd":
		m.Reply = registry.Tombstones{}
	case words[0] == "error":
		m.Err = errors.New("redis is away")
	default:
		s.t.Fatalf("no such message: %q", words[0])
	}
	return m
}
