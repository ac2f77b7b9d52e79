package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// fileSuffix is at the end of a variable that names a file with the value.
const fileSuffix = "_FILE"

// maxMisspelling is the number of edits within which a name is taken for a key's variable.
const maxMisspelling = 2

// UnknownVariables gives a sentence for each KITH_ variable that is ignored, in order of their
// names. They are no faults, because they may belong to another program.
func UnknownVariables(environ []string) (warnings []string) {
	names := keyNames()
	for i, key := range names {
		names[i] = EnvName(key)
	}
	for _, name := range unknownNames(environ) {
		if key, _ := misspelt(name); key != "" {
			continue // Load reports it
		}
		did := ""
		if near := nearest(name, names); near != "" {
			did = fmt.Sprintf("; did you mean %s?", near)
		}
		warnings = append(warnings, fmt.Sprintf("the variable %s matches no configuration key and is ignored%s", name, did))
	}
	return warnings
}

// misspeltVariables returns a fault for each variable that was meant to set a key. Without it, a
// node would start with a default that its operator believes to have changed.
func misspeltVariables(environ []string) (faults Faults) {
	for _, name := range unknownNames(environ) {
		if key, variable := misspelt(name); key != "" {
			faults = append(faults, Fault{Key: key, From: "env " + name, Wrong: "unknown variable", Do: fmt.Sprintf("did you mean %s? If not, unset it", variable)})
		}
	}
	return faults
}

// unknownNames returns the sorted names of the KITH_ variables that belong to no key and no service.
func unknownNames(environ []string) (names []string) {
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		if !strings.HasPrefix(name, EnvPrefix) || value == "" {
			continue
		}
		ofKey := keyOfEnv(name) != "" || keyOfEnv(strings.TrimSuffix(name, fileSuffix)) != ""
		if !ofKey && !ofService(name, value) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// misspelt returns the variable that an unknown name was meant to be, and its key; "" = none.
func misspelt(name string) (key, variable string) {
	name, least := strings.ToUpper(name), maxMisspelling+1
	for _, e := range schema {
		for _, known := range []string{EnvName(e.key), EnvName(e.key) + fileSuffix} {
			if d := edits(name, known); d < least {
				key, variable, least = e.key, known, d
			}
		}
	}
	return key, variable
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
