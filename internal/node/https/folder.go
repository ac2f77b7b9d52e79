package https

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/crypto/acme/autocert"

	"github.com/kith-nearby/kith/node/config"
)

const accountFile = "account.key"

// folder holds what a node keeps for one domain at one authority. A node that changes from a
// staging authority to a real one therefore does not keep the untrusted certificate.
type folder struct{ path, domain string }

func folderOf(cfg *config.Node) folder {
	_, authority, _ := strings.Cut(cfg.HTTPS.Directory, "://")
	name := url.QueryEscape(strings.NewReplacer("/", "_", ":", "_").Replace(authority))
	return folder{filepath.Join(cfg.Data, "https", name), strings.ToLower(cfg.HTTPS.Domain)}
}

func (f folder) read(name string) ([]byte, error) { return os.ReadFile(filepath.Join(f.path, name)) }

// write replaces a file atomically. Only the owner can read it.
func (f folder) write(name string, data []byte) error {
	return autocert.DirCache(f.path).Put(context.Background(), name, data)
}

func (f folder) certificate() (*tls.Certificate, error) {
	text, err := f.read(f.domain + ".pem")
	if err != nil {
		return nil, err
	}
	c, err := tls.X509KeyPair(text, text)
	if err != nil {
		return nil, err
	}
	return &c, nil
}

func (f folder) saveCertificate(c *tls.Certificate) error {
	return f.saveKey(f.domain+".pem", c.PrivateKey, c.Certificate)
}

func (f folder) saveKey(name string, key crypto.PrivateKey, chain [][]byte) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	for _, der := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return f.write(name, text)
}

// accountKey creates a key if the stored one is absent or damaged.
func (f folder) accountKey() (crypto.Signer, error) {
	text, err := f.read(accountFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if block, _ := pem.Decode(text); block != nil {
		parsed, _ := x509.ParsePKCS8PrivateKey(block.Bytes)
		if key, ok := parsed.(crypto.Signer); ok {
			return key, nil
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return key, f.saveKey(accountFile, key, nil)
}

// attempts records the requests for a certificate, for the next run of the node and for kith doctor.
type attempts struct {
	Last       time.Time     `json:"last"`
	Failures   int           `json:"failures"`    // since the last success; a running request counts
	Cause      string        `json:"cause"`       // of the last failure
	RetryAfter time.Duration `json:"retry_after"` // from Last, as the authority has asked
}

// attempts returns the zero value if the file is absent or damaged.
func (f folder) attempts() (a attempts) {
	text, err := f.read(f.domain + ".json")
	if err != nil || json.Unmarshal(text, &a) != nil || a.Failures < 0 {
		return attempts{}
	}
	return a
}

func (f folder) saveAttempts(a attempts) error {
	text, err := json.Marshal(a)
	if err == nil {
		err = f.write(f.domain+".json", text)
	}
	if err != nil {
		return fmt.Errorf("cannot write to node.data: %w", err)
	}
	return nil
}
