package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// fileSuffix is at the end of a variable that names a file with the value.
const fileSuffix = "_FILE"

// UnknownVariables gives a sentence for each KITH_ variable that belongs to no key,
// in order of their names. They are no faults: a node must start whatever else is in
// its environment.
func UnknownVariables(environ []string) (warnings []string) {
	names := keyNames()
	for i, key := range names {
		names[i] = EnvName(key)
	}
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		if !strings.HasPrefix(name, EnvPrefix) || value == "" || slices.Contains(names, strings.TrimSuffix(name, fileSuffix)) || ofService(name, value) {
			continue
		}
		did := ""
		if near := nearest(name, names); near != "" {
			did = fmt.Sprintf("; did you mean %s?", near)
		}
		warnings = append(warnings, fmt.Sprintf("the variable %s matches no configuration key and is ignored%s", name, did))
	}
	slices.Sort(warnings)
	return warnings
}

var (
	serviceName = regexp.MustCompile(`_SERVICE_(HOST|PORT(_[A-Z0-9_]+)?)$|_PORT_[0-9]+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?$`)
	serviceURL  = regexp.MustCompile(`^(tcp|udp|sctp)://`)
)

// ofService reports whether Kubernetes, or Docker for a link, sets a variable to say
// where a service is whose name begins with "kith".
func ofService(name, value string) bool {
	return serviceName.MatchString(name) || strings.HasSuffix(name, "_PORT") && serviceURL.MatchString(value)
}
