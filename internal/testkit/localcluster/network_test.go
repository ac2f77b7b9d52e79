//go:build faults

package localcluster

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// isolated is set in the environment of the test process that has its own network.
const isolated = "KITH_TEST_ISOLATED"

// TestMain runs the tests in new network and mount namespaces, so that their bridges and
// packet filters never touch the machine's network and vanish with the process.
func TestMain(m *testing.M) {
	if os.Getenv(isolated) != "" {
		os.Exit(m.Run())
	}
	if err := isolate(); err != nil {
		fmt.Fprintln(os.Stderr, "faults:", err)
		os.Exit(1)
	}
}

func isolate() error {
	if os.Geteuid() != 0 {
		return fmt.Errorf("network namespaces need root on Linux; run: sudo make faults")
	}
	programs := map[string]string{"ip": "iproute2", "nft": "nftables", "unshare": "util-linux", "redis-cli": "redis-tools", "chromium": "chromium"}
	maps.Copy(programs, Programs)
	if err := servers.Require(context.Background(), os.Stdout, programs); err != nil {
		return err
	}
	for _, commit := range []string{lastRelease, unsupportedRelease} { // modules cannot be downloaded in the namespace
		if _, err := releaseBinary(context.Background(), commit); err != nil {
			fmt.Fprintln(os.Stderr, "faults:", err) // only the upgrade fails for it
		}
	}
	if err := servers.RequireCached(context.Background(), os.Stdout, "weed"); err != nil {
		fmt.Fprintln(os.Stderr, "faults:", err) // only the upgrade fails for it
	}
	if err := downloadDispatch(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "faults:", err) // only Dispatch fails for it
	}
	const setup = `ip link set lo up && mkdir -p /run/netns && mount -t tmpfs netns /run/netns && exec "$0" "$@"`
	cmd := exec.Command("unshare", append([]string{"--net", "--mount", "sh", "-c", setup}, os.Args...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), isolated+"=1"), os.Stdout, os.Stderr
	return cmd.Run()
}

func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.Command(servers.Find(program), args...).CombinedOutput()
	require.NoError(t, err, "%s %v: %s", program, args, out)
	return strings.TrimSpace(string(out))
}

func redis(t *testing.T, c *Cluster, args ...string) string {
	t.Helper()
	return run(t, "redis-cli", append([]string{"-e", "-u", c.RedisURL}, args...)...)
}

var networks atomic.Int32

// namespaces creates hosts on a bridge. The databases listen on the bridge's address.
func namespaces(t *testing.T, hosts int) Options {
	ip := func(format string, args ...any) { run(t, "ip", strings.Fields(fmt.Sprintf(format, args...))...) }
	n := networks.Add(1)
	opt := Options{Servers: servers.Options{Host: fmt.Sprintf("10.77.%d.1", n)}}
	ip("link add bridge%d up type bridge", n)
	ip("address add %s/24 dev bridge%d", opt.Servers.Host, n)
	for i := range hosts {
		h := Host{Namespace: fmt.Sprintf("kith%d-%d", n, i+1), IP: fmt.Sprintf("10.77.%d.%d", n, 11+i)}
		ip("netns add %s", h.Namespace)
		ip("link add %s type veth peer name eth0 netns %[1]s", h.Namespace)
		ip("link set %s master bridge%d up", h.Namespace, n)
		ip("-n %s address add %s/24 dev eth0", h.Namespace, h.IP)
		ip("-n %s link set eth0 up", h.Namespace)
		ip("-n %s link set lo up", h.Namespace)
		// Nodes must need no ports of each other but gossip and link.
		nft(t, h, fmt.Sprintf("table ip ports { chain input { type filter hook input priority 0; iif eth0 ip saddr != %s tcp flags == syn tcp dport != { 7946, 7947 } drop; }; }", opt.Servers.Host))
		opt.Hosts = append(opt.Hosts, h)
	}
	return opt
}

func nft(t *testing.T, h Host, script string) {
	run(t, "ip", "netns", "exec", h.Namespace, servers.Find("nft"), script)
}

// direction is an nftables hook and the prefix of the fields that name the other end.
type direction struct{ hook, peer string }

var inbound, outbound = direction{"input", "s"}, direction{"output", "d"}

func addressesOf(a, b *Node) string { return "ip %saddr { " + a.IP + ", " + b.IP + " }" }

// drop silently discards a node's packets that match; %s in match stands for direction.peer.
func drop(t *testing.T, n *Node, match string, directions ...direction) (heal func()) {
	for _, d := range directions {
		nft(t, n.Host, fmt.Sprintf("table ip fault { chain %s { type filter hook %[1]s priority 0; %s drop; }; }", d.hook, fmt.Sprintf(match, d.peer)))
	}
	return func() { nft(t, n.Host, "delete table ip fault") }
}

// cutLinks applies an nftables verdict to the link traffic that reaches a node. Gossip
// continues. Resets pass, so that both ends of a rejected connection learn of it.
func cutLinks(t *testing.T, n *Node, verdict string) (heal func()) {
	nft(t, n.Host, fmt.Sprintf("table ip fault { chain input { type filter hook input priority 0; tcp flags & rst == rst accept; tcp sport 7947 %s; tcp dport 7947 %[1]s; }; }", verdict))
	return func() { nft(t, n.Host, "delete table ip fault") }
}
