package kith_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// TestMain ends the node that examples have used, and looks for goroutines that
// a client has left behind.
func TestMain(m *testing.M) {
	os.Exit(leak.Check(func() int {
		code := m.Run()
		if server.node != nil {
			if err := server.stop(); err != nil {
				fmt.Fprintln(os.Stderr, err)
				code = 1
			}
		}
		return code
	}, nil))
}

const apiKey = "an operator of the examples"

// exampleNode is a node in this process. An Example cannot skip itself, so it must need only Go.
type exampleNode struct {
	url  string // of the WebSocket
	cfg  config.Config
	node *node.Node
	once sync.Once
	err  error
}

var server exampleNode

// realNode starts the node, unless it runs, and makes users who are friends.
func realNode(users ...string) *exampleNode {
	server.once.Do(func() { server.err = server.start() })
	if server.err != nil {
		panic(server.err) // an Example has no other way to fail
	}
	for i, user := range users {
		server.user(user)
		for _, other := range users[:i] {
			server.put("/v1/users/" + user + "/friends/" + other)
		}
	}
	return &server
}

func (p *exampleNode) start() (err error) {
	p.cfg = config.Default()
	p.cfg.Node.Listen, p.cfg.Node.Admin, p.cfg.Node.MaxPause = "127.0.0.1:0", "127.0.0.1:0", time.Minute
	p.cfg.Auth.HS256Secret, p.cfg.Auth.APIKeys = "a secret of the examples of the client", []config.Secret{apiKey}
	if p.cfg.Node.Data, err = os.MkdirTemp("", "kith-sdk-"); err != nil {
		return err
	}
	if p.node, err = node.Open(context.Background(), p.cfg, node.Options{Log: slog.New(slog.DiscardHandler)}); err != nil {
		return err
	}
	p.url = "ws" + strings.TrimPrefix(p.node.PublicURL(), "http") + "/v1/ws"
	return nil
}

func (p *exampleNode) stop() error {
	http.DefaultClient.CloseIdleConnections()
	return errors.Join(p.node.Close(context.Background()), os.RemoveAll(p.cfg.Node.Data))
}

func (p *exampleNode) user(user string) { p.put("/v1/users/" + user) }

func (p *exampleNode) put(path string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, p.node.PublicURL()+path, nil)
	if err != nil {
		panic(err)
	}
	req.Header.Set("Authorization", "Bearer "+apiKey)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		panic(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode >= 300 {
		panic(resp.Status)
	}
}

// token is a function for Options.Token, as an own server would answer it.
func (p *exampleNode) token(user string) func(context.Context) (string, error) {
	return func(context.Context) (string, error) {
		auth, err := node.NewAuth(&p.cfg)
		if err != nil {
			return "", err
		}
		return auth.Issue(presence.PublicID(user), time.Hour, time.Now())
	}
}
