package wire

import (
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScaledNumbersEqualExactFormatting(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 7))
	for range 50_000 {
		n, decimals := int64(rng.Uint64())>>rng.IntN(64), rng.IntN(8)
		n -= n%pow10[rng.IntN(8)] + rng.Int64N(2) // runs of zeros and of nines
		want := strings.TrimSuffix(strings.TrimRight(big.NewRat(n, pow10[decimals]).FloatString(8), "0"), ".")
		require.Equal(t, "x"+want, string(appendScaled([]byte("x"), n, decimals)))
	}
}
