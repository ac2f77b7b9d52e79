package redisbridge

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// lookedUp is the outcome of one user's lookup.
type lookedUp struct {
	entry *model.Entry // nil = there is none, or err is set
	err   error
}

// lookUpAll reads the entries of concurrent lookups in one round trip.
func (s *cacheShard) lookUpAll(ctx context.Context, users []presence.PublicID) []lookedUp {
	all := make([]int, len(users))
	for i := range all {
		all[i] = i
	}
	found, err := s.read(ctx, users, all)
	results := make([]lookedUp, len(users))
	for i := range results {
		results[i].err = err
	}
	for i := range found {
		results[found[i].Index] = lookedUp{entry: &found[i].Entry}
	}
	return results
}

// claimRequest is one run of claimScript.
type claimRequest struct {
	keys []string
	args []any
}

// claimAll runs concurrent claims in one round trip.
func (s *cacheShard) claimAll(ctx context.Context, requests []claimRequest) []*redis.Cmd {
	asked := s.ask(ctx)
	defer asked.cancel()
	client := asked.server.client.Load().redis
	cmds := make([]*redis.Cmd, len(requests))
	pipe := client.Pipeline()
	for i, q := range requests {
		cmds[i] = claimScript.EvalSha(asked.ctx, pipe, q.keys, q.args...)
	}
	_, _ = execute(asked.ctx, pipe) // each command has its own error
	var failure error
	answered := 0
	for i, q := range requests {
		if redis.HasErrorPrefix(cmds[i].Err(), "NOSCRIPT") {
			cmds[i] = claimScript.Eval(asked.ctx, client, q.keys, q.args...)
		}
		if err := cmds[i].Err(); err == nil || errors.Is(err, redis.Nil) {
			answered++
		} else {
			failure = err
		}
	}
	if failure != nil {
		_ = asked.answered(len(requests), answered, failure)
	}
	return cmds
}
