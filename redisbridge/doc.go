// Package redisbridge is all that Kith keeps in Redis, and the only package that
// speaks to it: the location cache, the registry of instances, the lease of the
// reaper, and the rows of rooms. Keys stand in keys.go, scripts in lua/.
//
// It is a part of the server. Applications must not import it, because any release may change it.
//
// Bridge carries out the commands of package registry. Its invariants:
//
//	RB1  each script changes what it changes in one step, by Redis TIME; no
//	     client's clock enters
//	RB2  a script touches only keys it was given. Where a key goes by an owner that
//	     stands in a row, the script compares it with the one it was told to expect,
//	     and is asked again if it saw another
//	RB3  a failure of Redis wraps registry.ErrUnreachable and is never "absent"; it
//	     comes within two deadlines, and holds no secret
//	RB4  what changes more when done twice is not said twice
//	RB5  no command touches more than 500 items, and none reads a whole set or hash
//	     that may be large
//	RB6  every key begins with kith:<stage>:, and those of liveness have one hash tag
//	RB7  a Redis at maxmemory carries out all commands of the registry. Rooms depend on
//	     them, and their data is bounded by the rooms that are open
//
// The location cache has one more:
//
//	RB8  an entry that was written before a restart, a failover or an outage is read
//	     without its position, because a later write may have been lost
//
// The Lua scripts and an in-memory model pass the same contract tests, so simulations on the model also apply to
// the scripts.
//
// A cache server can answer pings while it hangs on large batches or refuses writes, so its health check repeats
// the kind of work that failed. An outage is judged by the duration of failures rather than their number, so a
// burst of errors is not an outage, and an idle node still detects one.
package redisbridge
