package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/presence"
)

// operatorTimeout exceeds the node's own limit on a call, so that its error arrives.
const operatorTimeout = 25 * time.Second

const operatorHelp = `The node must be running. The command calls it with the first key of auth.api_keys.`

// userTarget is the arguments of commands that call a running node about one user.
type userTarget struct {
	User string `arg:"" help:"The user's id."`
	nodeTarget
}

// nodeTarget is the flags of commands that call a running node with an API key.
type nodeTarget struct {
	URL string `placeholder:"URL" help:"URL of the node; by default node.listen."`
	source
}

// endpoint returns the node's address and an API key.
func (t *nodeTarget) endpoint(c *console) (base *url.URL, key string, err error) {
	t.orService = true
	cfg, _, err := t.read(c, nil)
	if err != nil {
		return nil, "", err
	}
	if file, _ := packagedPaths(); len(cfg.Auth.APIKeys) == 0 && t.Config == "" && file != "" {
		return nil, "", usageError{fmt.Errorf("auth.api_keys is empty; run the command as root to use %s, or pass another configuration with --config", file)}
	}
	if len(cfg.Auth.APIKeys) == 0 {
		return nil, "", usageError{errors.New("auth.api_keys is empty; pass the node's configuration with --config, or set KITH_AUTH_API_KEYS to one of its keys")}
	}
	base, err = url.Parse(portAt(t.URL, cfg.Node.Listen).base)
	if err != nil || base.Host == "" {
		return nil, "", usageError{errors.New("the node's address is invalid; use --url http://HOST:PORT")}
	}
	if t.packaged && t.URL == "" {
		awaitService(base.Host)
	}
	return base, cfg.Auth.APIKeys[0].Reveal(), nil
}

// call sends in to a path below /v1/users/USER, and decodes the response into out. Both may be nil.
func (t *userTarget) call(c *console, method, path string, in, out any) error {
	if _, err := presence.ParseExistingID(t.User); err != nil {
		return usageError{err}
	}
	err := t.request(c, method, "/v1/users/"+url.PathEscape(t.User)+path, in, out)
	if p, ok := errors.AsType[*edge.Problem](err); ok && p.Status == http.StatusNotFound {
		if others, exists := t.namesakes(c, t.User, ""); !exists && len(others) > 0 {
			return fmt.Errorf("no user has the id %q; did you mean %s?", t.User, strings.Join(others, " or "))
		}
	}
	return err
}

// request sends in to a path of the node, and decodes the response into out. Both may be nil.
func (t *nodeTarget) request(c *console, method, path string, in, out any) error {
	base, key, err := t.endpoint(c)
	if err != nil {
		return err
	}
	return t.send(base, key, method, path, in, out)
}

// send is request for a caller that has the endpoint already.
func (t *nodeTarget) send(base *url.URL, key, method, path string, in, out any) error {
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), operatorTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, base.String()+path, &body)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+key)
	req.Header.Set("Content-Type", "application/json")
	// No redirects: they turn DELETE into GET, and a revocation would only seem to succeed.
	resp, err := transportFor(t.URL == "").RoundTrip(req)
	if err != nil && t.packaged {
		return fmt.Errorf("%w at %s; check the service with: systemctl status kith (%w)", errNoAnswer, base.Redacted(), err)
	}
	if err != nil {
		return fmt.Errorf("%w at %s; start it with kith serve, or check --config and --url (%w)", errNoAnswer, base.Redacted(), err)
	}
	defer resp.Body.Close()
	return decodeResponse(resp, out)
}

func decodeResponse(resp *http.Response, out any) error {
	body := json.NewDecoder(io.LimitReader(resp.Body, 4<<20))
	var problem edge.Problem
	switch status := resp.StatusCode; {
	case out == nil && status == http.StatusNoContent, out != nil && status/100 == 2 && body.Decode(out) == nil:
		return nil
	case body.Decode(&problem) != nil || problem.Detail == "":
		return fmt.Errorf("unexpected response (%s); check that --url or node.listen names the public port of a Kith node", resp.Status)
	case status == http.StatusUnauthorized:
		return usageError{errors.New("the node rejected the API key; use the configuration that it was started with")}
	case status == http.StatusBadRequest:
		return usageError{&problem}
	}
	return &problem
}

// warnOfLink explains why a link may not work on a phone.
func warnOfLink(c *console, link string) {
	switch u, err := url.Parse(link); {
	case err != nil:
	case edge.LoopbackHost(u.Host):
		fmt.Fprintln(c.err, "kith: this address works only on this machine; for phones, set node.public_url and restart the node")
	case u.Scheme != "https":
		fmt.Fprintln(c.err, "kith: this address is not HTTPS: keys and positions are unencrypted, and browsers will not share their location")
	}
}
