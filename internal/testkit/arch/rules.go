package arch

// Folder is one row of the table of folders.
type Folder struct {
	Path string   // from the root; "a/..." also stands for everything below a
	Job  string   // its one job
	May  []string // what of the project it may import
	// Test is what its tests may import besides: always the kits that run a
	// contract on it, never more of the product.
	Test []string
}

// parts is what a node is made of.
var parts = []string{
	"internal/account", "actors/...", "internal/actor/builtin", "internal/actor/courier", "internal/actor/hosting", "internal/actor/port", "internal/actor/protocol", "internal/actor/scratch", "internal/actor/transit",
	"internal/mesh", "internal/model", "cluster", "geo", "presence", "redisbridge", "internal/registry", "internal/store/...", "internal/wire/...", "internal/gateway/...", "web", "internal/webhook", "configs",
	"node/config", "internal/archive", "internal/work/backlog", "internal/changelog", "internal/domain/credential", "internal/work/dbclock", "internal/sys/disk", "internal/domain/ending", "internal/fence", "internal/domain/followlink", "internal/domain/greeting", "internal/work/job", "internal/mapfile", "internal/migration", "internal/standin/network", "internal/standin/outage", "internal/domain/privilege", "internal/push", "internal/work/spread", "internal/work/task", "internal/work/together", "internal/domain/trackerhome", "feed", "internal/feed/...",
}

// services is parts and the packages that only a node uses. It excludes node itself.
var services = append([]string{"internal/node/...", "internal/sys/resolve", "internal/domain/visibility"}, parts...)

// betweenNodes is what the tests of actors/user may import whatever Arrows says: their
// worlds have several nodes, which talk as real ones do.
var betweenNodes = []string{"cluster", "internal/testkit/clustertest", "internal/actor/courier"}

// everything is what commands and benchmarks may import.
var everything = append([]string{"node", "internal/sim", "sdk/go/kith", "internal/sys/hugepage", "internal/standin/memredis", "internal/timetext"}, parts...)

// Folders lists what each folder may import. The most exact path counts.
var Folders = []Folder{
	{Path: "geo", Job: "points, distance, cells, the metre grid; pure"},
	{Path: "presence", Job: "the ids and positions that applications see", May: []string{"geo"}},
	{Path: "internal/model", Job: "the server's vocabulary: fixes, shares, views, rooms", May: []string{"geo", "presence"}},
	{Path: "internal/mesh", Job: "the numbers of a cluster's nodes"},

	{Path: "internal/registry", Job: "the commands to Redis, gossip and peers, as data", May: []string{"presence", "internal/model"}},
	{
		Path: "internal/registry/registrytest", Job: "a Redis in maps that carries out these commands; for tests",
		May: []string{"presence", "internal/registry", "internal/model"},
	},

	{
		Path: "actors", Job: "the contract between actors and the runtime",
		May: []string{"presence", "internal/registry", "geo", "internal/actor/life/calls", "internal/actor/scratch", "internal/mesh"}, Test: []string{"actors/actorstest", "actors/host"},
	},
	{Path: "internal/actor/life", Job: "an actor's keyed timers, requests, children and supervision, for the host and the simulation; pure", May: []string{"actors", "internal/actor/life/calls", "internal/actor/scratch"}},
	{Path: "internal/actor/scratch", Job: "the part of an Outbox that only a server's actors use"},
	{Path: "internal/actor/transit", Job: "what hosts exchange with each other and with links", May: []string{"actors", "internal/mesh"}},
	{Path: "internal/actor/port", Job: "how a server builds itself into the runtime", May: []string{"actors", "internal/actor/scratch", "internal/actor/transit", "internal/mesh"}},
	{Path: "internal/actor/protocol", Job: "the kinds, messages and effects of the server's actors", May: []string{"actors", "geo", "internal/actor/scratch", "internal/mesh", "internal/model", "internal/registry", "presence"}},
	{Path: "internal/actor/builtin", Job: "the server's traits, and the handlers of its effects", May: []string{"actors", "internal/actor/port", "internal/actor/protocol", "internal/actor/scratch", "internal/mesh", "internal/model", "internal/registry", "presence"}},
	{Path: "internal/actor/hosting", Job: "opens a host with the server built in", May: []string{"actors", "actors/host", "internal/actor/builtin", "internal/actor/protocol"}},
	{Path: "internal/testkit/worldtest", Job: "adds the server to a simulated world; for tests", May: []string{"actors", "actors/actorstest", "internal/actor/protocol", "internal/model", "internal/registry", "presence"}, Test: []string{"actors/cell", "actors/user", "geo"}},
	{Path: "internal/testkit/scripttest", Job: "runs the scripts of a Core's tests", May: []string{"actors", "internal/actor/protocol"}},
	{Path: "internal/actor/life/calls", Job: "the Calls that the runtime carries out itself"},
	{
		Path: "actors/user", Job: "one user: fix, friends, view, sharing, devices",
		May: []string{"internal/domain/appregion", "internal/domain/followlink", "internal/domain/revision", "internal/domain/roompos", "internal/actor/sosnotice", "actors", "presence", "geo", "internal/sys/prefetch", "actors/user/internal/position", "internal/actor/protocol", "internal/mesh", "internal/model"}, Test: append([]string{"actors/actorstest", "internal/domain/visibility", "internal/actor/scratch", "internal/actor/transit", "internal/testkit/scripttest", "internal/testkit/worldtest"}, betweenNodes...),
	},
	{Path: "actors/user/internal/position", Job: "decides which fix is a user's position; pure", May: []string{"actors", "presence", "geo", "internal/actor/protocol", "internal/model"}},
	{
		Path: "actors/room", Job: "one room: peers, last positions, messages",
		May: []string{"internal/domain/roompos", "actors", "presence", "geo", "internal/registry", "internal/actor/roomactor", "internal/domain/visibility", "internal/actor/protocol", "internal/mesh", "internal/model"}, Test: []string{"actors/actorstest", "internal/testkit/scripttest"},
	},
	{
		Path: "internal/actor/roomactor", Job: "connects a room with the actor that an application runs in it",
		May: []string{"actors", "presence", "internal/registry", "internal/actor/life/...", "internal/sys/stack", "internal/actor/protocol", "internal/actor/scratch", "internal/model"}, Test: []string{"actors/actorstest", "geo"},
	},
	{
		Path: "internal/actor/durable", Job: "holds a durable actor's effects until its state is committed; pure",
		May: []string{"actors", "presence", "internal/actor/life/...", "internal/actor/scratch"},
	},
	{
		Path: "actors/cell", Job: "one geohash cell: occupants, subscribers, deltas",
		May: []string{"actors", "presence", "geo", "internal/actor/protocol", "internal/mesh", "internal/model"}, Test: []string{"actors/actorstest", "internal/testkit/scripttest"},
	},
	{
		Path: "actors/instance", Job: "this process in the registry: register, beat, pause, re-assert, leave",
		May: []string{"actors", "presence", "internal/registry", "internal/actor/protocol", "internal/model"}, Test: []string{"actors/actorstest", "internal/testkit/scripttest"},
	},
	{
		Path: "actors/reaper", Job: "lease, verdicts, two-phase purge",
		May: []string{"actors", "presence", "internal/registry", "internal/actor/protocol", "internal/model"}, Test: []string{"actors/actorstest", "geo", "internal/testkit/scripttest"},
	},
	{Path: "actors/ledger", Job: "keeps in Redis which rooms this instance serves, and who is in them", May: []string{"actors", "presence", "internal/registry", "internal/actor/protocol", "internal/mesh", "internal/model"}, Test: []string{"actors/actorstest", "internal/testkit/scripttest"}},
	{
		Path: "actors/host", Job: "runs Cores on protoactor",
		May: []string{"actors", "presence", "internal/registry", "internal/actor/life", "internal/sys/stack", "internal/sys/prefetch", "internal/work/throttle", "internal/actor/port", "internal/actor/scratch", "internal/actor/transit", "internal/mesh"}, Test: []string{"actors/actorstest", "geo", "internal/actor/builtin", "internal/actor/protocol", "internal/model"},
	},
	{
		Path: "actors/actorstest", Job: "a world of many Cores, seeded; for tests",
		May: []string{"actors", "actors/user", "actors/room", "actors/cell", "actors/host", "internal/actor/durable", "internal/actor/life/...", "internal/actor/roomactor", "internal/sys/stack", "presence", "internal/registry", "geo", "internal/actor/port", "internal/actor/protocol", "internal/actor/scratch", "internal/actor/transit", "internal/mesh", "internal/model"}, Test: []string{"internal/testkit/worldtest"},
	},
	{
		Path: "internal/testkit/stage", Job: "a cluster of instances and reapers with a model Redis and model gossip, and its faults; for tests",
		May: []string{"actors", "actors/actorstest", "actors/instance", "actors/ledger", "actors/reaper", "presence", "internal/registry", "internal/registry/registrytest", "internal/actor/protocol", "internal/mesh", "internal/model", "internal/testkit/worldtest"},
	},

	{
		Path: "cluster", Job: "members, ring, links that carry bytes",
		May: []string{"presence", "internal/registry", "internal/standin/network", "internal/sys/rawio", "internal/work/task", "internal/mesh", "internal/model"}, Test: []string{"internal/testkit/clustertest"},
	},
	{Path: "internal/testkit/clustertest", Job: "links in memory, which lose what a test wants lost", May: []string{"cluster", "presence", "internal/mesh"}},
	{
		Path: "redisbridge", Job: "all that is kept in Redis",
		May: []string{"presence", "internal/registry", "geo", "internal/domain/followlink", "internal/standin/network", "internal/sys/rawio", "internal/rendezvous", "internal/sys/resolve", "internal/work/task", "internal/work/together", "internal/model"}, Test: []string{"internal/registry/registrytest"},
	},

	{Path: "internal/store", Job: "what is kept on disk, as interfaces", May: []string{"presence", "geo", "internal/domain/greeting", "internal/work/task", "internal/model"}},
	{
		Path: "internal/store/internal/sqlstore", Job: "the SQL that both databases share",
		May: []string{"internal/store", "presence", "geo", "internal/domain/consent", "internal/domain/credential", "internal/actor/durable", "internal/domain/ending", "internal/fence", "internal/domain/followlink", "internal/domain/greeting", "internal/work/job", "internal/domain/notify", "internal/domain/revision", "internal/actor/roomactor", "internal/domain/roompos", "internal/domain/storedactor", "internal/work/task", "internal/domain/trackerhome", "internal/domain/visibility", "internal/model"}, Test: []string{"internal/store/internal/sqltest", "internal/store/postgres", "internal/store/sqlite", "internal/store/storetest"},
	},
	{Path: "internal/archive", Job: "history as Parquet objects in an S3-compatible store", May: []string{"internal/store", "presence", "geo", "internal/model"}},
	{Path: "internal/testkit/s3test", Job: "an empty prefix in an object store for each test, with faults", May: []string{"internal/testkit/servers"}},
	{Path: "internal/store/internal/catalog", Job: "compares the objects of a database with those that its migrations create"},
	{
		Path: "internal/store/internal/sqltest", Job: "fills the tables of a SQL store, and checks the plans of its statements; for tests",
		May: []string{"internal/store", "internal/store/internal/sqlstore", "internal/testkit/sqlmeter", "presence", "internal/model"},
	},
	{Path: "internal/store/internal/pack", Job: "the compact encoding of history rows", May: []string{"presence", "geo", "internal/model"}},
	{Path: "internal/domain/storedactor", Job: "the stored actors of an application, between the store and an operator", May: []string{"presence"}},
	{Path: "internal/domain/trackerhome", Job: "the homes of phones without a socket, between a node and the store", May: []string{"presence", "internal/store", "internal/model"}},
	{Path: "internal/domain/ending", Job: "what restores, imports and lists do about access that has ended, between the operator and the store", May: []string{"presence"}},
	{Path: "internal/changelog", Job: "follows the store's change log", May: []string{"internal/store", "internal/work/job", "internal/work/task"}, Test: []string{"internal/store/sqlite", "presence"}},
	{Path: "internal/testkit/sqlitetest", Job: "an empty SQLite store for each test", May: []string{"internal/store/sqlite"}},
	{Path: "internal/testkit/pgtest/migrate", Job: "migrates the template of pgtest", May: []string{"internal/store/postgres"}},
	{Path: "internal/testkit/pgtest", Job: "an empty PostgreSQL store for each test", May: []string{"internal/testkit/servers"}},
	{
		Path: "internal/store/sqlite", Job: "the store in one file",
		May: []string{"internal/domain/ending", "internal/domain/greeting", "internal/work/job", "internal/migration", "internal/standin/outage", "internal/store", "internal/store/internal/...", "presence", "geo", "internal/model"}, Test: []string{"internal/actor/durable", "internal/domain/greeting", "internal/store/storetest", "internal/fence"},
	},
	{
		Path: "internal/store/postgres", Job: "the store in PostgreSQL",
		May: []string{"internal/archive", "internal/work/job", "internal/migration", "internal/domain/privilege", "internal/sys/rawio", "internal/sys/resolve", "internal/work/task", "internal/work/throttle", "internal/store", "internal/store/internal/...", "presence", "geo", "internal/model"}, Test: []string{"internal/actor/durable", "internal/domain/ending", "internal/fence", "internal/store/sqlite", "internal/store/storetest"},
	},
	{
		Path: "internal/store/storetest", Job: "the contract that every store must pass; for tests",
		May: []string{"internal/store", "presence", "geo", "internal/domain/ending", "internal/fence", "internal/domain/greeting", "internal/work/job", "internal/domain/revision", "internal/testkit/revtest", "internal/domain/trackerhome", "internal/model"},
	},

	{
		Path: "internal/wire", Job: "client frames",
		May: []string{"presence", "geo", "internal/domain/greeting", "internal/model"},
	},
	{
		Path: "internal/actor/courier", Job: "actors' messages between nodes: packing, batching, thinning out",
		May: []string{"actors", "presence", "geo", "internal/work/throttle", "internal/actor/protocol", "internal/actor/transit", "internal/mesh", "internal/model"}, Test: []string{"internal/testkit/clustertest"},
	},
	{
		Path: "internal/gateway/...", Job: "sockets, the HTTP API and the admin port; declares the ports they need",
		May: []string{"internal/gateway/...", "presence", "internal/wire", "geo", "internal/domain/appregion", "internal/sys/cgroup", "internal/domain/consent", "internal/domain/credential", "internal/domain/ending", "internal/fence", "internal/domain/followlink", "internal/domain/greeting", "internal/domain/notify", "internal/domain/privilege", "internal/sys/rawio", "internal/sys/stack", "internal/domain/storedactor", "internal/domain/visibility", "internal/work/task", "internal/timetext", "docs", "internal/model"},
	},
	{
		Path: "internal/webhook", Job: "tells other services who comes near whom",
		May: []string{"internal/store", "presence", "internal/wire", "internal/work/backlog", "internal/work/job", "internal/domain/notify", "internal/work/task", "internal/model"}, Test: []string{"internal/store/sqlite"},
	},
	{
		Path: "internal/push", Job: "keeps browsers' Web Push subscriptions and ntfy topics, and sends their messages",
		May:  []string{"internal/account", "internal/work/dbclock", "internal/gateway/ports", "internal/work/job", "internal/domain/notify", "internal/work/task", "internal/work/throttle", "presence", "internal/store", "internal/webhook", "internal/model"},
		Test: []string{"internal/store/sqlite", "internal/store/postgres"},
	},
	{Path: "internal/testkit/pushtest", Job: "a push service on loopback that decrypts and checks each message", May: []string{"presence", "internal/model"}},
	{
		Path: "feed", Job: "the public subscriber of the location feed",
		May: []string{"internal/feed/ring", "internal/feed/discovery", "internal/feed/latest", "internal/work/task", "redisbridge", "presence", "geo", "internal/model"},
	},
	{Path: "internal/feed/ring", Job: "the feed's slots, servers and standbys", May: []string{"internal/rendezvous", "redisbridge"}},
	{Path: "internal/feed/discovery", Job: "the ring and the nodes' health reports in etcd", May: []string{"internal/feed/ring", "internal/work/task"}},
	{
		Path: "internal/feed/publisher", Job: "a node's end of the feed",
		May:  []string{"internal/feed/ring", "internal/feed/discovery", "internal/feed/latest", "internal/rendezvous", "internal/work/task", "redisbridge", "presence", "internal/wire", "internal/model"},
		Test: []string{"feed"},
	},
	{Path: "internal/feed/latest", Job: "a bounded queue that keeps the newest value of each key"},
	{Path: "internal/feed/feedtest", Job: "a ring of real servers; for tests", May: []string{"internal/feed/ring", "internal/feed/discovery", "internal/testkit/port", "internal/testkit/servers"}},
	{Path: "internal/rendezvous", Job: "the hash that assigns keys to cache and feed servers"},
	{Path: "web", Job: "the map page and the operator's page, embedded"},
	{Path: "sdk/js", Job: "the JavaScript client; its tests run from Go"},
	{Path: "sdk/dart", Job: "the Dart client; its tests run from Go", Test: []string{"node", "node/nodetest"}},
	{Path: "docs", Job: "the manual; embeds the protocol document that a node serves"},
	{Path: "configs", Job: "example configuration, dashboard, unit file"},
	{Path: "sdk/go/kith", Job: "the public Go client; it knows the protocol and nothing of the server", May: []string{"internal/work/backoff", "internal/domain/rest"}, Test: []string{"node", "node/config", "presence"}},
	{Path: "sdk/scenarios", Job: "tests that run every client through the faults of a mobile network", Test: []string{"actors", "actors/host", "node", "node/config", "node/nodetest", "presence", "internal/work/task", "sdk/go/kith"}},
	{Path: "internal/domain/notify", Job: "the payload and lifetime of a notification", May: []string{"presence", "internal/model"}},
	{Path: "internal/mapfile", Job: "checks and serves the archive of a street map"},
	{Path: "internal/testkit/maptest", Job: "a generated archive of a street map"},
	{Path: "internal/domain/appregion", Job: "names the place in a region event of a tracking app", May: []string{"presence", "internal/model"}},
	{Path: "internal/standin/network", Job: "lets tests replace the network between nodes and to Redis"},
	{Path: "internal/standin/outage", Job: "lets tests make SQLite fail as an unreachable server does"},
	{Path: "internal/standin/memredis", Job: "a Redis in this process, for the demo and for tests", May: []string{"internal/work/task"}},
	{Path: "internal/work/backoff", Job: "how long a client waits before it reconnects"},
	{Path: "internal/work/dbclock", Job: "the time by the clock of a shared database", May: []string{"presence"}},
	{Path: "internal/domain/rest", Job: "how rarely a device at rest reports"},
	{
		Path: "node/config", Job: "the configuration: keys, defaults, checks",
		May: []string{"internal/node/nodename", "internal/registry", "internal/gateway/...", "redisbridge", "web", "internal/webhook", "internal/wire", "internal/push", "internal/timetext", "internal/feed/ring", "internal/feed/discovery"},
	},
	{
		Path: "internal/account", Job: "what people do to friendships, requests, blocks, shares and sessions; erasing",
		May: []string{"actors", "actors/user", "internal/gateway/ports", "internal/store", "presence", "geo", "internal/work/backlog", "internal/domain/ending", "internal/fence", "internal/domain/greeting", "internal/work/job", "internal/work/spread", "internal/work/task", "internal/domain/visibility", "internal/actor/protocol", "internal/actor/transit", "internal/model"}, Test: []string{"internal/store/sqlite"},
	},
	{Path: "internal/node/actoradmin", Job: "lists, inspects and removes stored actors, and reports the overdue ones", May: append([]string{"internal/actor/durable", "internal/domain/storedactor"}, services...), Test: []string{"node/nodetest"}},
	{Path: "internal/node/alerts", Job: "places, SOS calls and choices of alerts", May: append([]string{"internal/actor/sosnotice", "internal/sys/stack"}, services...)},
	{Path: "internal/node/app", Job: "the actors and the position hook of an embedding program", May: append([]string{"internal/node/durablestore", "internal/node/membership", "internal/node/peer", "internal/actor/durable", "internal/actor/life/...", "internal/actor/roomactor", "internal/sys/stack", "internal/work/throttle"}, parts...)},
	{
		Path: "examples/convoy", Job: "an example of a room actor that referees; a module of its own",
		May: []string{"actors", "actors/host", "cmd/command", "geo", "node", "presence"}, Test: []string{"actors/actorstest"},
	},
	{Path: "examples/counter", Job: "the first program of the manual of actors", May: []string{"actors", "actors/host"}, Test: []string{"node", "node/config", "node/nodetest"}},
	{
		Path: "examples/dispatch", Job: "an example of durable actors, requests and timers; a module of its own",
		May: []string{"actors", "actors/host", "cmd/command", "geo", "node", "presence"}, Test: []string{"actors/actorstest"},
	},
	{
		Path: "examples/trip", Job: "an example of a room actor; a module of its own",
		May: []string{"actors", "actors/host", "cmd/command", "geo", "node", "presence"}, Test: []string{"actors/actorstest"},
	},
	{
		Path: "internal/node/durablestore", Job: "commits the operations of durable actors in groups, and wakes those that are due",
		May: []string{"internal/work/dbclock", "internal/actor/durable", "internal/work/job", "internal/work/throttle", "presence", "internal/store"}, Test: []string{"internal/store/postgres", "internal/store/sqlite", "internal/model"},
	},
	{Path: "internal/node/...", Job: "the services of a node, each with its own state", May: services, Test: []string{"node/nodetest"}},
	{Path: "node", Job: "puts the parts of a node together: Open and Close", May: services, Test: []string{"node/nodetest"}},
	{Path: "node/scenarios", Job: "tests of whole nodes and clusters", Test: append([]string{"node", "node/nodetest", "internal/sim", "sdk/go/kith"}, services...)},
	{
		Path: "node/nodetest", Job: "a configuration, clients, and clusters in virtual time for tests of nodes",
		May:  []string{"node/config", "internal/gateway/...", "presence", "internal/store", "internal/store/sqlite", "sdk/go/kith", "internal/testkit/pgtest", "internal/testkit/port", "internal/standin/memredis", "internal/node/machine"},
		Test: []string{"node", "actors", "actors/actorstest", "actors/host", "internal/actor/protocol"},
	},
	{
		Path: "internal/sim", Job: "a simulated population, and an oracle that checks what it is shown",
		May: []string{"sdk/go/kith", "presence", "geo"},
	},
	{Path: "cmd/...", Job: "the kith command, its demo and its readers of files; end-to-end tests", May: append([]string{"internal/sys/cgroup", "internal/node/database", "internal/node/doctor", "internal/node/membership", "internal/node/backing"}, everything...), Test: []string{"node/nodetest", "internal/node/pages"}},
	{Path: "bench/width", Job: "measures every route, message and command at two sizes", May: append([]string{"bench/internal/trial", "internal/actor/durable", "internal/domain/greeting", "internal/testkit/binary", "internal/testkit/port", "internal/testkit/servers"}, everything...)},
	{Path: "bench/...", Job: "benchmarks and the load generator", May: append([]string{"bench/...", "cmd/command", "internal/work/backoff", "internal/domain/rest", "internal/testkit/port", "internal/testkit/servers", "internal/testkit/worldtest"}, everything...)},
	{Path: "internal/testkit/arch", Job: "this"},
	{Path: "internal/node/worlds", Job: "simulations of the Cores on a real store", Test: append([]string{"internal/registry/registrytest", "internal/testkit/worldtest"}, services...)},
	{Path: "internal/testkit/binary", Job: "builds the kith command for tests that run it"},
	{Path: "internal/domain/consent", Job: "marks commands that their user did not ask for"},
	{Path: "internal/domain/credential", Job: "carries the credential of a request to the store", May: []string{"presence"}},
	{Path: "internal/fence", Job: "notices pauses of the process, and refuses stale commands", May: []string{"internal/work/task"}},
	{Path: "internal/work/job", Job: "runs the periodic work on the database", May: []string{"internal/work/task", "presence"}},
	{Path: "internal/work/backlog", Job: "bounded queues of background writes", May: []string{"internal/work/task"}},
	{Path: "internal/migration", Job: "lists migrations, and decides which releases can use a schema", May: []string{"internal/store"}},
	{Path: "internal/domain/privilege", Job: "the error of a database role that lacks a privilege"},
	{Path: "internal/sys/disk", Job: "measures the free space of file systems"},
	{Path: "internal/sys/hugepage", Job: "moves a large heap onto huge pages", May: []string{"internal/work/task"}},
	{Path: "internal/testkit/revtest", Job: "gives a store the revisions of an old database; for tests"},
	{Path: "internal/testkit/leak", Job: "finds goroutines that tests leave behind"},
	{Path: "internal/domain/revision", Job: "keeps revisions in 32 bits", May: []string{"presence", "internal/model"}},
	{Path: "internal/domain/roompos", Job: "compares the positions of a room's members", May: []string{"geo", "presence", "internal/model"}},
	{Path: "internal/actor/sosnotice", Job: "passes stored SOS calls through their viewer's actor", May: []string{"actors", "presence", "internal/model"}},
	{Path: "internal/domain/visibility", Job: "decides who may see a position, and how precisely; pure", May: []string{"presence", "internal/domain/followlink", "internal/model"}},
	{Path: "internal/domain/greeting", Job: "the greetings between strangers and the reports about them, as types", May: []string{"presence", "internal/model"}},
	{Path: "internal/domain/followlink", Job: "the names and limits of follow links", May: []string{"presence"}},
	{Path: "internal/testkit/sqlmeter", Job: "counts the rows and instructions of SQLite, and records and explains its statements"},
	{Path: "internal/testkit/port", Job: "finds ports for servers that tests start again"},
	{Path: "internal/sys/cgroup", Job: "reads the limits and usage of the process's control groups"},
	{Path: "internal/sys/resolve", Job: "looks up the names of servers, and remembers their last addresses"},
	{Path: "internal/testkit/dnstest", Job: "a name server on loopback, with faults"},
	{Path: "internal/sys/rawio", Job: "socket calls that bypass the scheduler"},
	{Path: "internal/sys/prefetch", Job: "loads memory into the processor's caches ahead of its use"},
	{Path: "internal/work/spread", Job: "does many like things a few at a time"},
	{Path: "internal/work/together", Job: "lets concurrent calls share a round trip"},
	{Path: "internal/sys/stack", Job: "says where a panic happened, without what was passed"},
	{Path: "internal/work/task", Job: "starts, paces and stops background goroutines"},
	{Path: "internal/work/throttle", Job: "limits repeated log lines"},
	{Path: "internal/timetext", Job: "parses times, time zones and durations"},
	{Path: "internal/testkit/testrun", Job: "runs all tests with the services that they ask for", May: []string{"internal/testkit/servers", "internal/testkit/binary"}},
	{Path: "internal/testkit/servers", Job: "installs, starts and stops real servers", May: []string{"internal/testkit/port"}},
	{Path: "internal/testkit/containers", Job: "runs the manual's commands for the image and Compose", Test: []string{"internal/testkit/servers"}},
	{Path: "internal/testkit/compat", Job: "checks that documented programs keep working, and that the data of past releases opens whole", Test: []string{"actors", "actors/host", "internal/gateway/edge", "node", "node/nodetest", "node/config", "presence", "internal/store/postgres", "internal/model", "internal/node/database"}},
	{Path: "internal/testkit/localcluster/zonenode", Job: "a node with durable actors that count and hold", May: []string{"actors", "actors/host", "cmd/command", "node", "presence"}},
	{Path: "internal/testkit/localcluster/tripnode", Job: "a node with room actors that record what they do", May: []string{"actors", "actors/host", "cmd/command", "node", "presence"}},
	{
		Path: "internal/testkit/localcluster/...", Job: "a cluster of real processes on one machine, and fault tests on it",
		May:  []string{"configs", "internal/gateway/...", "presence", "internal/sim", "sdk/go/kith", "internal/work/task", "internal/testkit/port", "internal/testkit/servers"},
		Test: []string{"geo", "internal/testkit/pgtest", "internal/model"},
	},
}

// Arrow is an import that must not exist.
type Arrow struct {
	From, To []string
	Why      string
}

var cores = []string{"actors/user", "actors/room", "actors/cell", "actors/instance", "actors/reaper", "actors/ledger"}

// Arrows must not exist, whatever Folders comes to say, also not in tests.
var Arrows = []Arrow{
	{
		cores, cores,
		"actors know each other by message only; one that imports another could peek into its state, and they could no longer be moved apart",
	},
	{
		[]string{"cluster"},
		[]string{"actors/...", "internal/actor/protocol", "internal/store/...", "internal/gateway/...", "redisbridge"},
		"links carry bytes and the ring places names; a cluster that knows actors would start to decide for them",
	},
	{
		[]string{"redisbridge"},
		[]string{"actors/...", "internal/actor/protocol", "internal/store/...", "internal/gateway/...", "cluster"},
		"Redis is a tool of whoever is wired to it; with the actors in sight, rules would end up in scripts",
	},
	{
		[]string{"internal/gateway/..."},
		[]string{"actors/...", "internal/actor/protocol", "internal/store/...", "redisbridge", "cluster"},
		"the edge says in ports.go what it needs, so that it can be tested without a node behind it",
	},
	{
		[]string{"actors/...", "internal/actor/protocol", "presence", "internal/model", "internal/registry", "geo"},
		[]string{"internal/store/...", "internal/gateway/...", "redisbridge", "cluster", "internal/wire", "internal/actor/courier"},
		"a Core has no I/O: what it wants done it appends to its Outbox",
	},
	{
		[]string{"internal/store/..."},
		[]string{"actors/...", "internal/actor/protocol", "internal/gateway/...", "internal/wire", "internal/actor/courier", "redisbridge", "cluster"},
		"a database keeps what it is given; who is live is decided elsewhere",
	},
	{
		[]string{
			"geo", "presence", "internal/model", "internal/registry/...", "internal/account", "actors/...", "internal/actor/protocol", "cluster", "redisbridge", "internal/store/...", "internal/wire", "internal/actor/courier", "internal/gateway/...", "web", "internal/webhook",
			"configs", "internal/work/spread", "internal/sys/stack", "internal/work/task", "internal/sim",
		},
		[]string{"node/...", "internal/node/..."},
		"wiring is the top; what it needs, it passes down",
	},
}

// general is all of the project that packages of general use may import.
var general = []string{"presence", "internal/sys/...", "internal/work/..."}

// Groups hold whatever Folders comes to say.
var Groups = []Group{
	{"internal/sys/...", general, "sys knows nothing of Kith but presence; move the code to its owner"},
	{"internal/work/...", general, "work knows nothing of Kith but presence; move the code to its owner"},
	{
		"internal/domain/...",
		[]string{"geo", "presence", "internal/model", "internal/mesh", "internal/store", "internal/domain/..."}, // store has the interfaces, and no database
		"domain imports no service, gateway or actor, because all of them import it",
	},
}

// ModuleRule says where a module outside the project may be imported.
type ModuleRule struct {
	Module string   // the import path or a prefix of it
	Only   []string // folders
	Tests  bool     // any test file too
	Why    string
}

// forTests may be imported by all tests.
var forTests = []string{"internal/feed/feedtest", "internal/testkit/binary", "internal/testkit/dnstest", "internal/testkit/leak", "internal/testkit/maptest", "internal/testkit/pgtest", "internal/testkit/port", "internal/testkit/pushtest", "internal/testkit/revtest", "internal/testkit/s3test", "internal/testkit/servers", "internal/testkit/sqlitetest", "internal/testkit/sqlmeter"}

// kits are packages that exist for tests.
var kits = append([]string{"actors/actorstest", "internal/testkit/worldtest", "internal/testkit/scripttest", "internal/testkit/stage", "internal/testkit/clustertest", "internal/registry/registrytest", "internal/store/storetest", "internal/store/internal/sqltest", "node/nodetest", "internal/gateway/edgetest"}, forTests...)

// measuring may import any module, since it measures them by themselves, beside
// Kith.
const measuring = "bench/..."

// Modules keeps each large dependency in one place, so that it can be replaced
// there.
var Modules = []ModuleRule{
	{"github.com/asynkron/protoactor-go", []string{"actors/host"}, false, "Cores do not know what runs them"},
	{"github.com/redis/go-redis", []string{"redisbridge"}, false, "keys, scripts and error rules for Redis stand in one place, and its client is slow to compile"},
	{"github.com/alicebob/miniredis", []string{"internal/standin/memredis"}, true, "a Redis for unit tests, and for trying several nodes, is no Redis"},
	{"github.com/hashicorp/memberlist", []string{"cluster"}, false, "gossip has traps that one package knows"},
	{"google.golang.org/grpc", []string{"internal/feed/discovery"}, false, "only the etcd client needs it, for its options"},
	{"go.etcd.io/etcd", []string{"internal/feed/discovery"}, true, "keys, timeouts and retries for etcd are in one place"},
	{"github.com/mmcloughlin/geohash", []string{"geo"}, false, "it is wrong at the poles and at ±180°; geo clamps and validates first"},
	{"github.com/gobwas", []string{"internal/gateway/socket"}, false, "the server's WebSocket has one home"},
	{
		"github.com/coder/websocket",
		[]string{"sdk/go/kith", "internal/sim", "cmd/...", "bench/..."},
		true,
		"clients use another WebSocket than the server, so that the two check each other",
	},
	{"modernc.org/sqlite", []string{"internal/store/sqlite", "internal/testkit/sqlmeter"}, false, "SQL of one dialect in one place"},
	{"github.com/jackc/pgx", []string{"internal/store/postgres", "internal/testkit/pgtest"}, false, "SQL of one dialect in one place"},
	{"github.com/minio/minio-go", []string{"internal/archive", "internal/testkit/s3test", "internal/testkit/servers"}, false, "timeouts and error rules for the object store are in one place"},
	{"github.com/pressly/goose", []string{"internal/store/sqlite", "internal/store/postgres"}, false, "migrations belong to their database"},
	{"github.com/danielgtaylor/huma", []string{"internal/gateway/httpapi"}, false, "the HTTP API has one home"},
	{"github.com/golang-jwt", []string{"internal/gateway/...", "cmd/node/e2e"}, true, "tokens are made and checked at the edge"},
	{"github.com/SherClockHolmes/webpush-go", []string{"internal/push"}, false, "tests check its messages with an independent implementation"},
	{"github.com/knadh/koanf", []string{"node/config"}, false, "packages get their settings as values"},
	{"github.com/alecthomas/kong", []string{"cmd/internal/cli"}, false, "the command line is the top's"},
	{"github.com/stretchr/testify", kits, true, "it is for tests"},
	{"pgregory.net/rapid", kits, true, "it is for tests"},
	{"go.uber.org/goleak", kits, true, "it is for tests"},
	{"testing", kits, true, "it is for tests"},
}

// hiddenTypes contain instances of generic types. The compiler builds the methods of such an
// instance again in every package that can reach it, whether or not that package calls them.
var hiddenTypes = []HiddenRule{
	{"github.com/redis/go-redis/v9", "redis", nil, "its clients cost each importer some 1,500 method wrappers"},
	{"github.com/parquet-go/parquet-go", "parquet", nil, "its writers and files cost each importer some 500 generic methods"},
	{"github.com/hashicorp/memberlist", "memberlist", []string{"Memberlist"}, "it costs each importer a generic B-tree"},
}

// pure are the packages whose code decides and does nothing else.
var pure = []string{"geo", "presence", "internal/model", "internal/mesh", "internal/actor/protocol", "internal/actor/scratch", "internal/actor/transit", "internal/registry", "actors", "actors/user", "actors/room", "actors/cell", "actors/instance", "actors/reaper", "actors/ledger", "internal/actor/durable", "internal/actor/life", "internal/actor/roomactor", "internal/domain/roompos", "internal/domain/followlink", "internal/domain/visibility", "actors/user/internal/position"}

// shareCombiners are the folders and files that may combine shares, with the reason.
var shareCombiners = map[string]string{
	"internal/domain/visibility":                     "it defines the rule",
	"actors/user":                                    "its packed form has a property test against the rule",
	"internal/model/lastknown.go":                    "Audience is a part of that packed form",
	"internal/store/internal/sqlstore/lateshare.go":  "it merges a late choice into a share",
	"internal/store/internal/sqlstore/operations.go": "it narrows a share before storing it",
	"internal/store/sqlite/restore_apply.go":         "it merges the shares of two databases",
}

// coreImports are packages that no Core imports.
var coreImports = map[string]string{
	"context":          "nothing in a Core waits, so nothing is cancelled",
	"database/sql/...": "a Core has no I/O: append an effect",
	"io/...":           "a Core has no I/O: append an effect",
	"bufio":            "a Core has no I/O: append an effect",
	"net/...":          "a Core has no I/O: append an effect",
	"os/...":           "a Core has no I/O: append an effect",
	"syscall":          "a Core has no I/O: append an effect",
	"log/...":          "a Core does not log: count, and let the host say it",
	"expvar":           "a Core has no globals: count in the Outbox",
	"sync":             "a Core has one owner: there is nothing to lock (sync/atomic is free)",
	"runtime/...":      "a Core does not know what runs it",
	"crypto/rand":      "randomness is a field, so that a run can be repeated from its seed",
	"testing":          "this is not a test",
}

// logValuers are the files of pure packages that may import log/slog, to hide a value from loggers.
var logValuers = []string{"actors/row.go", "geo/saved.go"}

// coreCalls are functions that no Core calls, by package.
var coreCalls = map[string]struct {
	names []string // nil = all but those of allowed
	allow []string
	why   string
}{
	"time": {
		names: []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick"},
		why:   "time is an argument of Step; to be woken, append a Timer",
	},
	"log/slog":     {allow: []string{"Value", "StringValue"}, why: "a Core does not log: count, and let the host say it"},
	"math/rand":    {allow: randAllowed, why: "randomness is a field, so that a run can be repeated from its seed"},
	"math/rand/v2": {allow: randAllowed, why: "randomness is a field, so that a run can be repeated from its seed"},
	"fmt":          {names: []string{"Print", "Printf", "Println", "Scan", "Scanf", "Scanln"}, why: "a Core has no I/O"},
}

var randAllowed = []string{"New", "NewSource", "NewPCG", "NewChaCha8", "NewZipf", "Rand", "Source", "Source64", "PCG", "ChaCha8", "Zipf"}

// globalCalls are names that stand for hidden global state, by package.
var globalCalls = []struct {
	pkg    string
	names  []string
	except []string // folders that may
	why    string
}{
	{
		"log/slog",
		[]string{"SetDefault", "SetLogLoggerLevel"},
		[]string{"cmd/internal/cli"},
		"main alone sets the process's logger; pass a *slog.Logger",
	},
	{
		"log/slog",
		[]string{"Default", "Debug", "Info", "Warn", "Error", "Log", "LogAttrs", "DebugContext", "InfoContext", "WarnContext", "ErrorContext"},
		[]string{"cmd/internal/cli", "examples/dispatch", "examples/trip", "actors/host"}, // command.Main sets their default logger; a host alone may be given none
		"log to the *slog.Logger that was passed",
	},
	{
		"log",
		[]string{"Print", "Printf", "Println", "Fatal", "Fatalf", "Fatalln", "Panic", "Panicf", "Panicln", "SetOutput", "SetFlags", "SetPrefix", "Default"},
		[]string{"cmd/internal/cli"},
		"log to the *slog.Logger that was passed",
	},
	{
		"runtime/debug",
		[]string{"Stack", "PrintStack"},
		nil, "it prints the words of arguments, which may be positions; internal/sys/stack does not",
	},
	{"net/http", []string{"DefaultServeMux", "Handle", "HandleFunc"}, nil, "make a ServeMux; the default one is open to every import"},
	{"net/http", []string{"Get", "Post", "PostForm", "Head"}, nil, "make a request with a context; these wait for ever"},
	{
		"github.com/prometheus/client_golang/prometheus",
		[]string{"DefaultRegisterer", "DefaultGatherer", "MustRegister", "Register", "Unregister"},
		nil, "register with the registry that was passed; two nodes in one test share the default one",
	},
	{
		"github.com/prometheus/client_golang/prometheus/promauto",
		[]string{"NewCounter", "NewCounterVec", "NewCounterFunc", "NewGauge", "NewGaugeVec", "NewGaugeFunc", "NewHistogram", "NewHistogramVec", "NewSummary", "NewSummaryVec"},
		nil, "use promauto.With(registry)",
	},
	{"github.com/prometheus/client_golang/prometheus/promhttp", []string{"Handler"}, nil, "use HandlerFor(registry)"},
}

// changedVars are package variables that functions may change, with the reason.
var changedVars = map[string]string{}

// inits are files that may have an init function, with the reason.
var inits = map[string]string{
	"internal/testkit/sqlmeter/meter.go":  "the driver reads its connection hooks without a lock, so they must be registered before any test runs",
	"internal/gateway/httpapi/problem.go": "huma takes the constructor of its errors from a package variable only, and two servers in one test would race to set it",
}

// Sizes, in lines.
const (
	maxFile         = 600
	maxCoreFunction = 60
	maxFunction     = 100
	maxNode         = 2000 // package node, without its tests
)

// longFunctions may be longer, with the reason: "path:name".
var longFunctions = map[string]string{}

// sleepers are test files that may sleep in real time, with the reason, as
// patterns of path.Match.
var sleepers = map[string]string{
	"bench/*_test.go":                         "benchmarks run on real threads and real clocks",
	"*/*/*bench_test.go":                      "benchmarks run on real threads and real clocks",
	"internal/gateway/socket/socket_*test.go": "real sockets: the kernel's buffers and deadlines are in no bubble",
	"internal/gateway/httpapi/*test.go":       "real sockets: the kernel's buffers and deadlines are in no bubble",
	"internal/testkit/localcluster/*_test.go": "real processes, and faults that last a given time",
	"web/node_test.go":                        "a real node says how long to wait",
}
