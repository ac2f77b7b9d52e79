package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

var operatorRows = group{needs: []*part{reports}, rows: []row{
	flat(timed(holder("", "GET /readyz").has(`"ready":true`))),
	flat(timed(profile.has(aboutMe))),
	flat(timed(backend("PUT /v1/users/{id}", `{}`).has(`"created":true`))).named("create"),
	growing(timed(backend("PUT /v1/users/{me}", `{"name":"{id}"}`).reachesAll(`"name":"{id}"`))).named("rename"),
	flat(timed(backend("GET /v1/users?limit=100").has(aUser))).named("one page"),
	growing(timed(backend("GET /v1/users?limit=1000").pages("next").lists(aUser, size.users))).named("all pages"),
	growing(timed(kith("user list", "--json").lists(aUser, size.users))),
	// Ten times as many of these thousand users are online.
	growing(timed(backend("POST /v1/presence", `{"users":[{thousand}]}`).lists(`"state":"live"`, size.crowd))),
	flat(timed(admin("GET /metrics").has("kith_"))),
	flat(timed(admin("GET /v1/cluster").has(`"n1"`))),
	flat(timed(admin("GET /v1/health").has("{"))),
	flat(timed(admin("GET /v1/stats").has(`"connections"`))),
	growing(timed(admin("GET /v1/users/{me}/trace").has(aboutMe))), // it counts the friends by their state
	flat(timed(admin("GET /v1/users/{friend}/sees/{me}").has("{me}"))),
	flat(timed(kith("status").has("n1"))),
	flat(timed(kith("top", "--json").has("n1"))).times(2),
	flat(timed(kith("why", "{friend} {me}").has("{me}"))),
	flat(writes("track.csv", "id,time,lat,lng", one, func(c *call, _ int) string { return c.expand("{other},{time},{lat},{lng}") }),
		timed(kith("replay", "track.csv")), backend("GET /v1/users/{other}/history").has(aFix)).times(2),
	flat(timed(kith("sim", "--users=10 --friends=2 --for=1s --prefix={id}")), backend("GET /v1/users?limit=1").has(aUser)).times(1),
}}

var actorRows = group{needs: []*part{actors}, rows: []row{
	growing(timed(backend("POST /v1/actors/list", `{"kind":"order"}`).pages("next").lists(`"key":`, size.actors))).named("all pages"),
	flat(timed(backend("POST /v1/actors/list", `{"kind":"order"}`).has(`"key":`))).named("one page"),
	flat(timed(backend("POST /v1/actors/list", `{"overdue":true}`).has(`"actors":[]`))).named("overdue"),
	flat(timed(backend("POST /v1/actors/show", `{"kind":"order","key":"k1","state":true}`).has(`"state":`))),
	growing(timed(kith("actor list", "order --json").lists(`"key":`, size.actors))),
	flat(timed(kith("actor show", "order k1").has("k1"))),
	flat(anOrder.saves("order", field("key")), timed(backend("POST /v1/actors/remove", `{"kind":"order","key":"{order}"}`).has(`"removed":1`))),
	growing(timed(backend("POST /v1/actors/remove", `{"kind":"cart","all":true}`).pages("next")), noActors("cart")).times(1).named("all"),
	growing(timed(kith("actor remove", "quote --all --yes")), noActors("quote")).times(1).named("all"),
}}

var anOrder = backend("POST /v1/actors/list", `{"kind":"order"}`)

func noActors(kind string) step {
	return backend("POST /v1/actors/list", `{"kind":"`+kind+`"}`).has(`"actors":[]`)
}

var integrationRows = group{integrated: true, oneHub: true, rows: []row{
	growing(timed(delivers(backend("POST /v1/webhooks/resync"), size.crowd))).times(2),
	growing(timed(delivers(hide, size.crowd)), delivers(show, size.crowd)).times(2).named("hide, with a webhook"),
	flat(connects("{other}"), timed(whileMoving(kith("feed tail", "{other} --count=1").has("{other}")))).times(3),
}}

// whileMoving has {other} send fixes until the step ends.
func whileMoving(s step) step {
	do := s.do
	s.do = func(c *call, s step) string {
		mover := c.expand("{other}")
		socket, done, stopped := c.online(mover), make(chan struct{}), make(chan error, 1)
		go func() {
			stopped <- attempt(func() {
				for {
					select {
					case <-done:
						return
					case <-time.After(200 * time.Millisecond):
						socket.send(c.ctx, `"type":"fix",`+c.nextFix(mover))
					}
				}
			})
		}()
		defer func() { close(done); <-stopped }()
		return do(c, s)
	}
	return s
}

// writes creates a CSV file with a line for each item of a dimension.
func writes(name, header string, dimension func(size) int, line func(c *call, i int) string) step {
	return action("", func(c *call) {
		lines := []string{header}
		for i := range dimension(c.size) {
			lines = append(lines, line(c, i))
		}
		check(os.WriteFile(filepath.Join(c.dir, name), []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	})
}

func newPairs(dimension func(size) int) step {
	return writes("pairs.csv", "a,b", dimension, func(c *call, i int) string {
		return fmt.Sprintf("%s%d,%s", c.expand("{id}"), i, resident(i+c.size.crowd()))
	})
}

// stops waits until the node has exited.
func stops(s step) step {
	do := s.do
	s.do = func(c *call, s step) string {
		answer := do(c, s)
		code := c.node.ExitWithin(c.timeout)
		require(code == 0, "the node exited with %d", code)
		return answer
	}
	return s
}

var (
	track = writes("track.csv", "time,lat,lng", size.history, func(c *call, i int) string {
		return fmt.Sprintf("%d,%.4f,%v", 1_700_000_000+1_000_000*c.serial%50_000_000+10*i, latitudeAt(i), homeLng)
	})
	serve = action("kith serve", func(c *call) { c.node = must(c.kith.Serve(c.ctx)) })
	halt  = action("", func(c *call) { c.stopNode() })

	backUp        = kith("backup", "{id}.db")
	emptyPostgres = action("", func(c *call) { c.postgres, c.values["target"] = c.startPostgres() })
	backToSQLite  = action("", func(c *call) { check(os.Remove(filepath.Join(c.dir, "kith.db"+sqlite.MovedSuffix))) })

	// archive sets the variables of an object store, for the remaining commands.
	archive = action("", func(c *call) {
		if c.shared["archive"] == "" {
			check(servers.RequireCached(c.life, c.progress, "weed"))
			_, c.shared["archive"] = c.startService(servers.SeaweedFS)
		}
		c.kith.Env = append(servers.S3Variables(c.shared["archive"]), "KITH_HISTORY_ARCHIVE_URL=s3://"+servers.Bucket+"/width")
	})
	compact = kith("history compact")
)

// On SQLite, an import needs the node to be stopped.
var maintenanceRows = group{needs: allParts, oneHub: true, rows: []row{
	flat(timed(kith("doctor").has("store.url"))).times(2).only(onPostgres),
	growing(timed(kith("doctor").has("store.url"))).times(2).only(onSQLite), // it checks the file's integrity
	growing(timed(backUp.has("{id}.db"))).times(2).only(onSQLite),
	growing(timed(stops(admin("POST /v1/drain")))).times(1).withoutBystanders(),
	growing(timed(stops(kith("drain")))).times(1).withoutBystanders(),
	flat(newPairs(func(size) int { return 100 }), timed(kith("import friends", "pairs.csv").has("100"))).times(2).with(stoppedIfSQLite).named("100 new users"),
	growing(newPairs(size.friends), timed(kith("import friends", "pairs.csv").has("friendships"))).times(1).with(stoppedIfSQLite),
	growing(track, timed(kith("import history", "{me} track.csv").lacks(": 0 new"))).times(2).with(stoppedIfSQLite),
	flat(timed(serve), halt).times(2).with(nodeStopped),
	flat(timed(kith("migrate").has("up to date"))).times(2).with(nodeStopped),
	growing(backUp, timed(kith("restore", "{id}.db").has("verified"))).times(1).with(nodeStopped).only(onSQLite),
	growing(emptyPostgres, timed(kith("move", "--to={target}").has("copied and verified")), backToSQLite).times(1).with(nodeStopped).only(onSQLite),
	growing(archive, timed(compact.has("rchived"))).times(1).with(nodeStopped).only(onPostgres),
	growing(archive, compact, timed(kith("history verify").has("object"))).times(2).with(nodeStopped).only(onPostgres),
	flat(archive, compact, timed(kith("history adopt").has("own"))).times(1).with(nodeStopped).only(onPostgres),
	growing(timed(kith("restore", "--in-place").has("follow links"))).times(1).with(nodeStopped).only(onPostgres).named("in place"),
}}
