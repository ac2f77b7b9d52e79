//go:build linux

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/internal/work/task"
)

// server is a PostgreSQL of this process. It does not flush to disk; the standby's delay stands for that too.
type server struct {
	url              string
	admin            *pgx.Conn
	network, standby proxy

	dir     string
	process *servers.Process
}

func startServer(ctx context.Context, connections int) (s *server, err error) {
	s = &server{}
	if s.dir, err = os.MkdirTemp("", "kith-locks-"); err != nil {
		return nil, err
	}
	if s.process, s.url, err = servers.Postgres(ctx, filepath.Join(s.dir, "postgres"), servers.Options{Connections: connections}); err == nil {
		s.admin, err = pgx.Connect(ctx, s.url)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *server) close() {
	if s.process != nil {
		s.process.Stop()
	}
	s.network.close()
	s.standby.close()
	_ = os.RemoveAll(s.dir)
}

// addDelays gives the server a synchronous standby, and returns its URL across the network.
// Neither delays anything before setDelays.
func (s *server) addDelays(ctx context.Context) (string, error) {
	u, err := url.Parse(s.url)
	if err != nil {
		return "", err
	}
	if err := errors.Join(s.network.listen(u.Host), s.standby.listen(u.Host)); err != nil {
		return "", err
	}
	u.Host = s.standby.listener.Addr().String()
	if err := acknowledgeWAL(ctx, u.String()); err != nil {
		return "", err
	}
	for _, statement := range []string{"ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()"} {
		if _, err := s.admin.Exec(ctx, statement); err != nil {
			return "", err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for ready := false; !ready; task.Pause(ctx, 20*time.Millisecond) {
		if err := s.admin.QueryRow(ctx, "SELECT count(*) > 0 FROM pg_stat_replication WHERE sync_state = 'sync'").Scan(&ready); err != nil {
			return "", err
		}
	}
	u.Host = s.network.listener.Addr().String()
	return u.String(), nil
}

func (s *server) setDelays(slow float64) {
	s.network.delay.Store(int64(slow * float64(roundTrip)))
	s.standby.delay.Store(int64(slow * float64(commit)))
}

// acknowledgeWAL plays a standby that confirms and discards all WAL, until the server stops.
// commit_delay would be simpler, but it lets a commit join another's wait and finish early.
func acknowledgeWAL(ctx context.Context, address string) error {
	conn, err := pgconn.Connect(ctx, address+"&replication=true")
	if err != nil {
		return err
	}
	system, err := conn.Exec(ctx, "IDENTIFY_SYSTEM").ReadAll()
	if err != nil {
		return err
	}
	stream := conn.Frontend()
	stream.Send(&pgproto3.Query{String: "START_REPLICATION PHYSICAL " + string(system[0].Rows[0][2])})
	go func() {
		defer conn.Conn().Close()
		for stream.Flush() == nil {
			message, err := stream.Receive()
			if err != nil {
				return
			}
			data, ok := message.(*pgproto3.CopyData)
			if !ok {
				continue
			}
			received := binary.BigEndian.Uint64(data.Data[1:]) // the start of WAL data, or in a keepalive its end
			if data.Data[0] == 'w' {
				received += uint64(len(data.Data[25:]))
			}
			status := []byte{'r'}
			for _, field := range [...]uint64{received, received, received, 0} { // written, flushed, applied, time
				status = binary.BigEndian.AppendUint64(status, field)
			}
			stream.Send(&pgproto3.CopyData{Data: append(status, 0)})
		}
	}()
	return nil
}
