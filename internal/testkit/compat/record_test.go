package compat

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

var release = flag.String("record", "", "the absolute path of a release's binary, which writes the formats that testdata lacks")

// record lets the release write the data of a format, and then answer questions on a restored copy.
func record(t *testing.T, format string) {
	s := newSite(t, format, strings.HasPrefix(format, "postgres"))
	keys := s.populate()
	s.save(filepath.Join("testdata", format))

	head, err := json.Marshal(recording{Now: time.Now().UnixMilli(), Browser: s.browser.Subscription})
	require.NoError(t, err)
	var lines [][]byte
	for _, c := range restore(t, format, s.browser.Subscription).interview(keys) {
		line, err := json.Marshal(c)
		require.NoError(t, err)
		lines = append(lines, line)
	}
	text := fmt.Appendf(head[:len(head)-1], ",\"calls\":[\n%s\n]}\n", bytes.Join(lines, []byte(",\n")))
	require.NoError(t, os.WriteFile(filepath.Join("testdata", format+".json"), text, 0o644))
}

func (s *site) release() servers.Kith {
	return servers.Kith{Binary: *release, Dir: filepath.Dir(s.file), Flags: []string{"--config", s.file}, Public: s.cfg.Node.Listen}
}

func (s *site) run(input string, args ...string) {
	cmd := s.release().Command(s.t.Context(), args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	require.NoError(s.t, err, "%s", out)
}

// serve starts a node of the release.
func (s *site) serve() (stop func()) {
	p, err := s.release().Serve(s.t.Context())
	require.NoError(s.t, err)
	s.t.Cleanup(p.Kill)
	return func() {
		p.Stop()
		require.Zero(s.t, p.Wait())
	}
}

// await repeats a call until the response has all the texts, and returns it.
func (s *site) await(c call, texts ...string) (body any) {
	require.EventuallyWithT(s.t, func(t *assert.CollectT) {
		body = s.do(t, c)
		response, err := json.Marshal(body)
		require.NoError(t, err)
		for _, text := range texts {
			require.Contains(t, string(response), text)
		}
	}, 20*time.Second, 250*time.Millisecond)
	return body
}

// awaitRow waits until the release has stored a row that no response shows. The argument is a table and a condition.
func (s *site) awaitRow(from string) {
	stored := func() bool { return len(s.db.rows(s.t, "SELECT 1 FROM "+from)) > 0 }
	require.Eventually(s.t, stored, time.Minute, 100*time.Millisecond, "no row in %s", from)
}

// save writes the database and the archive to the files of a format.
func (s *site) save(name string) {
	t := s.t
	var content []byte
	var err error
	if s.archive == nil {
		require.NoFileExists(t, s.db.address+"-wal")
		content, err = os.ReadFile(s.db.address)
		name += ".db.gz"
	} else {
		require.NoError(t, os.RemoveAll(name))
		for _, key := range s.archive.Keys() {
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(name, key)), 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(name, key), s.object(http.MethodGet, key, nil), 0o644))
		}
		schema := s.db.rows(t, "SELECT current_schema()")[0]
		content, err = exec.Command(servers.Find("pg_dump"), "--inserts", "--no-owner", "-n", schema, os.Getenv(servers.PostgresVariable)).Output()
		// Remove comments, settings, psql commands and the schema's name.
		content = regexp.MustCompile(`(?m)^((--|SET |    SET search_path |SELECT pg_catalog.set_config|CREATE SCHEMA|\\).*)?\n|`+schema+`\.`).ReplaceAll(content, nil)
		content = append([]byte("SET check_function_bodies = false;\n"), content...) // functions precede their tables
		name += ".sql.gz"
	}
	require.NoError(t, err)
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // the level is valid
	_, _ = w.Write(content)                                    // a buffer does not fail
	require.NoError(t, w.Close())
	require.NoError(t, os.WriteFile(name, packed.Bytes(), 0o644))
}

// omit deletes fields from a JSON value, at any depth.
func omit(value any, fields ...string) any {
	switch value := value.(type) {
	case map[string]any:
		for name, inner := range value {
			if omit(inner, fields...); slices.Contains(fields, name) {
				delete(value, name)
			}
		}
	case []any:
		for _, inner := range value {
			omit(inner, fields...)
		}
	}
	return value
}
