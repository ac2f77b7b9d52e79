package push

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

const projectURL = "https://github.com/kith-nearby/kith"

// localDomains are reserved or customary for private networks.
var localDomains = []string{"localhost", "local", "localdomain", "internal", "lan", "home", "arpa", "test", "invalid", "example"}

// Reachable reports whether a mailto: or https: URL names a host on the Internet. Apple's push
// service refuses a message whose contact does not.
func Reachable(contact string) bool {
	u, err := url.Parse(contact)
	if err != nil || u.Scheme != "https" && u.Scheme != "mailto" {
		return false
	}
	host := u.Hostname()
	if u.Scheme == "mailto" {
		host = u.Opaque[strings.LastIndexByte(u.Opaque, '@')+1:]
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return false
	}
	labels := strings.Split(strings.TrimSuffix(strings.ToLower(host), "."), ".")
	return len(labels) > 1 && !slices.Contains(localDomains, labels[len(labels)-1])
}

func (c *Config) contact() string {
	for _, contact := range []string{c.Contact, c.PublicURL} {
		if Reachable(contact) {
			return contact
		}
	}
	return projectURL
}
