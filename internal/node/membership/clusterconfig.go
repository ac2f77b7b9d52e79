package membership

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/redisbridge"
)

// ClusterConfig returns the settings of gossip and links: those of explicit if it is not
// nil, else those of the cluster.* keys.
func ClusterConfig(ctx context.Context, cfg *config.Config, explicit *Override) (c cluster.Config, err error) {
	c = cluster.Default()
	c.Stage, c.Node = cfg.Redis.Stage, cfg.Node.Name
	if cfg.Strangers.Wide() {
		c.CellM = cfg.Strangers.CellM
	}
	c.Forget = max(c.Forget, 2*cfg.Presence.StaleAfter)
	for _, old := range cfg.Cluster.OldSecrets {
		c.OldSecrets = append(c.OldSecrets, []byte(old.Reveal()))
	}
	c.Secret, c.Gossip, c.Link, c.Seeds = []byte(cfg.Cluster.Secret.Reveal()), cfg.Cluster.Gossip, cfg.Cluster.Link, cfg.Cluster.Join
	if explicit != nil {
		c.Secret, c.Gossip, c.Link = explicit.Secret, loopback(explicit.Gossip), loopback(explicit.Link)
		if explicit.Probe != 0 {
			c.Probe = explicit.Probe
		}
	}
	if cfg.Cluster.Advertise != "" || boundHost(c.Gossip) == "" || boundHost(c.Link) == "" {
		c.Advertise, err = Advertised(ctx, cfg, c.Link, c.Gossip)
	}
	return c, err
}

func loopback(address string) string {
	if address == "" {
		return "127.0.0.1:0"
	}
	return address
}

// boundHost is the host of a listen address, or "" if it stands for all interfaces.
func boundHost(address string) string {
	host, _, _ := net.SplitHostPort(address)
	if net.ParseIP(host).IsUnspecified() {
		return ""
	}
	return host
}

// Advertised is the IP address at which other nodes reach this one: cluster.advertise,
// else the address that a listener is bound to, else the one from which it reaches Redis.
func Advertised(ctx context.Context, cfg *config.Config, link, gossip string) (netip.Addr, error) {
	for _, host := range []string{cfg.Cluster.Advertise, boundHost(link), boundHost(gossip)} {
		if host == "" {
			continue
		}
		ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		if err != nil {
			return netip.Addr{}, fmt.Errorf("%w; set cluster.advertise to the address at which other nodes reach this one", err)
		}
		// Prefer IPv4, as a listener on that name does.
		return ips[max(0, slices.IndexFunc(ips, func(ip netip.Addr) bool { return ip.Unmap().Is4() }))].Unmap(), nil
	}
	ctx, cancel := context.WithTimeout(ctx, resolveWithin)
	defer cancel()
	return ownAddress(outward(ctx, redisbridge.Hosts(cfg.Redis.URL)))
}

// NameFromAddress returns a name for a cluster node whose node.name is not set, such as
// n-10-0-0-5. Unlike a host name, the link address is unique in every working cluster.
func NameFromAddress(ctx context.Context, cfg *config.Config) (string, error) {
	ip, err := Advertised(ctx, cfg, cfg.Cluster.Link, cfg.Cluster.Gossip)
	if err != nil {
		return "", err
	}
	name := "n-" + strings.NewReplacer(".", "-", ":", "-").Replace(ip.WithZone("").String())
	switch _, port, _ := net.SplitHostPort(cfg.Cluster.Link); ":" + port {
	case config.Default().Cluster.Link:
		return name, nil
	case ":0":
		return name + "-p" + strconv.Itoa(os.Getpid()), nil
	default:
		return name + "-" + port, nil
	}
}
