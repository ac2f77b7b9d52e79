package redisbridge

import (
	"cmp"
	"context"
	"crypto/sha1" // it is how Redis names scripts
	"embed"
	"encoding/hex"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

//go:embed lua/*.lua
var luaFiles embed.FS

// script is one file of lua/, with what is common to all before it.
type script struct {
	name, source, hash string
}

// scripts by name.
type scripts map[string]*script

// loadScripts reads lua/, each source changed by edit if that is not nil.
func loadScripts(edit func(name, source string) string) scripts {
	read := func(name string) string {
		text, err := fs.ReadFile(luaFiles, path.Join("lua", name+".lua"))
		if err != nil {
			panic("redisbridge: " + err.Error()) // it is compiled in
		}
		if edit != nil {
			return edit(name, string(text))
		}
		return string(text)
	}
	common := read("common")
	entries, _ := fs.ReadDir(luaFiles, "lua")
	all := scripts{}
	for _, e := range entries {
		name := strings.TrimSuffix(e.Name(), ".lua")
		if name == "common" || strings.HasPrefix(name, "cache_") { // those are cache.go's
			continue
		}
		source := common + read(name)
		sum := sha1.Sum([]byte(source))
		all[name] = &script{name: name, source: source, hash: hex.EncodeToString(sum[:])}
	}
	return all
}

// call is one run of a script.
type call struct {
	script string
	keys   []string
	args   []any
}

// server is who carries out one attempt at a command: one Redis server.
type server struct {
	redis    *redis.Client
	cluster  *redis.ClusterClient // that it belongs to; nil = none
	scripts  scripts
	deadline time.Duration
	trips    int // round trips made
}

// pipe sends what fill adds in one round trip, within the deadline, and returns
// the first error. That there is no such key is none, nor that the server does not
// say who it is, nor that it does not know a script, which teach sees to.
func (s *server) pipe(ctx context.Context, fill func(p redis.Pipeliner)) error {
	return s.pipeBut(ctx, func(c redis.Cmder, e error) bool { return c.Name() == "info" || redis.HasErrorPrefix(e, "NOSCRIPT") }, fill)
}

// pipeBut is pipe, and what Redis answers to a command and spared lets pass is no error.
func (s *server) pipeBut(ctx context.Context, spared func(redis.Cmder, error) bool, fill func(p redis.Pipeliner)) error {
	ctx, cancel := context.WithTimeout(ctx, s.deadline)
	defer cancel()
	s.trips++
	p := s.redis.Pipeline()
	fill(p)
	commands, err := execute(ctx, p)
	if s.cluster != nil {
		followSlot(ctx, s.cluster, commands)
	}
	for _, c := range commands {
		e := c.Err()
		mild := e == nil || e == redis.Nil && mayBeNil[c.Name()] || answered(e) && spared(c, e)
		if !mild {
			return e
		}
	}
	if len(commands) == 0 {
		return err
	}
	return nil
}

// execute sends a pipeline. If the server itself refuses the connection (a wrong
// password, no such database), go-redis returns that and leaves every command
// without an answer and without an error, which would read as an answer of
// nothing: here it is the error of each.
func execute(ctx context.Context, p redis.Pipeliner) ([]redis.Cmder, error) {
	commands, err := p.Exec(ctx)
	if err == nil || slices.ContainsFunc(commands, func(c redis.Cmder) bool { return c.Err() != nil }) {
		return commands, err
	}
	for _, c := range commands {
		c.SetErr(err)
	}
	return commands, err
}

// mayBeNil are the commands that answer nil if there is no such thing. From all
// others it is no answer.
var mayBeNil = map[string]bool{"get": true, "hget": true, "zscore": true}

// run carries out one script.
func (s *server) run(ctx context.Context, name string, keys []string, args ...any) ([]string, error) {
	replies, err := s.runAll(ctx, []call{{name, keys, args}}, nil)
	if err != nil {
		return nil, err
	}
	return replies[0], nil
}

// runAll carries out calls in one round trip, each in its own step, and what
// beside adds to it. It returns the replies in order up to the first that is
// missing, and an error only if none is there.
func (s *server) runAll(ctx context.Context, calls []call, beside func(p redis.Pipeliner)) ([][]string, error) {
	results := make([]*redis.Cmd, len(calls))
	err := s.pipe(ctx, func(p redis.Pipeliner) {
		for i, c := range calls {
			results[i] = p.EvalSha(ctx, s.scripts[c.script].hash, c.keys, c.args...)
		}
		if beside != nil {
			beside(p)
		}
	})
	if slices.ContainsFunc(results, unknown) {
		err = s.teach(ctx, calls, results)
	}
	var replies [][]string
	for _, r := range results {
		reply, e := answerOf(r)
		if e != nil {
			err = e
			break
		}
		replies = append(replies, reply)
	}
	if len(replies) > 0 {
		return replies, nil
	}
	return nil, err
}

// answerOf is what a script answered. If a pipeline breaks off, go-redis gives
// its error to all commands, also to those whose answers had come; the answers
// are still there.
func answerOf(r *redis.Cmd) ([]string, error) {
	cells, ok := r.Val().([]any)
	if !ok {
		return nil, cmp.Or(r.Err(), error(errNoList))
	}
	reply := make([]string, len(cells))
	for i, c := range cells {
		if reply[i], ok = c.(string); !ok {
			return nil, errNoList
		}
	}
	return reply, nil
}

const errNoList = ours("a script returned a value that is not a string")

func unknown(r *redis.Cmd) bool { return redis.HasErrorPrefix(r.Err(), "NOSCRIPT") }

// teach carries out again those calls whose script the server did not know; they
// did nothing. The first of each script brings its source, and the rest follow it
// on the same connection.
func (s *server) teach(ctx context.Context, calls []call, results []*redis.Cmd) error {
	taught := map[string]bool{}
	return s.pipe(ctx, func(p redis.Pipeliner) {
		for i, c := range calls {
			if !unknown(results[i]) {
				continue
			}
			of := s.scripts[c.script]
			if taught[c.script] {
				results[i] = p.EvalSha(ctx, of.hash, c.keys, c.args...)
				continue
			}
			taught[c.script] = true
			results[i] = p.Eval(ctx, of.source, c.keys, c.args...)
		}
	})
}

// errReply is an answer that no script of this version gives.
func errReply(name string, reply []string) error {
	return oursf("script %s returned %d values; check for other versions of Kith in this stage", name, len(reply))
}
