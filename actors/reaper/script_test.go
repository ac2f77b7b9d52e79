package reaper_test

import (
	"flag"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/testkit/scripttest"
	"github.com/kith-nearby/kith/presence"
)

var rewrite = flag.Bool("rewrite", false, "write what the scripts answer into testdata")

// Each script has what happens to a cluster in which B#1 is ourselves, and below
// it what the reaper asked for meanwhile, at what time and how often. A line that
// begins with = starts a new cluster.
func TestScripts(t *testing.T) {
	scripttest.Run(t, *rewrite, beginScript)
}

func beginScript(t *testing.T) func(string) string {
	m := newModel()
	var answer strings.Builder
	return func(line string) string {
		if strings.HasPrefix(line, "=") {
			m = newModel()
			return ""
		}
		answer.Reset()
		m.events = nil
		m.script(t, strings.Fields(line), &answer)
		for _, e := range m.events {
			if m.trace != nil {
				break
			}
			fmt.Fprintf(&answer, "%s %s", e.at.Sub(start).Round(time.Second/4), e.what)
			if e.times > 1 {
				fmt.Fprintf(&answer, " ×%d", e.times)
			}
			answer.WriteByte('\n')
		}
		return answer.String()
	}
}

func instances(t *testing.T, words []string) (all []model.Instance) {
	for _, w := range words {
		i, err := model.ParseInstance(w)
		require.NoError(t, err, w)
		all = append(all, i)
	}
	return all
}

func duration(t *testing.T, s string) time.Duration {
	d, err := time.ParseDuration(s)
	require.NoError(t, err)
	return d
}

var witnesses = map[string]registry.Witness{
	"unseen": registry.Unseen, "alive": registry.Alive, "dead": registry.Dead, "goodbye": registry.Goodbye,
}

// script does one line: "verb instance… arguments".
func (m *rig) script(t *testing.T, words []string, answer *strings.Builder) {
	verb, args := words[0], words[1:]
	switch verb {
	case "nodes": // they beat, and gossip shows them
		for _, i := range instances(t, args) {
			m.node(i)
		}
	case "begin":
		m.begin()
	case "run":
		m.run(duration(t, args[0]))
	case "stop": // no more beats
		m.beats[instances(t, args[:1])[0]] = false
	case "beat":
		m.beats[instances(t, args[:1])[0]] = true
	case "gossip": // what everybody sees of it
		m.gossip[instances(t, args[:1])[0]] = witnesses[args[1]]
	case "mine": // what we see of it
		m.mine[instances(t, args[:1])[0]] = witnesses[args[1]]
	case "state":
		s, err := registry.ParseState(args[1])
		require.NoError(t, err)
		m.rows[instances(t, args[:1])[0]].State = s
	case "rows": // that many rooms of it, each with so many peers
		m.fill(t, instances(t, args[:1])[0], args[1], args[2])
	case "show":
		m.show(t, instances(t, args), answer)
	case "count":
		m.count(answer)
	default:
		m.scriptRare(t, verb, args, answer)
	}
}

// scriptRare does the lines that few scripts have.
func (m *rig) scriptRare(t *testing.T, verb string, args []string, answer *strings.Builder) {
	switch verb {
	case "effects": // from here on, each one
		m.trace = answer
	case "self":
		m.self = instances(t, args)[0]
	case "unlist": // its heartbeat and registry entries are lost
		delete(m.rows, instances(t, args)[0])
	case "half": // there is a registry entry of it, and no heartbeat entry
		i := instances(t, args)[0]
		m.reg[i] = registry.Row{Instance: i, Boot: boot(i), State: registry.Live, Seq: 1, Latest: i.Epoch, Addresses: registry.Addresses{Public: "http://" + i.Name}}
	case "unhalf":
		delete(m.reg, instances(t, args)[0])
	case "unregister": // there is a heartbeat entry of it, and no registry entry
		r := m.rows[instances(t, args)[0]]
		*r = registry.Row{Instance: r.Instance, Beat: r.Beat}
	case "latest": // the registry has a later epoch of its name
		n, err := strconv.ParseUint(args[1], 10, 64)
		require.NoError(t, err)
		r := m.rows[instances(t, args[:1])[0]]
		r.State, r.Latest = registry.Absent, n
	case "tombstone":
		i := instances(t, args)[0]
		m.graves[i] = true
		if r := m.rows[i]; r != nil {
			r.Buried = true
		}
	case "rival": // gossip shows one more
		m.rival = append(m.rival, life(instances(t, args)[0]))
	case "answers":
		m.answers[instances(t, args)[0]] = true
	case "silent":
		m.answers[instances(t, args)[0]] = false
	case "off":
		m.off = true
	case "health":
		m.health, _ = strconv.Atoi(args[0])
	case "breaks":
		m.broken[args[0]] = true
	case "mends":
		delete(m.broken, args[0])
	case "mute":
		m.mute[args[0]] = true
	case "unmute":
		delete(m.mute, args[0])
	case "late": // what was not answered comes now
		for _, d := range m.asked {
			m.step(d)
		}
		m.asked = nil
	case "loses":
		m.lost[args[0]] = true
	case "keeps":
		delete(m.lost, args[0])
	case "ended":
		fmt.Fprintf(answer, "replies %v stopped %t\n", m.replies, m.stopped)
	case "marker":
		m.marker = strings.Join(args, "")
	case "server":
		m.origin = args[0]
	case "time": // Redis TIME steps
		m.server += duration(t, args[0])
	case "clock": // ours does
		d := duration(t, args[0])
		m.now, m.server = m.now.Add(d), m.server-d
	case "foreign":
		m.foreign, m.lease = true, "C#1:f"
	case "release":
		m.foreign, m.lease = false, ""
	case "repair":
		m.repair = true
	case "phase":
		m.stand(map[string]registry.Phase{"paused": registry.Paused, "serving": registry.Serving, "fenced": registry.Fenced}[args[0]], false)
	case "lost":
		m.stand(registry.Serving, true)
	case "retire":
		m.step(&protocol.Retire{Ask: 9})
		fmt.Fprintf(answer, "replies %v stopped %t\n", m.replies, m.stopped)
	case "room": // "room r1 A#1|nobody"
		st := &registry.Stamp{Room: presence.RoomID(args[0]), Released: m.time()}
		if args[1] != "nobody" {
			st.Owner, st.Released = instances(t, args[1:2])[0], 0
		}
		m.rooms[st.Room] = st
	case "entry": // of an index, without a row
		m.enter(instances(t, args[:1])[0], registry.Item{Room: presence.RoomID(args[1])})
	default:
		t.Fatalf("no such line: %s", verb)
	}
}

// fill gives an instance rooms with peers.
func (m *rig) fill(t *testing.T, owner model.Instance, rooms, peers string) {
	r, err := strconv.Atoi(rooms)
	require.NoError(t, err)
	p, err := strconv.Atoi(peers)
	require.NoError(t, err)
	for n := range r {
		room := presence.RoomID(fmt.Sprintf("%s-r%d", owner.Name, n))
		m.put(owner, registry.Item{Room: room})
		for k := range p {
			m.put(owner, registry.Item{Room: room, Peer: model.PeerID(fmt.Sprintf("p%d", k))})
		}
	}
}

func (m *rig) snapshot() *reaper.Snapshot {
	m.replies = nil
	m.step(&protocol.Inspect{Ask: 1})
	return m.replies[0].(*reaper.Snapshot)
}

func (m *rig) show(t *testing.T, all []model.Instance, answer *strings.Builder) {
	s := m.snapshot()
	for _, i := range all {
		found := false
		for _, w := range s.Instances {
			if w.Instance == i {
				found = true
				fmt.Fprintf(answer, "%v: %s, %s → %s\n", i, w.Redis, w.Gossip, w.Action)
			}
		}
		if !found {
			fmt.Fprintf(answer, "%v: not known\n", i)
		}
	}
	require.Len(t, s.Matrix, 20)
}

// count writes what else a person would see.
func (m *rig) count(answer *strings.Builder) {
	s := m.snapshot()
	fmt.Fprintf(answer, "leads %t, closed %v, brake %t", s.Leading, s.Closed, s.Brake)
	for _, all := range []map[string]uint64{s.Counts.Reaps, s.Counts.Alarms} {
		for _, k := range sortedKeys(all) {
			if all[k] > 0 {
				fmt.Fprintf(answer, ", %s %d", k, all[k])
			}
		}
	}
	answer.WriteByte('\n')
}
