package scenarios

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/standin/network"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// operated is a cluster in virtual time, as its operator sees it.
type operated struct {
	*nodetest.Cluster[*node.Node]
	t       *testing.T
	network *nodetest.Network
	// adjust may change the node that starts next; nil = none.
	adjust        func(*config.Config, *nodetest.Machine)
	dials, writes atomic.Int64 // on connections to link ports
}

// operate runs a test on a cluster whose first nodes have met.
func operate(t *testing.T, nodes int, test func(*testing.T, *operated)) {
	synctest.Test(t, func(t *testing.T) {
		c := &operated{t: t, network: new(nodetest.Network)}
		c.Cluster = nodetest.NewCluster(t, c.network, nodetest.Config(t), c.open)
		c.Start(firstNodes(nodes)...)
		c.Await()
		test(t, c)
	})
}

func firstNodes(count int) (nodes []int) {
	for i := range count {
		nodes = append(nodes, i)
	}
	return nodes
}

func (c *operated) open(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
	m.Network = meteredNetwork{m.Network, c}
	if c.adjust != nil {
		c.adjust(&cfg, m)
	}
	return node.Open(ctx, cfg, node.Options{Log: slog.New(slog.DiscardHandler), Machine: m})
}

type meteredNetwork struct {
	network.Network
	meter *operated
}

func (n meteredNetwork) Dial(ctx context.Context, protocol, address string) (net.Conn, error) {
	conn, err := n.Network.Dial(ctx, protocol, address)
	if err != nil || !strings.HasSuffix(address, ":7947") {
		return conn, err
	}
	n.meter.dials.Add(1)
	return meteredConn{conn, n.meter}, nil
}

type meteredConn struct {
	net.Conn
	meter *operated
}

func (c meteredConn) Write(b []byte) (int, error) {
	c.meter.writes.Add(1)
	return c.Conn.Write(b)
}

func (c *operated) call(method string, i, port int, path, token, body string) (status int, answer string) {
	c.t.Helper()
	req, err := http.NewRequestWithContext(c.t.Context(), method, fmt.Sprintf("http://127.1.0.%d:%d%s", i, port, path), strings.NewReader(body))
	require.NoError(c.t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")
	resp, err := c.Client().Do(req)
	require.NoError(c.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(c.t, err)
	return resp.StatusCode, string(text)
}

func (c *operated) ready(i int) bool {
	c.t.Helper()
	status, answer := c.call(http.MethodGet, i, 8080, "/readyz", "", "")
	if status != http.StatusOK {
		require.Contains(c.t, answer, "starting")
	}
	return status == http.StatusOK
}

func (c *operated) health(i int) (h ports.Health) {
	c.t.Helper()
	_, answer := c.call(http.MethodGet, i, 9090, "/v1/health", nodetest.Key, "")
	require.NoError(c.t, json.Unmarshal([]byte(answer), &h))
	return h
}

// warnings returns the texts of a node's warnings about links.
func (c *operated) warnings(i int) (texts []string) {
	c.t.Helper()
	for _, w := range c.health(i).Warnings {
		if w.Code == "link" {
			texts = append(texts, w.Text)
		}
	}
	return texts
}

// problems returns the texts of a node's health, without those about the test's machine.
func (c *operated) problems(i int) (texts []string) {
	c.t.Helper()
	for _, p := range c.health(i).Problems {
		if !slices.Contains([]string{"cpu", "memory", "disk"}, p.Code) {
			texts = append(texts, p.Text)
		}
	}
	return texts
}

// sees reports whether a node has so many members, itself included.
func (c *operated) sees(i, members int) bool {
	c.t.Helper()
	_, metrics := c.call(http.MethodGet, i, 9090, "/metrics", nodetest.Key, "")
	return strings.Contains(metrics, fmt.Sprintf("\nkith_members %d\n", members))
}
