package redisbridge

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

var lookSource = cacheSource("cache_look")

// cacheServer is one server of a shard, whatever stands behind its URL.
type cacheServer struct {
	connector
	options  *CacheOptions
	client   atomic.Pointer[cacheClient]
	work     cacheWork
	rollback rollbackState

	// of the shard's watch alone
	marker, run  string // as last seen; "" = never
	lastRollback uint64 // likewise
	looked       uint64 // the number of the last look
	known        bool   // whether it is part of a Redis Cluster
}

// cacheClient is how a server is spoken to.
type cacheClient struct {
	redis   redis.UniversalClient
	cluster bool
}

func newCacheServer(o *CacheOptions, t target) *cacheServer {
	t.via = o.Network
	// Pipelines have their own connections: one per lane, and one for the watch.
	s := &cacheServer{connector: newConnector(t, o.Deadline, o.Connections, o.Lanes+1), options: o}
	s.use(s.newSingle(), false)
	return s
}

// use makes c the client; hook sees its commands.
func (s *cacheServer) use(c redis.UniversalClient, cluster bool) {
	if hook, ok := s.options.hook.(redis.Hook); ok {
		c.AddHook(hook)
	}
	s.client.Store(&cacheClient{c, cluster})
}

// detect switches to a cluster client if the server is part of a Redis Cluster.
func (s *cacheServer) detect(ctx context.Context) error {
	if s.known {
		return nil
	}
	ctx, cancel := s.within(ctx)
	defer cancel()
	cluster, err := s.inCluster(ctx, s.client.Load().redis)
	if s.known = err == nil; cluster {
		s.toCluster()
	}
	return err
}

// toCluster goes on with a client for clusters.
func (s *cacheServer) toCluster() {
	before := s.client.Load()
	s.use(s.newCluster(3), true)
	_ = before.redis.Close()
}

// cacheSight is what one look at a server saw.
type cacheSight struct {
	serverSight
	answered    bool   // the look itself
	writes      bool   // it takes those of lanes
	marker, run string // run = "" if it does not say
	rollback    uint64 // see lookReply
	err         error
}

// within gives one command of the watch its deadline, and as much again to open a
// connection. A slow server, each of whose answers takes nearly the deadline, is none
// that is silent.
func (s *cacheServer) within(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, 2*s.options.Deadline)
}

// runID identifies the process of a server, or those of a cluster's primaries. It is "" if one does not say.
func (s *cacheServer) runID(ctx context.Context, client *cacheClient) (string, error) {
	if cluster, ok := client.redis.(*redis.ClusterClient); ok {
		// A dead primary must neither delay nor fail the look, since the others still serve their slots.
		ctx, cancel := context.WithTimeout(ctx, s.options.Deadline/4)
		defer cancel()
		return clusterRunID(ctx, cluster), nil
	}
	ctx, cancel := s.within(ctx)
	defer cancel()
	about, err := client.redis.Info(ctx, "server").Result()
	return infoField(about, "run_id"), err
}

func clusterRunID(ctx context.Context, cluster *redis.ClusterClient) string {
	var mu sync.Mutex
	var ids []string
	err := cluster.ForEachMaster(ctx, func(ctx context.Context, primary *redis.Client) error {
		about, err := primary.Info(ctx, "server").Result()
		mu.Lock()
		defer mu.Unlock()
		ids = append(ids, infoField(about, "run_id"))
		return err
	})
	if err != nil {
		return ""
	}
	slices.Sort(ids)
	return strings.Join(ids, "")
}

// look asks a server which data it has, and shows that it takes writes.
func (s *cacheServer) look(ctx context.Context, key, marker string, term uint64) cacheSight {
	if err := s.detect(ctx); err != nil {
		return cacheSight{err: err}
	}
	dialed := s.lines.dialed.Load()
	saw := s.survey(ctx, key, marker, term)
	if !s.client.Load().cluster && redis.HasErrorPrefix(saw.err, "MOVED") {
		s.toCluster()
		return s.look(ctx, key, marker, term)
	}
	if answered(saw.err) { // a server that only refuses writes can still be read
		s.rollback.cover(dialed)
	}
	if demoted(saw.err) {
		s.lines.drop() // a new connection may find another server
	}
	return saw
}

// survey makes the calls of one look.
func (s *cacheServer) survey(ctx context.Context, key, marker string, term uint64) cacheSight {
	client := s.client.Load()
	// Pipelines and single commands have connections of their own; both must work.
	run, err := s.runID(ctx, client)
	if !answered(err) {
		return cacheSight{err: err}
	}
	within, cancel := s.within(ctx)
	defer cancel()
	looked := redis.NewStringSliceCmd(within, "eval", lookSource, 1, key, marker, term, run, s.looked)
	pipe := client.redis.Pipeline()
	_ = pipe.Process(within, looked)
	_, _ = execute(within, pipe)
	if err := looked.Err(); err != nil {
		return cacheSight{err: err}
	}
	reply, err := parseLookReply(looked.Val())
	if err != nil {
		return cacheSight{err: err}
	}
	s.looked = reply.looked
	s.rollback.note(&reply)
	return cacheSight{serverSight: serverSight{OK: true, Term: reply.term}, marker: reply.marker, run: run, rollback: reply.rollback}
}

const errLookReply = ours("unexpected reply from a script; check for other versions of Kith in this stage")

// lookReply is what lua/cache_look.lua returns.
type lookReply struct {
	marker                      string
	term, looked, rollback, now uint64
}

func parseLookReply(cells []string) (r lookReply, err error) {
	numbers := []*uint64{&r.term, &r.looked, &r.rollback, &r.now}
	if len(cells) != 1+len(numbers) {
		return lookReply{}, errLookReply
	}
	r.marker = cells[0]
	for i, number := range numbers {
		*number, err = strconv.ParseUint(cells[1+i], 10, 64)
		if err != nil {
			return lookReply{}, errLookReply
		}
	}
	return r, nil
}

// close ends what is under way. It waits for no server.
func (s *cacheServer) close() {
	s.lines.end()
	_ = s.client.Load().redis.Close()
}
