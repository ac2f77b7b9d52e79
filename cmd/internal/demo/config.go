package demo

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/node/config"
)

// Configure sets what was not set to what is handy for trying, and refuses what
// would not be local and temporary. With expose, the public port may be on any interface.
func Configure(cfg *config.Config, origin config.Origin, dir string, expose bool) error {
	unset := func(key string) bool { return origin[key] == "default" }
	var fs config.Faults
	if !unset("node.data") || !unset("store.url") {
		fs = append(fs, config.Fault{Key: "node.data, store.url", Wrong: "kith dev uses temporary storage", Do: "use kith serve, or remove these settings"})
	}
	if cfg.Node.HTTPS.Enabled() {
		fs = append(fs, config.Fault{Key: "node.https", Wrong: "kith dev listens on this machine only", Do: "use kith serve, or remove these settings"})
	}
	cfg.Node.Data = dir
	local := map[string]*string{"node.listen": &cfg.Node.Listen, "node.admin": &cfg.Node.Admin}
	if expose {
		delete(local, "node.listen") // its default is all interfaces
		fs = append(fs, exposureFaults(origin)...)
	}
	for key, addr := range local {
		if unset(key) {
			_, port, _ := net.SplitHostPort(*addr)
			*addr = net.JoinHostPort("127.0.0.1", port)
		} else if !onLoopback(*addr) {
			fs = append(fs, config.Fault{Key: key, From: origin[key], Wrong: "kith dev listens on this machine only", Do: "use kith serve, or 127.0.0.1:PORT"})
		}
	}
	if cfg.Auth.HS256Secret == "" {
		cfg.Auth.HS256Secret = randomSecret()
	}
	if len(cfg.Auth.APIKeys) == 0 {
		cfg.Auth.APIKeys = []config.Secret{randomSecret()}
	}
	if cfg.Push.PrivateKey == "" {
		cfg.Push.PrivateKey = config.Secret(push.NewKey())
	}
	if unset("auth.auto_create") {
		cfg.Auth.AutoCreate = true
	}
	if unset("presence.far") {
		cfg.Presence.Far = true
	}
	if unset("strangers.tick") { // nobody waits five minutes to see what it does
		cfg.Strangers.Tick = 15 * time.Second
	}
	if unset("log.level") {
		cfg.Log.Level = "warn"
	}
	return config.Join(fs.Err(), cfg.ValidateServe())
}

func randomSecret() config.Secret {
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails: crypto/rand ends the process instead
	return config.Secret(hex.EncodeToString(secret))
}

func onLoopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	ip := net.ParseIP(host)
	return err == nil && (host == "localhost" || ip != nil && ip.IsLoopback())
}

// ListenNear listens on addr, or on a free port of the same host if it is taken.
func ListenNear(addr string) (net.Listener, error) {
	ln, err := net.Listen("tcp", addr)
	if !errors.Is(err, syscall.EADDRINUSE) {
		return ln, err
	}
	host, _, _ := net.SplitHostPort(addr)
	return net.Listen("tcp", net.JoinHostPort(host, "0"))
}
