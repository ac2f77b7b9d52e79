package doctor

import (
	"fmt"

	"github.com/kith-nearby/kith/internal/store"
)

// schemaFindings reports existing tables whose version is not that of this program.
func schemaFindings(s store.SchemaStatus) []Finding {
	switch {
	case s.Refusal != nil:
		return []Finding{fatal(s.Refusal)}
	case s.Version > s.Newest:
		return []Finding{{What: fmt.Sprintf("%s schema %d is of a newer release, and permits Kith %s and later", s.Name, s.Version, s.Oldest)}}
	case s.Outdated():
		return []Finding{{What: fmt.Sprintf("%s schema %d will be upgraded to %d at startup, and then needs Kith %s or later", s.Name, s.Version, s.Newest, s.Oldest)}}
	}
	return nil
}
