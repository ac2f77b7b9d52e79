package localcluster

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// checklist follows docs/production.md on one machine. Only hosts, ports, paths and accounts differ
// from the page, and the nodes run without systemd.
type checklist struct {
	*Cluster
	t       *testing.T
	page    string
	changes []string // pairs of the page's text and its replacement
	env     []string
}

func TestProductionChecklist(t *testing.T) {
	t.Parallel()
	servers.Need(t, "postgres", "redis-server", "nginx", "prometheus", "curl", "openssl")
	page, err := os.ReadFile("../../../docs/production.md")
	require.NoError(t, err)
	c := &checklist{t: t, page: string(page), Cluster: &Cluster{Dir: servers.Dir(t), opt: Options{Binary: currentBinary(t)}}}
	t.Cleanup(c.Close)
	c.machines()
	c.postgres()
	c.redis()
	c.nodes()
	c.proxy()
	c.monitoring()
	c.backups()
}

// blocks returns the n code blocks of a step.
func (c *checklist) blocks(step, n int) (blocks []string) {
	_, section, _ := strings.Cut(c.page, fmt.Sprintf("\n## %d. ", step))
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range regexp.MustCompile("(?s)```[a-z]+\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, strings.NewReplacer(c.changes...).Replace(m[1]))
	}
	require.Len(c.t, blocks, n)
	return blocks
}

func (c *checklist) try(script string, env ...string) (string, error) {
	cmd := exec.CommandContext(c.t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env = c.Dir, slices.Concat(servers.Environ(), c.opt.Env, c.env, env)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s\n%w: %s", script, err, out)
	}
	return string(out), err
}

func (c *checklist) run(script string, env ...string) string {
	c.t.Helper()
	out, err := c.try(script, env...)
	require.NoError(c.t, err)
	return out
}

func (c *checklist) write(name, text string) {
	require.NoError(c.t, os.WriteFile(filepath.Join(c.Dir, name), []byte(text), 0o600))
}

func (c *checklist) spare() string {
	address, err := port.Spare()
	require.NoError(c.t, err)
	return address
}

// machines creates one self-signed certificate for all servers, and the passwords.
func (c *checklist) machines() {
	c.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=127.0.0.1 " +
		"-addext subjectAltName=IP:127.0.0.1 -out server.pem -keyout server.key")
	certificate := filepath.Join(c.Dir, "server.pem")
	postgres, err := filepath.EvalSymlinks(servers.Find("postgres"))
	require.NoError(c.t, err)
	c.opt.Env = []string{"SSL_CERT_FILE=" + certificate, "KITH_NODE_MAX_PAUSE=1m"}
	c.env = []string{"CURL_CA_BUNDLE=" + certificate, "PATH=" + filepath.Dir(c.opt.Binary) + ":" + filepath.Dir(postgres) + ":" + os.Getenv("PATH")}
	c.changes = []string{
		"/etc/ssl/certs/ca-certificates.crt", certificate, "/etc/ssl/", c.Dir + "/", "/etc/kith/", c.Dir + "/", "/var/", c.Dir + "/var/",
		"10.0.0.0/24", "127.0.0.1/32", "10.0.0.2", "127.0.0.1", "0.0.0.0", "127.0.0.1", "runuser -u postgres -- ", "",
	}
	c.env = append(c.env, strings.Fields(c.run(c.blocks(1, 1)[0]+"echo DB_PASSWORD=$DB_PASSWORD REDIS_PASSWORD=$REDIS_PASSWORD"))...)
}

func (c *checklist) postgres() {
	var address string
	var err error
	c.Postgres, address, err = servers.Postgres(c.t.Context(), filepath.Join(c.Dir, "postgres"), servers.Options{})
	require.NoError(c.t, err)
	server, err := url.Parse(address)
	require.NoError(c.t, err)
	c.changes = append(c.changes, "db.example.com:5432", server.Host)
	superuser := []string{"PGHOST=127.0.0.1", "PGPORT=" + server.Port(), "PGUSER=postgres", "PGDATABASE=postgres"}
	// The server's first superuser has the name that the page gives to the nodes' role.
	c.run("psql -U kith -c 'CREATE ROLE postgres LOGIN SUPERUSER'; psql -c 'ALTER ROLE kith RENAME TO bootstrap'", superuser...)

	blocks := c.blocks(2, 3)
	c.Postgres.Stop()
	c.write("settings", strings.ReplaceAll(blocks[0], c.Dir+"/", "")) // relative to the data directory
	c.write("access", "host all postgres samenet trust\n"+blocks[1])
	c.run("cp server.pem server.key postgres/data; cd postgres/data; chown $(ls -nd . | awk '{print $3}') server.*\n" +
		"cat ../../settings >> postgresql.conf; cat ../../access > pg_hba.conf")
	c.Postgres, err = c.Postgres.Restart(c.t.Context())
	require.NoError(c.t, err)
	c.run(blocks[2], superuser...)
}

func (c *checklist) redis() {
	address := c.spare()
	password := strings.TrimSpace(c.run("echo $REDIS_PASSWORD"))
	c.changes = append(c.changes, "redis.example.com:6379", address, "tls-port 6379", "tls-port "+port.Of(address), ">REDIS_PASSWORD", ">"+password)
	c.run("mkdir redis")
	c.write("redis/redis.conf", c.blocks(3, 1)[0])
	var err error
	c.Redis, err = servers.Launch(exec.Command(servers.Find("redis-server"), "redis.conf"), filepath.Join(c.Dir, "redis"))
	require.NoError(c.t, err)
	require.NoError(c.t, c.Redis.Ready(c.t.Context(), func() bool { return strings.Contains(c.Redis.String(), "Ready to accept") }))
}

func (c *checklist) nodes() {
	for range 3 {
		_, err := c.newNode()
		require.NoError(c.t, err)
	}
	first := c.Nodes[0]
	c.env = append(c.env, "KITH_NODE_LISTEN="+first.Public, "KITH_NODE_ADMIN="+first.Admin, "KITH_CLUSTER_GOSSIP="+first.gossip, "KITH_CLUSTER_LINK="+first.link)
	blocks := c.blocks(4, 3)
	c.run("umask 077\n" + blocks[0])
	doctor, ok := strings.CutSuffix(blocks[1], "systemctl enable --now kith\n")
	require.True(c.t, ok)
	c.eventually(doctor, `(?s)ok +store.url +PostgreSQL.*ok +redis.url +writes`)
	for _, n := range c.Nodes {
		require.NoError(c.t, n.Start(c.t.Context()))
	}
	c.eventually(blocks[2], `(?m)(^n\d\S* +live .*\n){3}`)
}

// eventually repeats a script until it succeeds with the expected output. A busy machine can make any call time out.
func (c *checklist) eventually(script, pattern string) {
	c.t.Helper()
	eventually(c.t, patience, func() error {
		out, err := c.try(script)
		if err == nil && !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("%s\nprinted %s", script, out)
		}
		return err
	})
}

func (c *checklist) proxy() {
	require.NoError(c.t, c.startBalancer(c.t.Context()))
	address := c.spare()
	c.changes = append(c.changes, "listen 443", "listen "+address, "kith.example.com", address)
	blocks := c.blocks(5, 2)
	plain := c.run("cat nginx/nginx.conf")
	c.write("nginx/nginx.conf", strings.Replace(plain, "listen "+c.opt.Listen+";", blocks[0], 1))
	c.balancer.Signal(syscall.SIGHUP)
	c.eventually(blocks[1], `"accepted":1`)
}

func (c *checklist) monitoring() {
	for i, n := range c.Nodes {
		c.changes = append(c.changes, fmt.Sprintf("n%d.example.com:9090", i+1), n.Admin)
	}
	c.changes = append(c.changes, "15s", "2s")
	c.run("mkdir prometheus")
	c.write("prometheus/prometheus.yml", c.blocks(6, 1)[0])
	c.write("prometheus/alerts.yaml", readConfig(c.t, "alerts.yaml"))
	address := c.spare()
	prometheus, err := servers.Launch(exec.Command("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+address),
		filepath.Join(c.Dir, "prometheus"))
	require.NoError(c.t, err)
	defer prometheus.Stop()
	eventually(c.t, patience, func() error {
		var response struct{ Data struct{ Result []any } }
		err := call(c.t.Context(), http.MethodGet, "http://"+address+"/api/v1/query?query="+url.QueryEscape(`up{job="kith"} == 1`), "", nil, &response)
		if n := len(response.Data.Result); err == nil && n != 3 {
			return fmt.Errorf("%d nodes are up", n)
		}
		return err
	})
	c.eventually("curl -fsS http://"+address+"/api/v1/rules", "KithDown")
}

func (c *checklist) backups() {
	c.eventually("kith invite anna", "https://")
	c.run("mkdir -p var/backups/kith; touch -t 202001010000 var/backups/kith/old.dump")
	c.run(c.blocks(7, 1)[0])
	require.NoFileExists(c.t, filepath.Join(c.Dir, "var/backups/kith/old.dump"))
	users := c.run("pg_restore --data-only --table user --file - var/backups/kith/*.dump")
	require.Contains(c.t, users, "anna")
	require.NotContains(c.t, users, "smoke-test")
}
