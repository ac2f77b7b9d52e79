package localcluster

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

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
	k, err := n.command()
	if err != nil {
		return err
	}
	p, err := k.Serve(ctx)
	if p != nil {
		n.Process = p
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	return nil
}

// command creates the node's directory, and returns how to run the node.
func (n *Node) command() (servers.Kith, error) {
	c := n.cluster
	dir := filepath.Join(c.Dir, n.Name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return servers.Kith{}, err
	}
	k := c.kith()
	k.Dir, k.Public, k.Namespace, k.Detached = dir, n.Public, n.Namespace, true
	k.Env = append(k.Env, "KITH_NODE_NAME="+n.Name, "KITH_NODE_ADMIN="+n.Admin, "KITH_NODE_PUBLIC_URL="+c.URL)
	if n.Namespace == "" {
		k.Env = append(k.Env, "KITH_NODE_LISTEN="+n.Public)
	} else {
		k.Env = append(k.Env, "KITH_NODE_ADMIN_HOSTS="+n.IP, "KITH_GATEWAY_TRUSTED_PROXIES="+c.opt.Servers.Host)
	}
	if n.gossip != "" && !c.opt.Single {
		k.Env = append(k.Env, "KITH_CLUSTER_GOSSIP="+n.gossip, "KITH_CLUSTER_LINK="+n.link)
	}
	return k, nil
}

func (n *Node) isReady(ctx context.Context) bool {
	return servers.Status(ctx, "http://"+n.Public+"/readyz") == http.StatusOK
}
