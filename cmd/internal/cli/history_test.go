package cli

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/node/nodetest"
)

// archiveShell returns a function that runs a script for a store and its archive, and checks its exit code and output.
func archiveShell(t *testing.T, address string, bucket *s3test.Prefix, variables ...string) func(code int, script string, want ...string) {
	dir := t.TempDir()
	env := slices.Concat(bucket.Variables, variables, []string{
		"PATH=" + pgtest.Tools(t) + ":" + os.Getenv("PATH"), "KITH_STORE_URL=" + address, "KITH_HISTORY_ARCHIVE_URL=" + bucket.URL,
		"KITH_AUTH_HS256_SECRET=" + nodetest.Secret, noAdmin,
	})
	return func(code int, script string, want ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
		cmd.Dir, cmd.Env = dir, env
		out, _ := cmd.CombinedOutput()
		require.Equal(t, code, cmd.ProcessState.ExitCode(), "%s\n%s", script, out)
		for _, pattern := range want {
			require.Regexp(t, pattern, string(out))
		}
	}
}

func TestRestoreDrill(t *testing.T) {
	t.Parallel()
	address, restored, bucket := pgtest.Database(t, "template0"), pgtest.Database(t, "template0"), s3test.New(t)
	sh := archiveShell(t, address, bucket, "STORE_URL="+address, "RESTORED_URL="+restored)
	manual, err := os.ReadFile("../../../docs/backup.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(manual), "### Restore drill")
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1)
	require.Len(t, blocks, 2)

	track := "ts,lat,lng\n"
	for _, days := range []int{-12, -11, -10, 0} {
		track += fmt.Sprintf("%s,47.1,9.5\n", time.Now().UTC().AddDate(0, 0, days).Format(time.RFC3339))
	}
	sh(0, "echo ann,bob | kith import friends -; printf '"+track+"' > track.csv; kith import history ann track.csv; kith history compact", "archived 3")
	keys := bucket.Keys()
	sh(0, blocks[0][1], `users\s+-+\s+2\n`, `unarchived_fixes\s+-+\s+1\n`, "does not own", "checked 3 objects; problems: 0")
	// The command adopt would wait until the last renewal is 2 minutes old.
	bucket.Put("_owner", regexp.MustCompile(`"renewed":\d+`).ReplaceAll(bucket.Get("_owner"), []byte(`"renewed":1`)))
	sh(0, blocks[1][1], "this database owns s3://", "the previous owner was at", "problems: 0", "follow links: 0")
	require.Equal(t, keys, bucket.Keys())

	bucket.Delete(keys[0])
	bucket.Put(keys[1], []byte("PAR1"))
	bucket.Put("day=2020-01-01/bucket=0/A.parquet", bucket.Get(keys[2]))
	sh(1, "kith doctor", "FAULT.*does not own.*kith history adopt", "FAULT.*at least 3.*kith history verify")
	sh(1, "kith history verify --forget --yes", "does not own")
	const verify = `kith history verify --set store.url="$RESTORED_URL"`
	sh(1, verify, "verifying: 0 of 3 objects", `2020-01-01 +unknown .*\n.* missing +`+keys[0]+`\n.* damaged +`+keys[1])
	sh(1, "echo n | "+verify+" --forget", "nothing was changed")
	require.Len(t, bucket.Keys(), 3)
	sh(1, "echo y | "+verify+" --forget", "gave up 2 objects, and deleted 1 unknown object", "kept "+keys[1], "only copy")
	require.Equal(t, keys[1:], bucket.Keys())
	bucket.Delete(keys[1])
	sh(0, verify, "checked 1 object; problems: 0")
}

func TestDoctorWarnsOfOldVersions(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	sh := archiveShell(t, pgtest.URL(t), bucket)
	for status, warning := range map[string]string{"Enabled": "keeps old versions", "Suspended": "is suspended", "": "cannot be read"} {
		bucket.Inject(func(w http.ResponseWriter, r *http.Request, store http.Handler) {
			switch {
			case !r.URL.Query().Has("versioning"):
				store.ServeHTTP(w, r)
			case status == "":
				s3test.Refuse(w, http.StatusForbidden, "AccessDenied")
			default:
				fmt.Fprintf(w, "<VersioningConfiguration><Status>%s</Status></VersioningConfiguration>", status)
			}
		})
		sh(0, "kith doctor", "warn.*archive: .*"+warning)
	}
}

const archiveOneDay = "echo ann,bob | kith import friends -; printf 'ts,lat,lng\\n2025-01-01T12:00:00Z,47.1,9.5\\n' > track.csv;" +
	"kith import history ann track.csv; kith history compact"

func TestO12_DoctorFindsAWrongArchiveURL(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	sh := archiveShell(t, pgtest.URL(t), bucket, "KITH_STORE_RETENTION=0")
	sh(0, archiveOneDay, "archived 1")
	sh(1, "kith doctor --set history.archive_url="+bucket.URL+"-typo", "FAULT.*has none of the .*correct history.archive_url")
	sh(1, "kith doctor --set history.archive_url=", "FAULT.*history.archive_url is not set")
}

func TestPublicBucketIsReported(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	sh := archiveShell(t, pgtest.URL(t), bucket, "KITH_STORE_RETENTION=0")
	bucket.Inject(func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Header.Get("Authorization") == "" {
			_, _ = w.Write(bucket.Get("_owner"))
			return
		}
		store.ServeHTTP(w, r)
	})
	sh(1, archiveOneDay, "make the bucket private")
	sh(1, "kith doctor", "FAULT.*without credentials")
	require.Empty(t, bucket.Keys())
}

func TestO16_DoctorWarnsOfSoftDelete(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	sh := archiveShell(t, pgtest.URL(t), bucket)
	sh(0, "kith doctor > out; ! grep 'soft delete' out")
	bucket.Inject(func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		w.Header().Set("X-GUploader-UploadID", "1")
		store.ServeHTTP(w, r)
	})
	sh(0, "kith doctor", "warn.*archive: .*soft delete.*--clear-soft-delete")
}

func TestO10_StoreIsMovedWithoutItsHistory(t *testing.T) {
	t.Parallel()
	address, moved, history := pgtest.Database(t, "template0"), pgtest.Database(t, "template0"), pgtest.Empty(t)
	sh := archiveShell(t, address, s3test.New(t), "KITH_STORE_RETENTION=0", "KITH_HISTORY_URL="+history, "MOVED="+moved)
	const onCopy = `export KITH_STORE_URL="$MOVED"; `
	sh(0, archiveOneDay+`; kith doctor; pg_dump "$KITH_STORE_URL" | psql -q "$MOVED"`, "archived 1")
	sh(1, onCopy+"kith doctor", "history.url: this history belongs to another store.*kith history adopt")
	sh(1, onCopy+"kith history compact", "belongs to another store")
	// The command would wait until the last renewal is 30 s old.
	pgtest.Exec(t, history, `UPDATE history_displaced SET device = jsonb_set(device::jsonb, '{renewed}', '1')::text WHERE "user" = 0`)
	sh(0, onCopy+"kith history adopt --set history.archive_url=; kith doctor; kith history verify", "the previous store was at", "checked 1 object; problems: 0")
	sh(1, "kith doctor", "belongs to another store")
}
