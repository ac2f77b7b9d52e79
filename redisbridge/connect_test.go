package redisbridge

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// slotOwner returns the slot of a key, and the index of its primary in a cluster of launchCluster.
func slotOwner(t *testing.T, nodes []*process, key string) (slot, index int) {
	slot = int(nodes[0].raw(t).ClusterKeySlot(t.Context(), key).Val())
	for slot >= (index+1)*slots/len(nodes) {
		index++
	}
	return slot, index
}

func TestConnect_RedisCluster(t *testing.T) {
	t.Parallel()
	nodes := launchCluster(t)
	t.Run("DetectedWithoutINFO", func(t *testing.T) { detectedWithoutInfo(t, nodes) })
	t.Run("SlotMigration", func(t *testing.T) { slotMigration(t, nodes) })
	t.Run("Failover", func(t *testing.T) { cacheFailover(t, nodes) })
}

func detectedWithoutInfo(t *testing.T, nodes []*process) {
	stage := newStage()
	for _, n := range nodes {
		require.NoError(t, n.raw(t).Do(t.Context(), "acl", "setuser", "kith", "on", ">pw", "~kith:"+stage+":*", "+@all", "-@dangerous", "-cluster|info").Err())
	}
	_, at := slotOwner(t, nodes, newKeys(stage).cacheShard()) // so that no MOVED reveals the cluster
	url := "redis://kith:pw@" + nodes[at].address()
	c := openCache(t, url, func(o *CacheOptions) { o.Stage = stage })
	require.True(t, c.shards[0].server().client.Load().cluster)
	require.NoError(t, ExerciseCache(t.Context(), url, stage))
	b := open(t, url, func(o *Options) { o.Stage = stage }, unhurried)
	require.Equal(t, "cluster", b.client.mode())
}

func slotMigration(t *testing.T, nodes []*process) {
	ctx := t.Context()
	b := open(t, nodes[0].url(), unhurried)
	a := born(t, b, "a")
	slot, at := slotOwner(t, nodes, b.keys.instances())
	target := nodes[(at+1)%3]
	from, to := nodes[at].raw(t), target.raw(t)
	id := to.ClusterMyID(ctx).Val()
	require.NoError(t, to.Do(ctx, "cluster", "setslot", slot, "importing", from.ClusterMyID(ctx).Val()).Err())
	require.NoError(t, from.Do(ctx, "cluster", "setslot", slot, "migrating", id).Err())
	for _, key := range from.ClusterGetKeysInSlot(ctx, slot, 100).Val() {
		require.NoError(t, from.Migrate(ctx, "127.0.0.1", strconv.Itoa(target.port), key, 0, 10*time.Second).Err())
	}
	require.Len(t, must[registry.Listing](t, b, registry.List{}).Rows, 1, "reads follow ASK")

	beat := make(chan error, 1)
	go func() {
		_, err := b.Do(ctx, registry.Beat{Life: a})
		beat <- err
	}()
	poll(t, time.Minute, "the script waits", func() bool { return strings.Contains(to.Info(ctx, "errorstats").Val(), "TRYAGAIN") })
	require.NoError(t, to.Do(ctx, "cluster", "setslot", slot, "node", id).Err())
	require.NoError(t, from.Do(ctx, "cluster", "setslot", slot, "node", id).Err())
	require.NoError(t, <-beat)
	require.EqualValues(t, 1, must[registry.Listing](t, b, registry.List{}).Rows[0].Seq, "the heartbeat ran once")
}

func cacheFailover(t *testing.T, nodes []*process) {
	ctx := t.Context()
	replica := launch(t, "--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf").raw(t)
	for _, n := range nodes {
		require.NoError(t, replica.ClusterMeet(ctx, "127.0.0.1", strconv.Itoa(n.port)).Err())
	}
	id := nodes[0].raw(t).ClusterMyID(ctx).Val()
	poll(t, time.Minute, "it replicates", func() bool { return replica.ClusterReplicate(ctx, id).Err() == nil })
	for _, n := range nodes {
		raw := n.raw(t)
		poll(t, time.Minute, "all know the replica", func() bool { return strings.Contains(raw.ClusterNodes(ctx).Val(), "slave") })
	}
	poll(t, time.Minute, "the replica knows all slots", func() bool { return infoField(replica.ClusterInfo(ctx).Val(), "cluster_state") == "ok" })
	c := openCache(t, nodes[0].url())
	var names []presence.PublicID
	for i := range 50 {
		names = append(names, presence.PublicID(strconv.Itoa(i)))
	}
	require.NoError(t, c.writeAndRead(ctx, names, c.Put, len(names)))
	nodes[0].Kill()
	require.NoError(t, replica.Do(ctx, "cluster", "failover", "takeover").Err())
	poll(t, 45*time.Second, "the cache works before go-redis's default reload", func() bool {
		return c.writeAndRead(ctx, names, c.Put, len(names)) == nil
	})
}

func TestExercise_FindsMissingPermissions(t *testing.T) {
	p := launch(t)
	raw, url := p.raw(t), "redis://kith:pw@"+p.address()
	exercise := func(rule string) (registryErr, cacheErr error) {
		require.NoError(t, raw.Do(t.Context(), "acl", "setuser", "kith", "reset", "on", ">pw", "~kith:s:*", "+@all", rule).Err())
		o := Options{URL: url, Stage: "s", Liveness: registry.Default()}
		unhurried(&o)
		b, err := Open(t.Context(), o)
		require.NoError(t, err)
		defer b.Close()
		return b.Exercise(t.Context()), ExerciseCache(t.Context(), url, "s")
	}
	registryErr, cacheErr := exercise("-info")
	require.NoError(t, registryErr)
	require.NoError(t, cacheErr)
	require.Empty(t, raw.Keys(t.Context(), "*").Val())
	registryErr, cacheErr = exercise("-@scripting")
	require.ErrorContains(t, registryErr, "Register: NOPERM")
	require.ErrorContains(t, cacheErr, "NOPERM")
	_, cacheErr = exercise("-mget")
	require.ErrorContains(t, cacheErr, "NOPERM")
}

// tlsFlags makes a server listen for TLS with a new certificate for host, which roots then trusts.
func tlsFlags(t *testing.T, roots *x509.CertPool, host string) (port string, flags []string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: rand.Text()}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), DNSNames: []string{host}}
	if ip := net.ParseIP(host); ip != nil {
		template.DNSNames, template.IPAddresses = nil, []net.IP{ip}
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	roots.AppendCertsFromPEM(text)
	file := filepath.Join(t.TempDir(), "server.pem")
	require.NoError(t, os.WriteFile(file, append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), 0o600))
	port = sparePort(t)
	return port, []string{"--tls-port", port, "--tls-cert-file", file, "--tls-key-file", file, "--tls-ca-cert-file", file, "--tls-auth-clients", "no"}
}

// The URL names localhost, and the sentinel announces the primary as 127.0.0.1, as a
// cluster announces its nodes.
func TestConnect_SentinelWithTLSAndUser(t *testing.T) {
	t.Parallel()
	for host, want := range map[string]string{"127.0.0.1": "", "localhost": "", "other.invalid": "its certificate is for another name"} {
		roots := x509.NewCertPool()
		port, flags := tlsFlags(t, roots, host)
		primary := launch(t, flags...)
		require.NoError(t, primary.raw(t).Do(t.Context(), "acl", "setuser", "kith", "on", ">pw", "+@all").Err())
		config := filepath.Join(t.TempDir(), "sentinel.conf")
		require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, "sentinel monitor main 127.0.0.1 %s 2\nuser watcher on >other &* +@all\n", port), 0o600))
		port, flags = tlsFlags(t, roots, "localhost")
		sentinel := launch(t, append([]string{config, "--sentinel"}, flags...)...)
		require.NoError(t, sentinel.raw(t).Do(t.Context(), "acl", "setuser", "default", "off").Err())

		target, err := parseURL("rediss://watcher:other@localhost:" + port + "?master_name=main&username=kith&password=pw")
		require.NoError(t, err)
		target.tls.RootCAs = roots
		c := newClient(target, "", time.Minute, nil)
		user, err := c.single.ACLWhoAmI(t.Context()).Result()
		c.close()
		require.Equal(t, want, cause(err), host)
		require.Equal(t, want == "", user == "kith")
	}
}

// Such a cluster announces both ports of each server, and the scheme of the URL must choose.
func TestConnect_RedisClusterWithTLSAndAPlainPort(t *testing.T) {
	t.Parallel()
	roots := x509.NewCertPool()
	_, secure := tlsFlags(t, roots, "127.0.0.1") // one certificate, so that the servers trust each other
	nodes := launchCluster(t, func() []string {
		return append(slices.Clone(secure), "--tls-port", sparePort(t), "--cluster-port", sparePort(t), "--tls-cluster", "yes")
	})
	tlsPort := nodes[0].raw(t).ConfigGet(t.Context(), "tls-port").Val()["tls-port"]
	for scheme, url := range map[string]string{"rediss": "rediss://127.0.0.1:" + tlsPort, "redis": nodes[0].url()} {
		t.Run(scheme, func(t *testing.T) {
			target, err := parseURL(url)
			require.NoError(t, err)
			if target.tls != nil {
				target.tls.RootCAs = roots
			}
			registryClient := newClient(target, "{live}", 10*time.Second, nil)
			defer registryClient.close()
			server, err := registryClient.server(t.Context())
			require.NoError(t, err)
			require.NoError(t, server.Set(t.Context(), "{live}", "", 0).Err())

			options := DefaultCacheOptions()
			options.Deadline = 10 * time.Second
			cacheServer := newCacheServer(&options, target)
			defer cacheServer.close()
			require.NoError(t, cacheServer.detect(t.Context()))
			for key := range 20 { // on all servers
				require.NoError(t, cacheServer.client.Load().redis.Set(t.Context(), strconv.Itoa(key), "", 0).Err())
			}
		})
	}
}
