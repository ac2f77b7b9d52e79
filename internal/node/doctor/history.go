package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/archive"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/node/config"
)

// historyFindings checks the history server and the archive, where they are configured.
func historyFindings(ctx context.Context, cfg *config.History, storeURL string) (all []Finding) {
	if cfg.URL != "" {
		if all = historyServerFindings(ctx, storeURL, cfg.URL); slices.ContainsFunc(all, func(f Finding) bool { return f.Level == Fatal }) {
			return all // a store that is refused must not read the archive either
		}
	}
	database := cmp.Or(cfg.URL, storeURL)
	if cfg.ArchiveURL != "" {
		return append(all, archiveFindings(ctx, database, cfg.ArchiveURL)...)
	}
	if r, _ := postgres.InspectArchive(ctx, database, "", 0); r.Objects > 0 { // other findings report a database that fails
		all = append(all, Finding{Faulty, "archive: part of history is archived, but history.archive_url is not set", "set it, or queries of those days fail and erasures miss them"})
	}
	return all
}

func historyServerFindings(ctx context.Context, storeURL, address string) []Finding {
	refusal := postgres.InspectHistory(ctx, storeURL, address) // first, or it could take the next connection for a node's
	f, err := postgres.Inspect(ctx, address)
	if err != nil {
		return []Finding{fatal(fmt.Errorf("history.url: %w", err))}
	}
	all := []Finding{{What: fmt.Sprintf("history: PostgreSQL %d at %s", f.Version, f.Name)}}
	check := checker(&all, "history: ")
	check(f.ReadOnly, Faulty, "the server is read-only", "connect to the primary")
	check(!f.MayCreate, Fatal, "this role may not create tables", "make it the owner of the database or schema")
	check(!f.Durable, Unwise, "fsync is off: a crash can lose acknowledged fixes", "turn on fsync")
	check(f.LogsParameters, Unwise, parametersLogged, hideParameters)
	check(f.StandbyMissing, Faulty, standbyMissing, startStandby)
	check(f.Standbys > 0 && !f.Synchronous, Unwise, "replication is asynchronous: a failover can lose fixes and archive objects", awaitStandby)
	if refusal != nil && !f.ReadOnly {
		finding := fatal(fmt.Errorf("history.url: %w", refusal))
		if errors.Is(refusal, store.ErrUnavailable) { // a node would wait
			finding.Level = Faulty
		}
		all = append(all, finding)
	}
	if refusal == nil {
		returned, _ := postgres.ReturnedUsers(ctx, storeURL, address) // other findings report a database that fails
		check(len(returned) > 0, Faulty, fmt.Sprint("erased users that a restore has brought back: ", len(returned)), "run kith history adopt to erase them again")
	}
	all = append(all, defectFindings("history: ", f.Defects)...)
	return append(all, schemaFindings(f.History)...)
}

// archiveSample is the number of objects that are read.
const archiveSample = 16

func archiveFindings(ctx context.Context, database, address string) (all []Finding) {
	s, err := archive.Open(address, os.Getenv, 5*time.Second)
	if err != nil {
		return []Finding{fatal(err)}
	}
	defer s.Close()
	check := checker(&all, "archive: ")
	const checkAccess = "check that the bucket exists, its permissions, and the AWS_ variables for the endpoint and the credentials"
	within, cancel := context.WithTimeout(ctx, 6*time.Second) // large objects must leave time for the other checks
	defer cancel()
	r, err := postgres.InspectArchive(within, database, address, archiveSample)
	if err == nil && r.NotOwner == nil { // a copy writes nothing, not even a probe
		err = s.Probe(ctx)
	}
	if err != nil {
		return []Finding{{Faulty, "archive: " + err.Error(), checkAccess}}
	}
	check(r.NotOwner == nil, Fine, address+" can be written, read and deleted", "")
	check(r.NotOwner != nil, Faulty, fmt.Sprint(r.NotOwner), "")
	check(r.Public, Faulty, "its objects can be read without credentials, so no further fixes are archived", "make the bucket private")
	if len(r.Problems) > 0 {
		p := r.Problems[0]
		check(true, Faulty, fmt.Sprintf("objects that differ from the catalog: at least %d; %s is %s", len(r.Problems), p.Key, p.Kind), "check history.archive_url, and run kith history verify")
	}
	check(r.Objects > 0 && r.Checked == 0 && within.Err() != nil, Unwise, "there was no time to compare the bucket with the catalog", "run kith history verify")
	check(r.Failing > 0, Faulty, fmt.Sprint("objects that cannot be written or deleted: ", r.Failing), "run kith history compact to see why")
	check(r.Unlisted != nil, Unwise, fmt.Sprint("the prefix cannot be listed: ", r.Unlisted), "allow s3:ListBucket")

	const expire = "expire noncurrent versions with a lifecycle rule"
	versioning, err := s.Versioning(ctx)
	check(versioning == "Enabled", Unwise, "the bucket keeps old versions, in which erased positions remain", expire)
	check(versioning == "Suspended", Unwise, "versioning is suspended, but erased positions remain in the versions from before", expire)
	check(err != nil, Unwise, fmt.Sprint("versioning cannot be read, so erased positions may remain in old versions: ", err), "allow s3:GetBucketVersioning, or check it yourself")
	check(s.MaySoftDelete(), Unwise, "Google Cloud Storage keeps erased positions, by default for 7 days, unless soft delete is off, which Kith cannot see",
		"turn it off with gcloud storage buckets update gs://BUCKET --clear-soft-delete")
	return all
}
