package node

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// redisServer is a redis-server of one test, with nobody else's data in it.
type redisServer struct {
	*servers.TestRedis
	t *testing.T
}

func startRedis(t *testing.T) *redisServer { return &redisServer{servers.StartRedis(t), t} }

func (r *redisServer) url() string { return "redis://" + r.Addr + "/0" }

// do sends one command and returns the answer: nil, a string, or a list of them.
func (r *redisServer) do(args ...string) any {
	r.t.Helper()
	return r.pipe([][]string{args})[0]
}

// pipe sends commands in one go.
func (r *redisServer) pipe(commands [][]string) []any {
	r.t.Helper()
	answers, err := r.try(commands)
	require.NoError(r.t, err)
	return answers
}

func (r *redisServer) try(commands [][]string) ([]any, error) {
	conn, err := net.Dial("tcp", r.Addr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	for _, args := range commands {
		fmt.Fprintf(&out, "*%d\r\n", len(args))
		for _, a := range args {
			fmt.Fprintf(&out, "$%d\r\n%s\r\n", len(a), a)
		}
	}
	written := make(chan error, 1) // beside the reading, or both ends could wait for the other
	go func() {
		_, err := conn.Write(out.Bytes())
		written <- err
	}()
	in := bufio.NewReader(conn)
	var answers []any
	for range commands {
		a, err := readRESP(in)
		if err != nil {
			return nil, err
		}
		answers = append(answers, a)
	}
	return answers, <-written
}

func readRESP(in *bufio.Reader) (any, error) {
	line, err := in.ReadString('\n')
	if err != nil {
		return nil, err
	}
	kind, text := line[0], strings.TrimSpace(line[1:])
	switch kind {
	case '+', ':':
		return text, nil
	case '$', '*':
	default:
		return nil, fmt.Errorf("redis: %s", text)
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		return nil, err
	}
	if kind == '$' {
		body := make([]byte, n+2)
		_, err := io.ReadFull(in, body)
		return string(body[:n]), err
	}
	list := make([]any, n)
	for i := range list {
		if list[i], err = readRESP(in); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// keyspace is all keys with what is in them, spelt out in one way.
type keyspace map[string]string

// readers are how values of each type are read.
var readers = map[string][]string{
	"string": {"GET", ""}, "hash": {"HGETALL", ""}, "set": {"SMEMBERS", ""},
	"zset": {"ZRANGE", "", "0", "-1", "WITHSCORES"}, "stream": {"XRANGE", "", "-", "+"},
}

// keyspace reads everything. Keys that come or go meanwhile may be missing.
func (r *redisServer) keyspace() keyspace {
	r.t.Helper()
	all := keyspace{}
	keys := strs(r.do("KEYS", "*"))
	if len(keys) == 0 {
		return all
	}
	types := make([][]string, len(keys))
	for i, k := range keys {
		types[i] = []string{"TYPE", k}
	}
	var kinds, have []string
	var reads [][]string
	for i, kind := range r.pipe(types) {
		if read, ok := readers[kind.(string)]; ok {
			cmd := slices.Clone(read)
			cmd[1] = keys[i]
			reads, have, kinds = append(reads, cmd), append(have, keys[i]), append(kinds, kind.(string))
		}
	}
	for i, v := range r.pipe(reads) {
		all[have[i]] = spell(kinds[i], v)
	}
	return all
}

func spell(kind string, v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		return v
	}
	if kind == "stream" {
		return fmt.Sprint(v)
	}
	parts := strs(v)
	if kind != "set" { // field, value
		for i := 0; i+1 < len(parts); i += 2 {
			parts[i/2] = parts[i] + "=" + parts[i+1]
		}
		parts = parts[:len(parts)/2]
	}
	slices.Sort(parts)
	return strings.Join(parts, "\n")
}

func strs(v any) []string {
	list, _ := v.([]any)
	all := make([]string, 0, len(list))
	for _, x := range list {
		all = append(all, fmt.Sprint(x))
	}
	return all
}

// number is an answer that is a number; 0 if there is none.
func number(v any) int {
	s, _ := v.(string)
	n, _ := strconv.Atoi(s)
	return n
}

// naming are the keys that name an instance, by themselves or in a value, besides
// what is to outlast it: its tombstone, the departures of its peers, and what the
// gossip of others shows.
func (k keyspace) naming(instance string) []string {
	var all []string
	for key, value := range k {
		lasting := strings.HasSuffix(key, ":tombstones") || strings.HasSuffix(key, ":left") || strings.Contains(key, ":observed:")
		if strings.Contains(key, instance) || !lasting && strings.Contains(value, instance) {
			all = append(all, key)
		}
	}
	slices.Sort(all)
	return all
}

// differences are the keys in which two keyspaces differ.
func (k keyspace) differences(other keyspace) []string {
	var all []string
	for key, value := range k {
		if v, ok := other[key]; !ok || v != value {
			all = append(all, key)
		}
	}
	for key := range other {
		if _, ok := k[key]; !ok {
			all = append(all, key)
		}
	}
	slices.Sort(all)
	return all
}

// rows are those of the rooms prefix-0 and so on, and the index sets of an
// instance. The hint of a room's owner, which lapses by itself, is left out.
func (k keyspace) rows(prefix, instance string) keyspace {
	found := keyspace{}
	for key, value := range k {
		_, id, _ := strings.Cut(key, "{live}:")
		family, id, _ := strings.Cut(id, ":")
		of := strings.HasPrefix(id, prefix+"-") && family != "roomInstance" && family != "instance"
		index := family == "instance" && strings.HasPrefix(id, instance+":")
		if of || index {
			found[key] = value
		}
	}
	return found
}
