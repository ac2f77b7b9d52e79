package redisbridge

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/standin/network"
)

// target is what a URL says.
type target struct {
	master             string // of sentinels; "" = no sentinels
	addresses          []string
	username, password string
	sentinelUsername   string
	sentinelPassword   string
	db                 int
	tls                *tls.Config

	via network.Network // from the options, not from the URL; may be nil
}

// errURL says what a URL looks like. Nothing of what was given is repeated: it
// may hold a password.
var errURL = errors.New("a Redis URL is redis://[USER:PASSWORD@]HOST[:PORT][/DB], rediss:// for TLS, " +
	"redis[s]://[USER:PASSWORD@]SENTINEL:PORT[/DB]?master_name=MASTER[&addr=SENTINEL:PORT&username=…&password=…], " +
	"or sentinel://[USER:PASSWORD@]HOST[:PORT]/MASTER[/DB][?sentinel=HOST:PORT&sentinel_password=…]")

// parseURL reads a URL of Redis.
func parseURL(text string) (target, error) {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.Fragment != "" || u.Opaque != "" {
		return target{}, errURL
	}
	t := target{username: u.User.Username()}
	t.password, _ = u.User.Password()
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return target{}, errURL
	}
	if query.Has("master_name") {
		return parseFailoverURL(u, query)
	}
	path := strings.FieldsFunc(u.Path, func(r rune) bool { return r == '/' })
	port := "6379"
	switch u.Scheme {
	case "redis":
	case "rediss":
		t.tls = &tls.Config{ServerName: u.Hostname(), MinVersion: tls.VersionTLS12}
	case "sentinel":
		port = "26379"
		if len(path) == 0 {
			return target{}, fmt.Errorf("%w: the master name is missing", errURL)
		}
		t.master, path = path[0], path[1:]
	default:
		return target{}, fmt.Errorf("%w: unknown scheme", errURL)
	}
	if t.db, err = database(path); err != nil {
		return target{}, err
	}
	t.addresses = []string{withPort(u.Host, port)}
	return t, t.query(query, port)
}

// parseFailoverURL reads go-redis's URL for Sentinel. Its user is that of the sentinels, and
// the parameters username and password are those of the primary. Parameters for timeouts,
// retries and pools are refused, since liveness depends on them.
func parseFailoverURL(u *url.URL, query url.Values) (target, error) {
	for name := range query {
		if !slices.Contains([]string{"master_name", "addr", "username", "password"}, name) {
			return target{}, fmt.Errorf("%w: unknown parameter", errURL)
		}
	}
	u.Host = withPort(u.Host, "26379")
	o, err := redis.ParseFailoverURL(u.String())
	if err != nil || o.MasterName == "" || o.DB < 0 {
		return target{}, errURL
	}
	return target{
		master: o.MasterName, addresses: o.SentinelAddrs, db: o.DB, tls: o.TLSConfig,
		username: o.Username, password: o.Password, sentinelUsername: o.SentinelUsername, sentinelPassword: o.SentinelPassword,
	}, nil
}

func (t *target) query(query url.Values, port string) error {
	for name, values := range query {
		switch {
		case name == "sentinel" && t.master != "":
			for _, v := range values {
				t.addresses = append(t.addresses, withPort(v, port))
			}
		case name == "sentinel_password" && t.master != "":
			t.sentinelPassword = values[0]
		default:
			return fmt.Errorf("%w: unknown parameter", errURL)
		}
	}
	return nil
}

func database(path []string) (int, error) {
	if len(path) == 0 {
		return 0, nil
	}
	n, err := strconv.ParseUint(path[0], 10, 16)
	if err != nil || len(path) > 1 {
		return 0, fmt.Errorf("%w: the database is not a number", errURL)
	}
	return int(n), nil
}

func withPort(host, port string) string {
	if _, _, err := net.SplitHostPort(host); err == nil {
		return host
	}
	return net.JoinHostPort(strings.Trim(host, "[]"), port)
}
