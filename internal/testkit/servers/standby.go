package servers

import (
	"context"
	"crypto/rand"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// Standby starts a synchronous standby in dir, which it creates, and returns its URL.
// primary is a URL that Postgres or Standby returned. From then on, commits on the
// primary wait while the standby is stopped. Use Stop and Restart for an outage.
func Standby(ctx context.Context, dir, primary string, o Options) (*Process, string, error) {
	slot := "standby_" + strings.ToLower(rand.Text()) // retains WAL during an outage
	p, url, err := startPostgres(ctx, dir, o, "pg_basebackup",
		"-d", primary, "--checkpoint=fast", "--write-recovery-conf", "--create-slot", "--slot", slot)
	if err != nil {
		return nil, "", err
	}
	_, err = psql(ctx, url, "ALTER SYSTEM SET wal_retrieve_retry_interval = '200ms'", "SELECT pg_reload_conf()")
	if err == nil {
		_, err = psql(ctx, primary, "ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()")
	}
	if err == nil {
		err = awaitRow(ctx, primary, "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync' AND state = 'streaming'")
	}
	if err != nil {
		p.Stop()
		return nil, "", err
	}
	return p, url, nil
}

// Promote turns a running standby into a primary that has no standby, and waits until it accepts writes.
func Promote(ctx context.Context, standby string) error {
	_, err := psql(ctx, standby, "ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()", "SELECT pg_promote(false)")
	if err != nil {
		return err
	}
	return awaitRow(ctx, standby, "SELECT 1 WHERE NOT pg_is_in_recovery()")
}

func awaitRow(ctx context.Context, url, query string) error {
	ctx, cancel := context.WithTimeout(ctx, startWithin)
	defer cancel()
	for {
		if rows, err := psql(ctx, url, query); err != nil || rows != "" {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// psql runs each statement in its own transaction and returns the rows.
func psql(ctx context.Context, url string, statements ...string) (string, error) {
	args := []string{"-XAtq", "-v", "ON_ERROR_STOP=1", "-d", url}
	for _, s := range statements {
		args = append(args, "-c", s)
	}
	text, err := exec.CommandContext(ctx, Find("psql"), args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("psql %q: %w\n%s", statements, err, text)
	}
	return string(text), nil
}
