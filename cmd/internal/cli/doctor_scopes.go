package cli

import (
	"strings"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/node/config"
)

// scopeFindings returns the configuration's warnings about scoped keys.
func scopeFindings(cfg *config.Config) (all []doctor.Finding) {
	for _, warning := range cfg.Warnings() {
		if what, ok := strings.CutPrefix(warning, "auth.scoped_keys: "); ok {
			all = append(all, doctor.Finding{Level: doctor.Unwise, What: what})
		}
	}
	return all
}
