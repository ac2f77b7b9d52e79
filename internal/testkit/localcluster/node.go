package localcluster

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// Node is one `kith serve` process.
type Node struct {
	*servers.Process
	Host
	Name          string
	Public, Admin string // HOST:PORT

	gossip, link string // "" = the default
	cluster      *Cluster
}

// newNode appends a node to Nodes. It is not started, and nginx does not know it yet.
func (c *Cluster) newNode() (*Node, error) {
	n := &Node{Name: fmt.Sprint("n", len(c.Nodes)+1), cluster: c}
	if c.opt.Hosts != nil {
		n.Host = c.opt.Hosts[len(c.Nodes)]
	}
	c.Nodes = append(c.Nodes, n)
	return n, n.choosePorts()
}

func (n *Node) choosePorts() (err error) {
	if n.Namespace != "" {
		n.Public, n.Admin = n.IP+":8080", n.IP+":9090"
		return nil
	}
	for _, address := range []*string{&n.Public, &n.Admin, &n.gossip, &n.link} {
		if *address, err = port.Spare(); err != nil {
			return err
		}
	}
	return nil
}

// Start starts the node, or restarts it after it has exited, and waits until it is ready.
func (n *Node) Start(ctx context.Context) error {
	c := n.cluster
	dir := filepath.Join(c.Dir, n.Name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	cmd := c.Command("serve")
	cmd.Env = append(cmd.Env, "KITH_NODE_NAME="+n.Name, "KITH_NODE_ADMIN="+n.Admin, "KITH_NODE_PUBLIC_URL="+c.URL)
	if n.Namespace == "" {
		cmd.Env = append(cmd.Env, "KITH_NODE_LISTEN="+n.Public)
	} else {
		cmd.Env = append(cmd.Env, "KITH_NODE_ADMIN_HOSTS="+n.IP, "KITH_GATEWAY_TRUSTED_PROXIES="+c.opt.Servers.Host)
		cmd.Path, cmd.Args = servers.Find("ip"), append([]string{"ip", "netns", "exec", n.Namespace}, cmd.Args...)
	}
	if n.gossip != "" && !c.opt.Single {
		cmd.Env = append(cmd.Env, "KITH_CLUSTER_GOSSIP="+n.gossip, "KITH_CLUSTER_LINK="+n.link)
	}
	p, err := servers.Launch(cmd, dir)
	if err == nil {
		n.Process = p
		err = p.Ready(ctx, func() bool { return n.isReady(ctx) })
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	return nil
}

func (n *Node) isReady(ctx context.Context) bool {
	return status(ctx, "http://"+n.Public+"/readyz") == http.StatusOK
}

// status returns the status code of a GET, 0 if there is no response.
func status(ctx context.Context, url string) int {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0
	}
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	return resp.StatusCode
}
