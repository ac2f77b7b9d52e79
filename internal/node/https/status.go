package https

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"

	"github.com/kith-nearby/kith/node/config"
)

// Status describes the certificate that a node has stored, or would load.
type Status struct {
	Leaf    *x509.Certificate // nil = there is none
	Failure string            // why the last request to the authority failed; "" = it did not
}

// Inspect reads the files of a node, which need not be running.
func Inspect(cfg *config.Node) (Status, error) {
	if cfg.HTTPS.Domain == "" {
		c, err := tls.LoadX509KeyPair(cfg.HTTPS.CertFile, cfg.HTTPS.KeyFile)
		return Status{Leaf: c.Leaf}, err
	}
	f := folderOf(cfg)
	s := Status{Failure: f.attempts().Cause}
	c, err := f.certificate()
	if err == nil {
		s.Leaf = c.Leaf
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return s, err
}
