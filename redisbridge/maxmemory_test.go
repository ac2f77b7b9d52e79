package redisbridge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
)

func TestRB7_AFullServerAnswersLikeAnyOther(t *testing.T) {
	t.Parallel()
	p := launch(t, "--maxmemory", "1", "--maxmemory-policy", "noeviction")
	raw := p.raw(t)
	require.ErrorContains(t, raw.Set(t.Context(), "key", "", 0).Err(), "OOM")
	registrytest.Differ(t, func(t *testing.T, cfg registry.Config) registrytest.Subject {
		b := open(t, p.url(), func(o *Options) { o.Liveness, o.lax = cfg, true }, unhurried)
		return subject{b, t, raw, pass}
	})
}
