package https

import (
	"context"
	"crypto/tls"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

const reloadEvery = 5 * time.Second

// files serves node.https.cert_file. It compares contents, since tools that renew a
// certificate may swap links or keep modification times.
type files struct {
	cfg     *config.HTTPS
	log     *slog.Logger
	current atomic.Pointer[tls.Certificate]
	problem string // the last one that was logged
}

func newFiles(cfg *config.HTTPS, log *slog.Logger) *files {
	f := &files{cfg: cfg, log: log}
	f.reload()
	return f
}

func (f *files) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if c := f.current.Load(); c != nil {
		return c, nil
	}
	return nil, errNoCertificate
}

func (f *files) run(ctx context.Context) {
	for task.Pause(ctx, reloadEvery) {
		f.reload()
	}
}

func (f *files) reload() {
	c, err := tls.LoadX509KeyPair(f.cfg.CertFile, f.cfg.KeyFile)
	if err != nil {
		f.report("cannot load node.https.cert_file and key_file: " + err.Error())
		return
	}
	old, problem := f.current.Load(), invalidity(&c)
	if problem != "" && old != nil && invalidity(old) == "" {
		problem += "; the previous one is served until it expires or the node restarts"
	} else if old == nil || !slices.EqualFunc(old.Certificate, c.Certificate, slices.Equal) {
		f.current.Store(&c)
		f.log.Info("https: loaded a certificate", "expires", c.Leaf.NotAfter)
	}
	f.report(problem)
}

// invalidity returns why clients would refuse c now, or "".
func invalidity(c *tls.Certificate) string {
	switch now := time.Now(); {
	case now.After(c.Leaf.NotAfter):
		return "the certificate in node.https.cert_file has expired"
	case now.Before(c.Leaf.NotBefore):
		return "the certificate in node.https.cert_file is not valid yet"
	}
	return ""
}

func (f *files) report(problem string) {
	if problem != f.problem && problem != "" {
		f.log.Error("https: the certificate files need attention", "err", problem)
	}
	f.problem = problem
}
