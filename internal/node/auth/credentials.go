package auth

import (
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/node/config"
)

// credentialKind is a list of credentials that all nodes should share. A difference leaves a
// node ready, because each step of a rotation causes one.
type credentialKind struct {
	name, settings string
	of             func(*profile) []string
}

var credentialKinds = []credentialKind{
	{"an API key", "auth.api_keys and auth.scoped_keys", func(p *profile) []string { return p.APIKeys }},
	{"a token secret", "auth.hs256_secret, auth.next_secret and auth.old_secrets", func(p *profile) []string { return p.Secrets }},
}

// apiKeyDigests includes the scopes, so that a key differs where it has kept a right that it has lost elsewhere.
func apiKeyDigests(a *config.Auth) []string {
	all := []string{} // release 0.12 reads null as unknown
	for _, key := range reveal(a.APIKeys) {
		all = append(all, digest("full "+key))
	}
	for _, k := range a.ScopedKeys {
		all = append(all, digest(fmt.Sprintf("%d %s", edge.ScopesNamed(k.Scopes...), k.Key.Reveal())))
	}
	return all
}

// oddCredential says how p's credentials depart from those of its peers, or returns "".
func (p *profile) oddCredential(peers []*profile) string {
	for _, kind := range credentialKinds {
		own, holders, nodes := kind.of(p), map[string]int{}, len(peers)+1
		for _, node := range append([]*profile{p}, peers...) {
			for _, credential := range slices.Compact(slices.Sorted(slices.Values(kind.of(node)))) {
				holders[credential]++
			}
		}
		common := func(credential string) bool { return 2*holders[credential] > nodes }
		advice := "; use the same " + kind.settings + " on all nodes"
		// Without a majority, the node that accepts more is named: the credential may have leaked.
		if slices.ContainsFunc(own, func(credential string) bool { return !common(credential) }) {
			return "accepts " + kind.name + " that another node refuses" + advice
		}
		for credential := range holders {
			if common(credential) && !slices.Contains(own, credential) {
				return "refuses " + kind.name + " that most nodes accept" + advice
			}
		}
	}
	return ""
}

func (p *profile) credentialsDiffer(other *profile) bool {
	for _, kind := range credentialKinds {
		own, theirs := kind.of(p), kind.of(other)
		if !subset(own, theirs) || !subset(theirs, own) {
			return true
		}
	}
	return false
}

func subset(a, b []string) bool {
	return !slices.ContainsFunc(a, func(s string) bool { return !slices.Contains(b, s) })
}
