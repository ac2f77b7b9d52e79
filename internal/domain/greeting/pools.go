package greeting

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
)

// UnnamedPoolError refuses an opt-in that names no pool, and would list a member of pools in public.
type UnnamedPoolError struct {
	Pools model.Pools // the user's; one may occur twice
}

// Error omits the pools, because it may be logged.
func (*UnnamedPoolError) Error() string { return "the opt-in of a member of pools names none" }

// Quoted returns the pools as a sorted list for a sentence.
func (e *UnnamedPoolError) Quoted() string {
	names := slices.Compact(slices.Sorted(strings.SplitSeq(string(e.Pools), "\n")))
	for i, name := range names {
		names[i] = strconv.Quote(name)
	}
	return strings.Join(names, ", ")
}
