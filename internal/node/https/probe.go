package https

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"time"

	"github.com/kith-nearby/kith/node/config"
)

const probeWithin = 5 * time.Second

// ErrNotListening means that no connection to node.https.listen could be made.
var ErrNotListening = errors.New("nothing listens at node.https.listen")

// Probe makes a handshake with node.https.listen, and returns the certificate that it gets.
func Probe(cfg *config.HTTPS) (*x509.Certificate, error) {
	conn, err := net.DialTimeout("tcp", cfg.Listen, probeWithin) // an unspecified host means this machine
	if err != nil {
		return nil, ErrNotListening
	}
	// Nothing is sent, and the caller judges the certificate, also an invalid one.
	client := tls.Client(conn, &tls.Config{ServerName: cfg.Domain, InsecureSkipVerify: true})
	defer client.Close()
	_ = conn.SetDeadline(time.Now().Add(probeWithin)) // otherwise the handshake fails too
	if err := client.Handshake(); err != nil {
		return nil, err
	}
	return client.ConnectionState().PeerCertificates[0], nil
}
