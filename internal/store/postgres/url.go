package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/sys/rawio"
	"github.com/kith-nearby/kith/internal/sys/resolve"
)

func parseURL(address string) (config *pgx.ConnConfig, connections int, err error) {
	scheme, rest, _ := strings.Cut(address, "://")
	credentials := rest[:max(strings.LastIndexByte(rest, '@'), 0)]
	// An unescaped delimiter would turn part of the password into a host or database name, which errors show.
	if scheme != "postgres" && scheme != "postgresql" || strings.ContainsAny(credentials, "/?#@") {
		return nil, 0, ErrURL
	}
	if config, err = pgx.ParseConfig(address); err != nil {
		if file, ok := errors.AsType[*fs.PathError](err); ok {
			return nil, 0, fmt.Errorf("the PostgreSQL URL names a file that cannot be read: %w", file)
		}
		return nil, 0, ErrURL // pgx quotes the URL
	}

	// pgx sends each parameter that it does not know to the server, which rejects libpq's.
	params := config.RuntimeParams
	integer := func(name string, absent, least int) int {
		text, ok := params[name]
		if !ok {
			return absent
		}
		delete(params, name)
		n, invalid := strconv.ParseInt(text, 10, 32)
		if invalid != nil || int(n) < least {
			err = errors.Join(err, fmt.Errorf("%s in the PostgreSQL URL must be an integer of at least %d", name, least))
		}
		return int(n)
	}
	connections = integer("pool_max_conns", defaultConnections, 1)
	dialer := &net.Dialer{KeepAlive: -1, KeepAliveConfig: net.KeepAliveConfig{
		Enable:   integer("keepalives", 1, 0) != 0,
		Idle:     time.Duration(integer("keepalives_idle", 0, 0)) * time.Second,
		Interval: time.Duration(integer("keepalives_interval", 0, 0)) * time.Second,
		Count:    integer("keepalives_count", 0, 0),
	}}
	config.LookupFunc = resolve.Host
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dialer.DialContext(ctx, network, address)
		return rawio.Wrap(conn), err
	}
	delete(params, "fallback_application_name") // Kith sets application_name
	if mode := params["gssencmode"]; mode == "disable" || mode == "prefer" {
		delete(params, "gssencmode")
	}
	params["client_encoding"] = "UTF8"
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, 5*time.Second)
	return config, connections, err
}

// awaitAddresses lets the first lookup of the hosts take longer than a connection may.
func (db *DB) awaitAddresses(ctx context.Context) {
	addresses := make([]string, len(db.hosts))
	for i, h := range db.hosts {
		addresses[i] = h.address
	}
	resolve.Await(ctx, addresses...)
}

// withFreshCredentials returns the host's configuration with the password file and the certificates
// as they are now, so that they can be rotated without a restart. If they cannot be read, those from startup apply.
func (h *host) withFreshCredentials() pgx.ConnConfig {
	config := *h.config
	fresh, err := pgx.ParseConfig(config.ConnString())
	if err != nil {
		return config
	}
	for _, f := range splitHosts(fresh) {
		if f.address == h.address {
			config.Password, config.TLSConfig, config.Fallbacks = cmp.Or(fresh.Password, config.Password), f.config.TLSConfig, f.config.Fallbacks
		}
	}
	return config
}
