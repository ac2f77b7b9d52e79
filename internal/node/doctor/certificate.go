package doctor

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/node/https"
	"github.com/kith-nearby/kith/node/config"
)

// LookAtCertificate checks the certificate of node.https. It judges the running listener if there is
// one, since the node's user may be unable to read files that this user can. It does not contact the authority.
func LookAtCertificate(cfg *config.Node) []Finding {
	if !cfg.HTTPS.Enabled() {
		return nil
	}
	served, probeErr := https.Probe(&cfg.HTTPS)
	stored, err := https.Inspect(cfg)
	switch now := time.Now(); {
	case probeErr == nil:
		all := certificateFindings(cfg, https.Status{Leaf: served, Failure: stored.Failure}, now)
		if err != nil {
			return append(all, unloadable(Unwise, err))
		}
		if !served.Equal(stored.Leaf) {
			all = append(all, Finding{Unwise, "the certificate at node.https.listen differs from the stored one", listenerAdvice(cfg)})
		}
		return all
	case err != nil:
		return []Finding{unloadable(Faulty, err)}
	case stored.Leaf == nil && stored.Failure != "":
		return certificateFindings(cfg, stored, now)
	case errors.Is(probeErr, https.ErrNotListening):
		return append(certificateFindings(cfg, stored, now), Finding{What: probeErr.Error() + ", so only the files were checked"})
	}
	return []Finding{{Faulty, "TLS handshakes at node.https.listen fail (" + probeErr.Error() + ")", listenerAdvice(cfg)}}
}

func unloadable(level Grade, err error) Finding {
	return Finding{level, "cannot load the certificate: " + err.Error(), "check the files and their permissions"}
}

// listenerAdvice is the remedy for a listener that does not serve the stored certificate.
func listenerAdvice(cfg *config.Node) string {
	const advice = "see the node's log, and check that no other program has the port"
	if cfg.HTTPS.Domain != "" {
		return advice
	}
	return "let the node's user read both files (under systemd, with SupplementaryGroups=); otherwise " + advice
}

func certificateFindings(cfg *config.Node, s https.Status, now time.Time) []Finding {
	const retry = "the node retries by itself, and within 20 minutes of a restart"
	switch {
	case s.Leaf == nil && s.Failure != "":
		return []Finding{{Faulty, "there is no certificate: " + s.Failure, retry}}
	case s.Leaf == nil:
		return []Finding{{What: "a certificate for " + cfg.HTTPS.Domain + " will be requested when the node starts"}}
	}
	c, renew := s.Leaf, "renew it"
	if cfg.HTTPS.Domain != "" {
		renew = "a running node renews it"
	}
	about := fmt.Sprintf("the certificate for %s from %q", strings.Join(c.DNSNames, ", "), c.Issuer.CommonName)
	end := c.NotAfter.UTC().Format("2006-01-02 15:04 UTC")
	all := []Finding{{What: about + " is valid until " + end}}
	switch {
	case now.After(c.NotAfter):
		all[0] = Finding{Faulty, about + " expired on " + end, renew}
	case now.Before(c.NotBefore):
		all[0] = Finding{Faulty, about + " is not valid yet", "check this machine's clock"}
	case c.NotAfter.Sub(now) < min(c.NotAfter.Sub(c.NotBefore)/6, 14*24*time.Hour):
		all[0] = Finding{Unwise, about + " expires on " + end, renew}
	}
	if s.Failure != "" {
		all = append(all, Finding{Unwise, "its renewal failed: " + s.Failure, retry})
	}
	if u, err := url.Parse(cfg.PublicURL); err == nil && u.Scheme == "https" && c.VerifyHostname(u.Hostname()) != nil {
		all = append(all, Finding{Unwise, "it does not cover the host of node.public_url", "correct that URL, or use another certificate"})
	}
	return all
}
