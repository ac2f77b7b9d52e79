// Package servers installs, starts and stops the real servers that tests, benchmarks and
// the local cluster need.
package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/port"
)

// Options configures a server. Servers ask for no password.
type Options struct {
	Host    string // IP address to listen on; "" = loopback
	Durable bool   // PostgreSQL flushes commits to disk
	Logical bool   // PostgreSQL can publish changes for logical replication
	// Connections is PostgreSQL's max_connections; 0 = 400.
	Connections int
	// Template is the data directory of a stopped PostgreSQL server. If it is set, Postgres
	// starts on a copy of it.
	Template string
}

func (o Options) host() string { return cmp.Or(o.Host, "127.0.0.1") }

func (o Options) address() (string, error) {
	spare, err := port.Spare()
	return net.JoinHostPort(o.host(), port.Of(spare)), err
}

// Redis starts a server without persistence in dir, which it creates, and returns its URL.
func Redis(ctx context.Context, dir string, o Options) (*Process, string, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, "", err
	}
	address, err := o.address()
	if err != nil {
		return nil, "", err
	}
	return serve(ctx, redisCommand(address, nil), dir, "redis://"+address+"/0", func() bool { return redisAnswers(address) })
}

// serve launches a server, and returns it with its URL once it answers.
func serve(ctx context.Context, cmd *exec.Cmd, dir, url string, answers func() bool) (*Process, string, error) {
	p, err := Launch(cmd, dir)
	if err != nil {
		return nil, "", err
	}
	return p, url, p.Ready(ctx, answers)
}

// redisCommand returns the command of a server that keeps its files in its working
// directory. args may begin with a configuration file.
func redisCommand(address string, args []string) *exec.Cmd {
	host, port, _ := net.SplitHostPort(address)
	listen := []string{"--bind", host, "--port", port, "--protected-mode", "no"}
	if len(args) == 0 || strings.HasPrefix(args[0], "--") {
		args = append([]string{"--save", ""}, args...)
	}
	return exec.Command(Find("redis-server"), slices.Concat(args, listen)...)
}

func redisAnswers(address string) bool {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return false
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Second))
	if _, err := conn.Write([]byte("PING\r\n")); err != nil {
		return false
	}
	answer := make([]byte, 7)
	n, _ := conn.Read(answer)
	return string(answer[:n]) == "+PONG\r\n"
}

// Postgres starts a server in dir, which it creates, and returns the URL of its database.
func Postgres(ctx context.Context, dir string, o Options) (*Process, string, error) {
	if o.Template != "" {
		return startPostgres(ctx, dir, o, "cp", "-a", o.Template)
	}
	return startPostgres(ctx, dir, o, "initdb", "-U", "kith", "-A", "trust", "-E", "UTF8", "--locale=C")
}

// startPostgres creates dir/data with cp or a tool of PostgreSQL, and starts a server on it.
func startPostgres(ctx context.Context, dir string, o Options, tool string, args ...string) (*Process, string, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, "", err
	}
	as, err := unprivileged(dir)
	if err != nil {
		return nil, "", err
	}
	postgres, err := filepath.EvalSymlinks(Find("postgres")) // its tools stand beside it
	if err != nil {
		return nil, "", err
	}
	bin, data := filepath.Dir(postgres), filepath.Join(dir, "data")
	create := exec.CommandContext(ctx, filepath.Join(bin, tool), append(args, "-D", data, "--no-sync")...)
	create.SysProcAttr, create.Dir = as, dir
	if tool == "cp" {
		create = exec.CommandContext(ctx, tool, append(args, data)...)
	}
	if text, err := create.CombinedOutput(); err != nil {
		return nil, "", fmt.Errorf("%s: %w\n%s", tool, err, text)
	}
	const access = "host all all samenet trust\nhost replication all samenet trust\n"
	if err := os.WriteFile(filepath.Join(data, "pg_hba.conf"), []byte(access), 0o600); err != nil {
		return nil, "", err
	}
	address, err := o.address()
	if err != nil {
		return nil, "", err
	}
	server := exec.Command(postgres, "-D", data, "-h", o.host(), "-p", port.Of(address),
		"-c", "unix_socket_directories=", "-c", "fsync="+strconv.FormatBool(o.Durable), "-c", "max_connections="+strconv.Itoa(cmp.Or(o.Connections, 400)),
		"-c", "dynamic_shared_memory_type=mmap") // a killed server leaves nothing in /dev/shm
	if o.Logical {
		server.Args = append(server.Args, "-c", "wal_level=logical")
	}
	server.SysProcAttr = as
	return serve(ctx, server, dir, "postgres://kith@"+address+"/postgres?sslmode=disable", func() bool {
		return exec.CommandContext(ctx, filepath.Join(bin, "pg_isready"), "-q", "-U", "kith", "-d", "postgres", "-h", o.host(), "-p", port.Of(address)).Run() == nil
	})
}

// unprivileged makes dir the home of an account that is not root, which
// PostgreSQL refuses to run as. nil = we are not root.
func unprivileged(dir string) (*syscall.SysProcAttr, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	account, err := user.Lookup("postgres")
	if err != nil {
		if account, err = user.Lookup("nobody"); err != nil {
			return nil, err
		}
	}
	uid, err1 := strconv.ParseUint(account.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(account.Gid, 10, 32)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	// The parent folder is ours alone: others may pass through it, and see nothing.
	if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o711), os.Chown(dir, int(uid), int(gid))); err != nil {
		return nil, err
	}
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}, nil
}
