package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/sys/disk"
	"github.com/kith-nearby/kith/node/config"
)

type doctorCommand struct{ settings }

// Help shows examples.
func (doctorCommand) Help() string {
	return `Checks the configuration, the identity provider's keys, the limit on open files,
the listen backlog, the data directory, the certificate, the database, each Redis (version,
role, eviction, persistence, memory, clock, latency), the servers of the location feed, and
whether the running nodes of a cluster would admit this one.
It asks running nodes for their faults.
It writes only scratch keys in Redis, and deletes them.
It exits with 1 on an error, but not on a warning.

Examples:

  kith doctor --config kith.yaml
  KITH_REDIS_URL=redis://127.0.0.1:6379/0 kith doctor`
}

// doctorLooks is how long all servers together may take to answer. A node that
// starts waits less (startLooks).
const doctorLooks = 10 * time.Second

// Run prints what it finds.
func (cmd *doctorCommand) Run(c *console) error {
	cmd.orService = true
	cfg, _, err := cmd.forNode(c)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	out := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', 0)
	faults := 0
	entries := doctor.Servers(&cfg)
	servers := sync.OnceValue(func() [][]doctor.Finding {
		ctx, cancel := context.WithTimeout(ctx, doctorLooks)
		defer cancel()
		return doctor.ExerciseServers(ctx, &cfg, entries)
	})
	stored := sync.OnceValues(func() (ofDatabase, ofCluster []doctor.Finding) { return storeFindings(ctx, &cfg) })
	for _, part := range []struct {
		name string
		look func() []doctor.Finding
	}{
		{"configuration", func() []doctor.Finding { return []doctor.Finding{{What: "all values are valid"}} }},
		{"auth.scoped_keys", func() []doctor.Finding { return scopeFindings(&cfg) }},
		{"auth.jwks_url", func() []doctor.Finding { return keySetFindings(ctx, cfg.Auth.JWKSURL) }},
		{"open files", func() []doctor.Finding { return fileFindings(openFiles()) }},
		{"listen backlog", func() []doctor.Finding { return backlogFindings("/proc/sys/net/core/somaxconn") }},
		{"node.data", func() []doctor.Finding { return dataFindings(cfg.Node.Data) }},
		{"node.https", func() []doctor.Finding { return doctor.LookAtCertificate(&cfg.Node) }},
		{"ui.map_file", func() []doctor.Finding { return mapFindings(cfg.UI) }},
		{"store.url", func() []doctor.Finding { found, _ := stored(); return found }},
		{"redis.url", func() []doctor.Finding {
			return serverFindings("redis.url", entries, servers(), singleNode(&cfg))
		}},
		{"redis.cache_urls", func() []doctor.Finding {
			if cfg.Redis.URL == "" {
				return nil
			}
			return serverFindings("redis.cache_urls", entries, servers(), "the location cache uses redis.url")
		}},
		{"cluster", func() []doctor.Finding { _, found := stored(); return found }},
		{"node.admin", func() []doctor.Finding { return runningFindings(ctx, &cfg) }},
		{"push.private_key", func() []doctor.Finding { return pushKeyFindings(&cfg) }},
		{"push.ntfy_daily", func() []doctor.Finding { return ntfyFindings(ctx, &cfg) }},
		{"feed", func() []doctor.Finding { return feedFindings(ctx, &cfg) }},
	} {
		for _, f := range part.look() {
			if f.Level >= doctor.Faulty {
				faults++
			}
			fmt.Fprintf(out, "%s\t%s\t%s\n", f.Level, part.name, f)
		}
		if err := out.Flush(); err != nil { // part by part: a server may take its time
			return err
		}
	}
	if faults > 0 {
		return fmt.Errorf("found %s; see above", plural(faults, "problem"))
	}
	return nil
}

// runningFindings asks a single node, if it runs, for the faults that only it can see.
// The nodes of a cluster are asked at their link ports.
func runningFindings(ctx context.Context, cfg *config.Config) []doctor.Finding {
	var stats admin.StatsBody
	if cfg.Cluster.Enabled() || strings.HasSuffix(cfg.Node.Admin, ":0") ||
		portAt("", cfg.Node.Admin).call(ctx, http.MethodGet, "/v1/stats", &stats, http.StatusOK) != nil || stats.Node.Problem == "" {
		return nil
	}
	return []doctor.Finding{{Level: doctor.Faulty, What: "node " + stats.Node.Instance + ": " + stats.Node.Problem}}
}

// pushKeyFindings is no warning, because a backend may notify its own apps instead.
func pushKeyFindings(cfg *config.Config) []doctor.Finding {
	if cfg.Push.PrivateKey != "" {
		return nil
	}
	return []doctor.Finding{{What: "not set, so an SOS reaches no closed browser", Do: "for Web Push, set it to the output of kith config push-key"}}
}

// keySetFindings fetches the identity provider's keys as a node does.
func keySetFindings(ctx context.Context, url string) []doctor.Finding {
	if url == "" {
		return nil
	}
	set, err := edge.FetchKeySet(ctx, url)
	if err != nil {
		return []doctor.Finding{{Level: doctor.Faulty, What: "cannot fetch the key set: " + err.Error(), Do: "use the jwks_uri of the provider's discovery document, and check that this machine reaches it"}}
	}
	all := []doctor.Finding{{What: plural(len(set.Usable), "usable signing key")}}
	if len(set.Usable) == 0 {
		all[0] = doctor.Finding{Level: doctor.Faulty, What: "the key set has no usable signing key", Do: "have the provider sign with an RSA, ECDSA or Ed25519 key"}
	}
	for _, key := range set.Skipped {
		f := doctor.Finding{What: fmt.Sprintf("key %.64q is skipped: %v", key.ID, key.Err)}
		if !errors.Is(key.Err, edge.ErrEncryptionKey) {
			f.Level, f.Do = doctor.Unwise, "tokens signed with it are refused"
		}
		all = append(all, f)
	}
	return all
}

// storeFindings checks the database, and the cluster that shares it.
func storeFindings(ctx context.Context, cfg *config.Config) (ofDatabase, ofCluster []doctor.Finding) {
	if !cfg.Store.Postgres() {
		file := database.File(cfg)
		if err := sqlite.CheckNotMoved(file); err != nil {
			return []doctor.Finding{{Level: doctor.Fatal, What: file + ": " + err.Error()}}, nil
		}
		return slices.Concat(databaseFindings(file), diskFindings(disk.Of(file)), sqliteVersionFindings(ctx, file), sqliteDefectFindings(ctx, file)), nil
	}
	ctx, cancel := context.WithTimeout(ctx, doctorLooks)
	defer cancel()
	return doctor.LookAtPostgres(ctx, cfg)
}

// sqliteDefectFindings checks the tables, indexes and triggers. Other checks report a file that cannot be read.
func sqliteDefectFindings(ctx context.Context, file string) (all []doctor.Finding) {
	defects, _ := sqlite.Defects(ctx, file)
	for _, defect := range defects {
		all = append(all, doctor.Finding{Level: doctor.Faulty, What: defect})
	}
	return all
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// serverFindings is what is found of the servers of one key, each named by its
// place; without a key, what that means.
func serverFindings(key string, entries []doctor.Server, found [][]doctor.Finding, unset string) (all []doctor.Finding) {
	for i, e := range entries {
		for _, f := range found[i] {
			if e.Key != key {
				continue
			}
			if e.Place != "" {
				f.What = e.Place + ": " + f.What
			}
			all = append(all, f)
		}
	}
	if len(all) == 0 && unset != "" {
		all = []doctor.Finding{{What: "not set: " + unset}}
	}
	return all
}

// fewFiles is what a node should be able to have open for ten thousand clients.
const fewFiles = 16_384

func fileFindings(limit uint64) []doctor.Finding {
	switch {
	case limit == 0:
		return []doctor.Finding{{Level: doctor.Unwise, What: "the limit could not be read", Do: "check that ulimit -Hn prints 1048576"}}
	case limit < fewFiles:
		return []doctor.Finding{{
			Level: doctor.Unwise, What: fmt.Sprintf("the limit is %d, enough for %d clients", limit, max(0, int64(limit)-socket.FileReserve)),
			Do: "raise the hard limit, for example with LimitNOFILE=1048576 in the systemd unit",
		}}
	}
	return []doctor.Finding{{What: fmt.Sprintf("the limit is %d", limit)}}
}

// backlogFindings reads Linux's limit, which Go's listeners use. Its default, 4096, suits most nodes.
func backlogFindings(file string) []doctor.Finding {
	text, _ := os.ReadFile(file) // other systems have none
	limit, err := strconv.Atoi(strings.TrimSpace(string(text)))
	f := doctor.Finding{What: fmt.Sprintf("net.core.somaxconn is %d", limit)}
	switch {
	case err != nil:
		return nil
	case limit < 4096:
		f.Level, f.Do = doctor.Unwise, "set it to 65535 and restart the node, or clients that reconnect together will be dropped"
	case limit < 65535:
		f.Do = "for more than 10,000 clients, set it to 65535"
	}
	return []doctor.Finding{f}
}

// dataFindings tries to write where the node would.
func dataFindings(dir string) []doctor.Finding {
	if _, err := os.Stat(dir); os.IsNotExist(err) {
		parent := filepath.Dir(filepath.Clean(dir))
		for _, err := os.Stat(parent); os.IsNotExist(err) && parent != filepath.Dir(parent); _, err = os.Stat(parent) {
			parent = filepath.Dir(parent) // a node makes all that is missing
		}
		if err := writable(parent); err != nil {
			return []doctor.Finding{{Level: doctor.Faulty, What: "it does not exist and cannot be created: " + err.Error(), Do: "create it, or choose another directory"}}
		}
		return []doctor.Finding{{What: "it will be created"}}
	}
	if err := writable(dir); err != nil {
		return []doctor.Finding{{Level: doctor.Faulty, What: err.Error(), Do: "make it writable by the user that runs the node, or choose another directory"}}
	}
	return []doctor.Finding{{What: "writable"}}
}

// databaseFindings looks at who can read a database, what lies beside it, and copies
// of it in the same folder. A node narrows its own files when it starts.
func databaseFindings(path string) []doctor.Finding {
	near, err := filepath.Glob(filepath.Join(filepath.Dir(path), "*.db*"))
	if err != nil { // the folder's name is a bad pattern
		near = []string{path}
	}
	var all []doctor.Finding
	for _, file := range near {
		info, err := os.Stat(file)
		if err == nil && info.Mode().IsRegular() && info.Mode()&0o077 != 0 {
			all = append(all, doctor.Finding{Level: doctor.Unwise, What: fmt.Sprintf("other local users can read %s, which contains positions", file), Do: "restrict it with chmod 600"})
		}
	}
	switch _, err := os.Stat(path); {
	case len(all) > 0:
		return all
	case os.IsNotExist(err):
		return []doctor.Finding{{What: path + " will be created"}}
	}
	return []doctor.Finding{{What: path}}
}

func writable(dir string) error {
	f, err := os.CreateTemp(dir, ".kith-doctor-*")
	if err != nil {
		return err
	}
	_ = f.Close()
	return os.Remove(f.Name())
}
