package servers

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/port"
)

const pgbouncerConfig = `[databases]
* = host=%s port=%s
[pgbouncer]
listen_addr = %s
listen_port = %s
unix_socket_dir =
auth_type = trust
auth_file = users
pool_mode = transaction
`

// PgBouncer starts a pooler in transaction mode in dir, which it creates. It returns the
// URL that reaches the database of server through the pooler.
func PgBouncer(ctx context.Context, dir, server string, o Options) (*Process, string, error) {
	u, err := url.Parse(server)
	if err != nil {
		return nil, "", err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, "", err
	}
	as, err := unprivileged(dir)
	if err != nil {
		return nil, "", err
	}
	address, err := o.address()
	if err != nil {
		return nil, "", err
	}
	password, _ := u.User.Password()
	for name, text := range map[string]string{
		"pgbouncer.ini": fmt.Sprintf(pgbouncerConfig, u.Hostname(), cmp.Or(u.Port(), "5432"), o.host(), port.Of(address)),
		"users":         fmt.Sprintf("%q %q\n", u.User.Username(), password),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil { // it may run as another user
			return nil, "", err
		}
	}
	cmd := exec.Command(Find("pgbouncer"), "pgbouncer.ini")
	cmd.SysProcAttr = as
	u.Host = address
	return serve(ctx, cmd, dir, u.String(), func() bool {
		conn, err := net.DialTimeout("tcp", address, time.Second)
		return err == nil && conn.Close() == nil
	})
}
