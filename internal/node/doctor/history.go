package doctor

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/kith-nearby/kith/internal/archive"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/store/postgres"
)

// historyFindings checks the history server and the archive, where they are configured.
func historyFindings(ctx context.Context, cfg *config.History) (all []Finding) {
	if cfg.URL != "" {
		all = historyServerFindings(ctx, cfg.URL)
	}
	if cfg.ArchiveURL != "" {
		all = append(all, archiveFinding(ctx, cfg.ArchiveURL))
	}
	return all
}

func historyServerFindings(ctx context.Context, address string) []Finding {
	f, err := postgres.Inspect(ctx, address)
	if err != nil {
		return []Finding{fatal(fmt.Errorf("history.url: %w", err))}
	}
	all := []Finding{{What: fmt.Sprintf("history: PostgreSQL %d at %s", f.Version, f.Name)}}
	check := func(found bool, level Grade, what, do string) {
		if found {
			all = append(all, Finding{level, "history: " + what, do})
		}
	}
	check(f.ReadOnly, Faulty, "the server is read-only", "connect to the primary")
	check(!f.MayCreate, Fatal, "this role may not create tables", "make it the owner of the database or schema")
	check(!f.Durable, Unwise, "a crash can lose acknowledged fixes", "turn on fsync and synchronous_commit")
	check(f.Standbys > 0 && !f.Synchronous, Unwise, "replication is asynchronous: a failover can lose fixes and archive objects", "set synchronous_standby_names")
	return all
}

func archiveFinding(ctx context.Context, address string) Finding {
	s, err := archive.Open(address, os.Getenv, 5*time.Second)
	if err != nil {
		return fatal(err)
	}
	defer s.Close()
	switch versioned, err := s.Probe(ctx); {
	case err != nil:
		return Finding{Faulty, "archive: " + err.Error(), "check that the bucket exists, and the AWS_ variables for the endpoint and the credentials"}
	case versioned:
		return Finding{Unwise, "archive: the bucket keeps old versions, in which erased positions remain", "expire noncurrent versions with a lifecycle rule"}
	}
	return Finding{What: "archive: " + address + " can be written, read and deleted"}
}
