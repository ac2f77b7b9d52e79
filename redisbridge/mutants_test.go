package redisbridge

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// mutant is a fault in a script that the contract must find.
type mutant struct {
	what, script, old, new string
}

const mutantVariable = "KITH_LUA_MUTANT" // a number in mutants, for the process that runs the contract on it

var mutants = []mutant{
	{"time is a client's", "common", "local t = redis.call('TIME')\n  return t[1] * 1000 + math.floor(t[2] / 1000)", "return 1800000000000"},
	{"the dead may write", "common", "if buried(tombstones, instance) then\n    return 'fenced', other\n  end", ""},
	{"another boot may write", "common", "or r[2] ~= boot or r[3]", "or r[3]"},
	{"another epoch may write", "common", "if r[1] ~= epoch or r[2]", "if r[2]"},
	{"the claimed may write", "common", " or r[3] == 'reaping' then", " then"},
	{"numbers are compared as text", "common", "if #a ~= #b then\n    return #a > #b\n  end", ""},
	{"readers see the silent", "common", "and now() - beat < limit", ""},
	{"readers see the superseded", "common", "registered and later(registered, epoch)", "false"},
	{"every lease is one's own", "common", "return redis.call('GET', leader) == token", "return true"},
	{"a beat brings back who said goodbye", "beat", "if detail ~= 'left' then", "if true then"},
	{"a beat replaces the marker", "beat", "ARGV[5], 'NX')", "ARGV[5])"},
	{"an epoch may be that of a tombstone", "register", "epoch = epoch + 1\n", "break\n"},
	{"epochs of others do not count", "register", "redis.call('SET', KEYS[5], text(epoch))", ""},
	{"epochs of the re-asserted do not count", "reassert", "redis.call('SET', KEYS[6], ARGV[2])", ""},
	{"After does not count", "register", "ARGV[3] + 1, t)", "t)"},
	{"re-asserted however late", "reassert", "if t - ARGV[6] >= tonumber(ARGV[7]) then", "if false then"},
	{"beats of an earlier epoch count for the later", "reassert", "redis.call('UNLINK', KEYS[1]) -- of an earlier epoch", ""},
	{"an earlier epoch known is a verdict", "common", " or later(epoch, r[1]) then", " then"},
	{"re-asserted though dead", "reassert", "if code == 'fenced' then", "if false then"},
	{"deregistered with rows left", "deregister", "redis.call('SCARD', KEYS[5]) + redis.call('SCARD', KEYS[6]) > 0", "false"},
	{"deregistered without a tombstone", "deregister", "redis.call('ZADD', KEYS[2], 'NX', text(t), ARGV[1])", ""},
	{"a lease is taken from whoever has it", "acquire", "if not over then", "if false then"},
	{"an older epoch of the name keeps the lease", "acquire", "(name == ARGV[2] and later(ARGV[3], epoch))", "false"},
	{"the dead keep the lease", "acquire", "buried(KEYS[3], instance) or", ""},
	{"terms do not rise", "acquire", "math.max((redis.call('GET', KEYS[2]) or 0) + 1, t)", "1"},
	{"a lease without end stays so", "acquire", "if repaired == '1' then", "if false then"},
	{"a lease has no end", "acquire", "redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[4])", "redis.call('SET', KEYS[1], ARGV[1])"},
	{"who resigns takes another's lease", "resign", "if not leads(KEYS[1], ARGV[1]) then", "if false then"},
	{"who renews prolongs another's lease", "renew", "if not leads(KEYS[1], ARGV[1]) then", "if false then"},
	{"claimed though it beat", "claim", " and r[3] == ARGV[5]", ""},
	{"claimed though its state is another", "claim", "r[2] == ARGV[4] and", ""},
	{"claimed though it is the latest", "claim", "as = r[1] and later(r[1], ARGV[3])", "as = true"},
	{"an absent one is claimed though it beats", "claim", "== tonumber(ARGV[7])", "~= -1"},
	{"claimed without a tombstone", "claim", "redis.call('ZADD', KEYS[4], 'NX', text(t), ARGV[2])", ""},
	{"claimed again, a tombstone is young", "claim", "'ZADD', KEYS[4], 'NX',", "'ZADD', KEYS[4],"},
	{"claimed without the lease", "claim", "if not leads(KEYS[1], ARGV[1]) then", "if false then"},
	{"finished with rows left", "finish", "redis.call('SCARD', KEYS[6]) + redis.call('SCARD', KEYS[7]) > 0", "false"},
	{"finished without a tombstone", "finish", "if not buried(KEYS[3], ARGV[2]) then", "if false then"},
	{"the next epoch's entry goes too", "finish", "if redis.call('HGET', KEYS[2], 'epoch') == ARGV[3] then", "if true then"},
	{"finished without the lease", "finish", "if not leads(KEYS[1], ARGV[1]) then", "if false then"},
	{"young tombstones are dropped", "bury", "'(' .. text(t - ARGV[2])", "'+inf'"},
	{"dropped without the lease", "bury", "if not leads(KEYS[1], ARGV[1]) then", "if false then"},
	{"rooms are reaped without the lease", "reap_room", "if not leads(KEYS[1], ARGV[1]) then", "if false then"},
	{"rooms of the living are reaped", "reap_room", "if ARGV[2] ~= '' and not buried(KEYS[2], ARGV[2]) then", "if false then"},
	{"rooms of others are reaped", "reap_room", "elseif (r[2] or '') ~= ARGV[2] or ARGV[5] ~= '' then", "elseif ARGV[5] ~= '' then"},
	{"rooms with peers are reaped", "reap_room", "redis.call('HLEN', KEYS[6]) > 0", "false"},
	{"rooms just released are reaped", "reap_room", "now() - (r[3] or 0) < tonumber(ARGV[4])", "false"},
	{"a reaped room stays in the index", "reap_room", "redis.call('SREM', KEYS[3], ARGV[3])", ""},
	{"peers are reaped without the lease", "reap_peer", "if not leads(KEYS[1], ARGV[1]) then", "if false then"},
	{"peers of the living are reaped", "reap_peer", "if not buried(KEYS[2], ARGV[2]) then", "if false then"},
	{"peers of others are reaped", "reap_peer", "if owner == ARGV[2] then", "if true then"},
	{"a guest's new pointer goes with the old peer", "reap_peer", "if redis.call('HGET', KEYS[5], guest) == ARGV[4] then", "if true then"},
	{"nobody hears of a departure", "reap_peer", "redis.call('XADD'", "local _ = ('XADD'"},
	{"a reaped peer stays in the index", "reap_peer", "redis.call('SREM', KEYS[3], ARGV[3])", ""},
	{"mended without the lease", "mend", "if not leads(KEYS[1], ARGV[1]) then", "if false then"},
	{"nothing is added to an index", "mend", "moved = redis.call('SADD', KEYS[2], ARGV[3])", "moved = 1"},
	{"nothing is removed from an index", "mend", "moved = redis.call('SREM', KEYS[2], ARGV[3])", "moved = 1"},
	{"a room is taken from the living", "pin", "if not takeable then", "if false then"},
	{"the dead keep a room", "pin", "buried(KEYS[2], owner)\n    or ", ""},
	{"the superseded keep a room", "pin", "(o[1] and later(o[1], ARGV[5]))\n    or ", ""},
	{"who said goodbye keeps a room", "pin", "(o[1] == ARGV[5] and o[2] == 'left')\n    or ", ""},
	{"the silent keep a room", "pin", "\n    or (beat and t - beat >= tonumber(ARGV[6]))", ""},
	{"no heartbeat entry is as good as silence", "pin", "(beat and t - beat", "(not beat or t - beat"},
	{"who drains takes rooms", "pin", "not own and state ~= 'live'", "false"},
	{"who drains cannot go on", "pin", "not own and state ~= 'live'", "state ~= 'live'"},
	{"the old owner's index keeps the room", "pin", "redis.call('SREM', KEYS[8], ARGV[9])", ""},
	{"the new owner's index has not the room", "pin", "redis.call('SADD', KEYS[6], ARGV[9])\nredis.call('SET'", "redis.call('SET'"},
	{"a new owner is no new epoch", "pin", "if not own or not later(epoch, ARGV[10]) then", "if not r[1] or own and not later(epoch, ARGV[10]) then"},
	{"a tenure that was given up goes on", "pin", "if not own or not later(epoch, ARGV[10]) then", "if not own then"},
	{"who pins twice has two tenures", "pin", "if not own or not later(epoch, ARGV[10]) then", "if true then"},
	{"epochs that were given do not count", "pin", "(redis.call('GET', KEYS[9]) or 0) + 1, ", ""},
	{"epochs of rooms are not kept", "pin", "redis.call('SET', KEYS[9], epoch)", ""},
	{"a room's own epoch does not count", "pin", "(epoch or 0) + 1, ", ""},
	{"After of a room does not count", "pin", "ARGV[10] + 1, ", ""},
	{"epochs of rooms are not of TIME", "pin", "ARGV[10] + 1, t))", "ARGV[10] + 1))"},
	{"a room made anew is the one before", "pin", "'made', epoch", "'made', 0"},
	{"meta is lost when the owner changes", "pin", "if not r[1] then", "if true then"},
	{"whoever had a room may write to it", "common", "r[1] ~= instance or ", ""},
	{"others' rooms are released", "release", "foreign(KEYS[3], ARGV[1], ARGV[5])", "false"},
	{"a room is released late", "release", "foreign(KEYS[3], ARGV[1], ARGV[5])", "redis.call('HGET', KEYS[3], 'owner') ~= ARGV[1]"},
	{"a released room stays in the index", "release", "redis.call('SREM', KEYS[5], ARGV[4])", ""},
	{"an earlier peer replaces a later one", "upsert_peer", "if later(v, version) or (v == version and before ~= peer) then", "if false then"},
	{"two peers have one version", "upsert_peer", " or (v == version and before ~= peer)", ""},
	{"the guest's old peer stays", "upsert_peer", "redis.call('HDEL', KEYS[4], before)", ""},
	{"the guest's old peer stays in the index", "upsert_peer", "redis.call('SREM', KEYS[9], ARGV[4] .. '/' .. before)", ""},
	{"the peer's old index entry stays", "upsert_peer", "redis.call('SREM', KEYS[8], ARGV[4] .. '/' .. peer)", ""},
	{"peers come into no room", "upsert_peer", "if not made or later", "if made and later"},
	{"peers come late into another room", "upsert_peer", " or later(made, ARGV[11])", ""},
	{"a peer of before replaces another guest's", "upsert_peer", "if later(v, version) or (v == version and g ~= guest) then", "if false then"},
	{"two guests of one peer have one version", "upsert_peer", " or (v == version and g ~= guest)", ""},
	{"data of a replaced guest stays", "upsert_peer", "redis.call('HDEL', KEYS[6], rowGuest)", ""},
	{"data of a guest that left stays", "delete_peer", "redis.call('HDEL', KEYS[5], guest)", ""},
	{"the hint of a released room stays", "release", "redis.call('UNLINK', KEYS[4])", ""},
	{"others' peers are deleted", "delete_peer", "owner ~= ARGV[1] or ", ""},
	{"a peer is deleted late", "delete_peer", " or later(version, ARGV[6])", ""},
	{"a deleted peer stays in the index", "delete_peer", "redis.call('SREM', KEYS[6], ARGV[4])", ""},
	{"others' addresses are an owner's", "common", "if a[1] ~= epoch then", "if false then"},
}

// likely is the part of the contract that most probably finds a fault in a script. It
// is tried first, then random commands: the whole takes ten times as long.
var likely = map[string]string{
	"common": "beat|hide|claim|pin|peer", "beat": "beat|leave", "register": "register", "reassert": "beat|register", "deregister": "leave",
	"acquire": "lease", "resign": "lease", "renew": "lease", "claim": "claim", "finish": "finish", "bury": "finish|claim",
	"reap_room": "reap", "reap_peer": "reap|departures", "mend": "mend", "pin": "pin|room|late",
	"release": "room|late", "upsert_peer": "peer|late", "delete_peer": "peer|late",
}

// mutation is the fault that this process is to have in its scripts; nil = none.
func mutation(tb testing.TB) func(name, source string) string {
	tb.Helper()
	text := os.Getenv(mutantVariable)
	if text == "" {
		return nil
	}
	n, err := strconv.Atoi(text)
	require.NoError(tb, err)
	return mutants[n].edit
}

func (m mutant) edit(name, source string) string {
	if name != m.script {
		return source
	}
	return strings.ReplaceAll(source, m.old, m.new)
}

func TestMutants_fit_the_scripts(t *testing.T) {
	for _, m := range mutants {
		text, err := luaFiles.ReadFile("lua/" + m.script + ".lua")
		require.NoError(t, err)
		require.Contains(t, string(text), m.old, m.what)
	}
}

func TestMutants_of_scripts_are_found(t *testing.T) {
	if os.Getenv(mutantVariable) != "" {
		return // this process is one
	}
	soakOnly(t)
	bin := filepath.Join(t.TempDir(), "mutants")
	built, err := exec.Command("go", "test", "-c", "-o", bin, ".").CombinedOutput()
	require.NoError(t, err, string(built))
	for i, m := range mutants {
		t.Run(fmt.Sprintf("%s:%s", m.script, m.what), func(t *testing.T) {
			t.Parallel()
			var (
				out []byte
				err error
			)
			for _, tests := range []string{"^TestContract_on_miniredis$/^(" + likely[m.script] + "|lease|NothingOfAGuestStays|ATombstoneKeepsItsAge)$", "^TestDiffer_on_miniredis$", "^TestContract_on_miniredis$"} {
				cmd := exec.Command(bin, "-test.run="+tests, "-test.failfast", "-test.timeout=120s",
					"-rapid.seed=1", "-rapid.nofailfile", "-rapid.shrinktime=0s")
				cmd.Env = append(os.Environ(), mutantVariable+"="+strconv.Itoa(i))
				if out, err = cmd.CombinedOutput(); err != nil {
					break
				}
			}
			require.Error(t, err, "the contract holds although %s", m.what)
			require.Contains(t, string(out), "_on_miniredis", string(out[:min(len(out), 2000)]))
		})
	}
}
