package localcluster

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/configs"
	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// startBalancer runs nginx or HAProxy with its supplied file, in a directory of that program's name.
func (c *Cluster) startBalancer(ctx context.Context) (err error) {
	if c.opt.Listen == "" {
		if c.opt.Listen, err = port.Spare(); err != nil {
			return err
		}
	}
	c.URL = "http://" + c.opt.Listen
	name, configure := "nginx", c.writeNginxConfig
	args := []string{"-p", filepath.Join(c.Dir, name), "-c", "nginx.conf", "-g", "daemon off; pid nginx.pid; error_log stderr;"}
	if c.opt.HAProxy {
		name, configure, args = "haproxy", c.writeHAProxyConfig, []string{"-db", "-f", "haproxy.cfg"}
	}
	dir := filepath.Join(c.Dir, name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	if err := configure(); err != nil {
		return err
	}
	if c.balancer, err = servers.Launch(exec.Command(servers.Find(name), args...), dir); err != nil {
		return err
	}
	return c.balancer.Ready(ctx, func() bool { return servers.Status(ctx, c.URL+"/healthz") != 0 })
}

// writeHAProxyConfig adapts the example configuration to the addresses of the first three nodes.
func (c *Cluster) writeHAProxyConfig() error {
	changes := []string{"bind :80", "bind " + c.opt.Listen}
	for i := range 3 {
		changes = append(changes, "n"+strconv.Itoa(i+1)+".example.com:8080", c.Nodes[i%len(c.Nodes)].Public)
	}
	text := strings.NewReplacer(changes...).Replace(configs.HAProxy)
	return os.WriteFile(filepath.Join(c.Dir, "haproxy", "haproxy.cfg"), []byte(text), 0o600)
}
