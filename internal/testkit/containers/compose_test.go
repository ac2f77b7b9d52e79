//go:build containers

package containers

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// newProject prepares a copy of configs/compose as the manual does. compose is the command for one of its files.
func newProject(t *testing.T, file string) (s *shell, compose string) {
	s, compose = newShell(t), "docker compose -f "+file
	s.run(`mkdir -p configs/compose; cp "$TREE"/configs/compose/*.yaml configs/compose; cp "$TREE/configs/nginx.conf" configs`)
	s.run(blocks(t, "Compose", 1)[0] + "echo IMAGE=" + image + " >> .env; echo anna,ben > friends.csv")
	s.dir = filepath.Join(s.dir, "configs/compose")
	t.Cleanup(func() {
		if t.Failed() {
			logs, _ := s.try(compose + " logs --tail 40")
			t.Log(logs)
		}
		s.run(compose + " down --volumes --timeout 1")
	})
	return s, compose
}

// inspect returns a field of a service's container.
func (s *shell) inspect(compose, service, field string) string {
	s.t.Helper()
	return s.run("docker inspect -f '{{" + field + "}}' $(" + compose + " ps -q " + service + ")")
}

func TestCompose_SingleNode(t *testing.T) {
	s, compose := newProject(t, "single.yaml")
	manual := blocks(t, "A single node", 4)
	require.Contains(t, s.run(manual[0]), "1 new friendships")
	s.awaitReady()
	requireKept := s.sendFix(compose + " exec kith")
	require.Contains(t, s.run(manual[1]), "http://"+address+"/")

	s.run(compose + " down --volumes")
	require.Contains(t, s.run(manual[2]), "there was no database")
	requireKept()
	require.Contains(t, s.run(manual[2]), "the previous database is")
	requireKept()

	s.run(manual[3])
	require.Contains(t, s.inspect(compose, "kith", ".Config.Image"), nextImage)
	requireKept()

	// Piped input beyond 16 MiB needs a temporary file.
	s.run(compose + " stop")
	const track = `awk 'BEGIN { print "time,lat,lng,note"; for (i = 0; i < 20000; i++) printf "%d,47.1,9.5,x%01000d\n", 1700000000 + i, 0 }'`
	s.run(track + " | " + compose + " run --rm -T kith import history anna -")
}

func TestCompose_Cluster(t *testing.T) {
	s, compose := newProject(t, "cluster.yaml")
	manual := blocks(t, "A cluster", 3)
	awaitHealthy := func(node string) { s.await(compose+" exec "+node+" kith status --strict", "Healthy: 3 nodes") }
	s.run(manual[0])
	awaitHealthy("n1")
	s.awaitReady()
	out := s.run(manual[1])
	require.Contains(t, out, "1 new friendships")
	require.Contains(t, out, "http://"+address+"/")
	require.Contains(t, s.run(compose+" exec -T postgres pg_restore --data-only --table user --file - < kith.dump"), "anna")
	requireKept := s.sendFix(compose + " exec n1")

	// The simulator exits with 1 if a user sees something wrong, or a fix is not acknowledged.
	secrets := s.run(`. ./.env; echo "-e KITH_AUTH_HS256_SECRET=$TOKEN_SECRET -e KITH_AUTH_API_KEYS=$API_KEY"`)
	simulate := "docker run --rm --network host " + secrets + " " + image + " sim --url ws://" + address + "/v1/ws --users 100 --friends 10 --city Vaduz --interval 3s --dropouts 0"
	users := s.start(simulate, "100/100 online")
	s.run(manual[2])
	require.False(t, users.Exited(), "%s", users)
	users.Signal(os.Interrupt)
	require.Zero(t, users.ExitWithin(patience), "%s", users)
	t.Log(users)
	for node := range strings.FieldsSeq("n1 n2 n3") {
		require.Contains(t, s.inspect(compose, node, ".Config.Image"), nextImage)
	}

	// After docker kill, the restart policy would not apply.
	killed := s.inspect(compose, "n2", ".State.Pid")
	require.Regexp(t, `^[1-9]\d*$`, killed)
	s.run("kill -KILL " + killed)
	began := time.Now()
	awaitHealthy("n2")
	t.Logf("the cluster is healthy %v after the kill", time.Since(began).Round(time.Second))
	require.NotEqual(t, killed, s.inspect(compose, "n2", ".State.Pid"))
	requireKept()
	s.run(simulate + " --prefix later --for 15s")

	s.run(compose + " stop n3")
	s.run(compose + " restart nginx")
	s.awaitReady()
}
