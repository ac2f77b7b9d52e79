package doctor

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/redisbridge"
)

// LookAtPostgres checks the PostgreSQL of store.url and, if cluster.secret is set, whether
// the running nodes would admit a node with this configuration. It leaves no change.
func LookAtPostgres(ctx context.Context, cfg *config.Config) (ofDatabase, ofCluster []Finding) {
	facts, err := postgres.Inspect(ctx, cfg.Store.URL)
	if err != nil {
		return []Finding{fatal(err)}, nil
	}
	if cfg.Cluster.Enabled() {
		ofCluster = clusterFindings(ctx, cfg, &facts)
	}
	return append(postgresFindings(cfg, &facts), historyFindings(ctx, &cfg.History, cfg.Store.URL)...), ofCluster
}

// fatal is the finding for an error that already says what to do, on one line.
func fatal(err error) Finding {
	return Finding{Level: Fatal, What: strings.Join(strings.Fields(err.Error()), " ")}
}

// Texts that the main database and the history server share.
const (
	parametersLogged = "the server logs statements with their parameters, which include positions"
	hideParameters   = "as a superuser, run GRANT SET ON PARAMETER log_parameter_max_length TO this role, or set that parameter to 0"
	awaitStandby     = "set synchronous_standby_names, and synchronous_commit to on"
	standbyMissing   = "no synchronous standby confirms commits, so writes fail"
	startStandby     = "start the standby, or correct synchronous_standby_names"
)

func postgresFindings(cfg *config.Config, f *postgres.Facts) []Finding {
	all := []Finding{{What: fmt.Sprintf("PostgreSQL %d at %s, connections for %d nodes", f.Version, f.Name, f.MaxConnections/f.Connections)}}
	if f.Pooled { // the pooler's limits are unknown
		all[0].What = fmt.Sprintf("PostgreSQL %d through a pooler at %s", f.Version, f.Name)
	}
	check := checker(&all, "")
	outdated := f.Schema < f.NewestSchema
	check(f.Version < 15, Unwise, "this version is not tested", "upgrade to 15 or later")
	check(f.ReadOnly, Faulty, "the server is read-only", "connect to the primary")
	check(outdated && !f.MayCreate, Fatal, "this role may not create tables", "make it the owner of the database or schema")
	check(f.Schema == 0 && f.MayCreate, Fine, "the tables will be created at startup", "")
	if all = append(all, schemaFindings(f.Store)...); cfg.History.URL == "" {
		all = append(all, schemaFindings(f.History)...)
	}
	check(!f.Durable, Unwise, "fsync is off: a crash can lose acknowledged fixes and reuse user ids", "turn on fsync")
	check(f.LogsParameters, Unwise, parametersLogged, hideParameters)
	check(f.StandbyMissing, Faulty, standbyMissing, startStandby)
	check(f.Standbys > 0 && !f.Synchronous, Unwise, "replication is asynchronous: a failover can reuse user ids", awaitStandby)
	check(!f.Pooled && f.Connections > f.MaxConnections, Unwise, "one node can exhaust max_connections or the role's connection limit", "raise it, or lower pool_max_conns in store.url")
	all = append(all, defectFindings("", f.Defects)...)
	switch holder := f.Leases[membership.DatabaseLease]; {
	case holder == "":
	case cfg.Cluster.Enabled() && holder == membership.ClusterHolder(cfg.Redis.Stage),
		!cfg.Cluster.Enabled() && strings.HasPrefix(holder, membership.SingleHolder(cfg.Node.Name)):
		all = append(all, Finding{What: "in use by " + holder})
	default:
		all = append(all, fatal(membership.DatabaseInUse(holder)))
	}
	return all
}

func clusterFindings(ctx context.Context, cfg *config.Config, database *postgres.Facts) []Finding {
	c, err := membership.ClusterConfig(ctx, cfg, nil)
	if err != nil {
		return []Finding{fatal(err)}
	}
	ip, err := membership.Advertised(ctx, cfg, c.Link, c.Gossip)
	if err != nil {
		return []Finding{fatal(err)}
	}
	all := []Finding{{What: "this node advertises " + ip.String()}}
	if ip.IsLoopback() {
		all[0].Level, all[0].Do = Unwise, "other machines cannot reach that address"
	}
	bridge, err := redisbridge.Open(ctx, redisbridge.Options{URL: cfg.Redis.URL, Stage: cfg.Redis.Stage, Liveness: registry.Config(cfg.Liveness)})
	if err != nil {
		return all // the findings of redis.url say why
	}
	defer bridge.Close()
	place := liveness.NewPlace(bridge, liveness.NoGossip{}, registry.Config(cfg.Liveness), time.Now, nil)
	rows, err := place.Living(ctx)
	if err != nil {
		return all
	}
	slices.SortFunc(rows, func(a, b registry.Row) int { return strings.Compare(a.Name, b.Name) })
	self := membership.Identity{Database: hex.EncodeToString(database.ID), Settings: membership.SharedSettings(cfg), PushKey: membership.PushKey(cfg)}
	peers := make([]Finding, len(rows))
	_ = spread.Do(len(rows), liveness.Probers, func(i int) error {
		peers[i] = peerFinding(ctx, &c, &self, &rows[i], len(rows))
		// A node of another cluster may have been given the address of one that has crashed.
		if peers[i].Level == Fatal && !membership.Beats(ctx, place, &rows[i], cfg.Liveness.Heartbeat) && ctx.Err() == nil {
			peers[i] = Finding{Unwise, "node " + rows[i].Name + " is registered, but its heartbeat has stopped", "if it should be running, see its log"}
		}
		return nil
	})
	all = append(all, peers...)
	if link := database.Leases[membership.ContactLease]; link != "" && !membership.ListsLink(rows, link) {
		if other, err := membership.Identify(ctx, &c, link, time.Now); err == nil && other.Serving {
			return append(all, fatal(membership.OtherRedis(other.Name)))
		}
	}
	if len(rows) == 0 {
		all = append(all, Finding{What: "no node is running in this stage"})
	}
	if !database.Pooled && len(rows)*database.Connections > database.MaxConnections {
		all = append(all, Finding{Unwise, "the running nodes can exhaust PostgreSQL's max_connections or the role's connection limit", "raise it, or lower pool_max_conns in store.url"})
	}
	return all
}

func peerFinding(ctx context.Context, c *cluster.Config, self *membership.Identity, row *registry.Row, registered int) Finding {
	link := row.Addresses.Link
	if link == "" {
		return fatal(membership.NotClustered(row))
	}
	who := "node " + row.Name + " at " + link
	other, err := membership.Identify(ctx, c, link, time.Now)
	switch {
	case errors.Is(err, cluster.ErrSecret):
		return fatal(membership.WrongSecret(link))
	case err != nil:
		return Finding{Faulty, who + " does not answer", "if it is running, check the firewall and its cluster.advertise"}
	}
	switch err := self.Mismatch(&other); {
	case err != nil:
		return fatal(err)
	case other.Problem != "":
		return Finding{Level: Faulty, What: who + ": " + other.Problem}
	case len(other.WithoutUDP) > 0:
		return Finding{Faulty, who + " " + membership.NoUDP, membership.OpenUDP(other.WithoutUDP)}
	case self.OtherPushKey(&other):
		return Finding{Faulty, who + " differs in push.private_key, so some notifications are not sent", "set the same key on all nodes"}
	case other.Skew.Abs() >= membership.MaxSkew:
		return Finding{Unwise, fmt.Sprintf("the clock of %s is %v off this machine's", who, other.Skew.Round(time.Millisecond)), "run NTP on all machines"}
	case other.Members < registered:
		return Finding{Unwise, fmt.Sprintf("%s sees %d of %d registered nodes", who, other.Members, registered), "if all are running, open the gossip port for TCP and UDP"}
	}
	return Finding{What: who + " has the same secret, database and settings"}
}
