package postgres

import (
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"
)

// The history server has a handle of the same kind.
func TestO8_EachConnectionReadsThePasswordFile(t *testing.T) {
	t.Setenv("PGPASSWORD", "")
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	var serving sync.WaitGroup
	defer serving.Wait()
	defer listener.Close()
	passwords := make(chan string, 16)
	serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			passwords <- askPassword(conn)
			_ = conn.Close()
		}
	})

	file := filepath.Join(t.TempDir(), "pgpass")
	write := func(password string) { require.NoError(t, os.WriteFile(file, []byte("*:*:*:kith:"+password), 0o600)) }
	write("first")
	db := must(newDB("postgres://kith@"+listener.Addr().String()+"/kith?sslmode=disable&connect_timeout=60&passfile="+file, Options{}))
	defer db.Close()
	for _, password := range []string{"first", "second"} {
		write(password)
		_, err := db.connect(t.Context(), db.hosts[0])
		require.Error(t, err)
		require.Equal(t, password, <-passwords)
	}
}

func askPassword(conn net.Conn) string {
	server := pgproto3.NewBackend(conn, conn)
	_, _ = server.ReceiveStartupMessage()
	server.Send(&pgproto3.AuthenticationCleartextPassword{})
	_ = server.Flush()
	answer, _ := server.Receive()
	if p, ok := answer.(*pgproto3.PasswordMessage); ok {
		return p.Password
	}
	return ""
}
