package localcluster

import (
	"context"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// startPostgres starts the primary, and the standby if there is one. It returns store.url.
func (c *Cluster) startPostgres(ctx context.Context) (storeURL string, err error) {
	c.Postgres, storeURL, err = servers.Postgres(ctx, filepath.Join(c.Dir, "postgres"), c.opt.Servers)
	if c.primaryURL = storeURL; err != nil || !c.opt.Standby {
		return storeURL, err
	}
	c.Standby, c.standbyURL, err = servers.Standby(ctx, filepath.Join(c.Dir, "standby"), storeURL, c.opt.Servers)
	if err != nil {
		return "", err
	}
	standby, err := url.Parse(c.standbyURL)
	if err != nil {
		return "", err
	}
	return strings.Replace(storeURL, "/postgres?", ","+standby.Host+"/postgres?", 1), nil
}

// Failover kills the primary and promotes the standby, which it restarts if necessary.
// Afterwards the cluster has no standby.
func (c *Cluster) Failover(ctx context.Context) error {
	c.Postgres.KillAll()
	if c.Standby.Exited() {
		restarted, err := c.Standby.Restart(ctx)
		if err != nil {
			return err
		}
		c.Standby = restarted
	}
	c.Postgres, c.Standby = c.Standby, nil
	return servers.Promote(ctx, c.standbyURL)
}
