package webhook

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
)

// ErrProxy is returned for a malformed Endpoint.Proxy.
var ErrProxy = errors.New("is not the URL of an HTTP proxy")

// CheckProxy validates an Endpoint.Proxy. The empty string is valid.
func CheckProxy(raw string) error {
	if raw == "" {
		return nil
	}
	_, err := parseProxy(raw)
	return err
}

func parseProxy(raw string) (*url.URL, error) {
	u, err := url.Parse(raw)
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" ||
		strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
		return nil, ErrProxy // the parser's error would show the password
	}
	return u, nil
}

// newProxyClient returns a client that reaches an endpoint through its proxy, which may
// have a private address. The proxy resolves the endpoint's name, so the address can only
// be checked against local DNS. That is done for each tunnel.
func newProxyClient(e *Endpoint, dns resolver) (*http.Client, error) {
	proxy, err := parseProxy(e.Proxy)
	if err != nil {
		return nil, err
	}
	client := newClient(true)
	transport := client.Transport.(*http.Transport)
	transport.Proxy = http.ProxyURL(proxy)
	transport.GetProxyConnectHeader = func(ctx context.Context, _ *url.URL, _ string) (http.Header, error) {
		return nil, e.lookUp(ctx, dns)
	}
	return client, nil
}
