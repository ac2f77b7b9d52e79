package redisbridge

import (
	"context"
	"strconv"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

var lookSource = cacheSource("cache_look")

// cacheServer is one server of a shard, whatever stands behind its URL.
type cacheServer struct {
	connector
	options *CacheOptions
	client  atomic.Pointer[cacheClient]
	work    cacheWork

	// of the shard's watch alone
	marker, run string // as last seen; "" = never
	known       bool   // whether it is part of a Redis Cluster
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
	marker, run string // run = "" if it does not say, or there are several
	err         error
}

// within gives one command of the watch its deadline, and as much again to open a
// connection. A slow server, each of whose answers takes nearly the deadline, is none
// that is silent.
func (s *cacheServer) within(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, 2*s.options.Deadline)
}

// about is what a server says of itself.
func (s *cacheServer) about(ctx context.Context, client *cacheClient) (string, error) {
	if client.cluster {
		return "", nil // any node might get the question, even a dead one
	}
	ctx, cancel := s.within(ctx)
	defer cancel()
	return client.redis.Info(ctx, "server").Result()
}

// look asks a server which data it has, and shows that it takes writes.
func (s *cacheServer) look(ctx context.Context, key, marker string, term uint64) (saw cacheSight) {
	if err := s.detect(ctx); err != nil {
		return cacheSight{err: err}
	}
	client := s.client.Load()
	// Pipelines and single commands have connections of their own; both must work.
	about, err := s.about(ctx, client)
	if !answered(err) {
		return cacheSight{err: err}
	}
	within, cancel := s.within(ctx)
	defer cancel()
	looked := redis.NewSliceCmd(within, "eval", lookSource, 1, key, marker, term)
	pipe := client.redis.Pipeline()
	_ = pipe.Process(within, looked)
	_, _ = execute(within, pipe)
	if !client.cluster && redis.HasErrorPrefix(looked.Err(), "MOVED") {
		s.toCluster()
		return s.look(ctx, key, marker, term)
	}
	reply, err := looked.Result()
	if err != nil {
		saw.err = err
		if demoted(err) {
			s.lines.drop() // a new connection may find another server
		}
		return saw
	}
	if saw.marker, saw.Term, err = lookReply(reply); err != nil {
		saw.err = err
		return saw
	}
	saw.OK = true
	saw.run = infoField(about, "run_id")
	return saw
}

const errLookReply = ours("unexpected reply from a script; check for other versions of Kith in this stage")

func lookReply(reply []any) (marker string, term uint64, err error) {
	if len(reply) != 2 {
		return "", 0, errLookReply
	}
	marker, ok := reply[0].(string)
	number, ok2 := reply[1].(string)
	if term, err = strconv.ParseUint(number, 10, 64); !ok || !ok2 || err != nil {
		return "", 0, errLookReply
	}
	return marker, term, nil
}

// close ends what is under way. It waits for no server.
func (s *cacheServer) close() {
	s.lines.end()
	_ = s.client.Load().redis.Close()
}
