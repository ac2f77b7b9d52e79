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
	for range 10_000 {
		n, decimals := int64(rng.Uint64())>>rng.IntN(64), rng.IntN(8)
		n -= n%pow10[rng.IntN(8)] + rng.Int64N(2) // runs of zeros and of nines
		var s spare
		check := func(end uint8, n int64, decimals int) {
			want := strings.TrimSuffix(strings.TrimRight(big.NewRat(n, pow10[decimals]).FloatString(8), "0"), ".")
			require.Equal(t, want, string(s[3:end]))
		}
		check(s.scaled(3, n, decimals), n, decimals)
		check(s.tenths(3, n), n, 1)
		check(s.metres(3, n), n, 1)
		check(s.count(3, uint64(max(n, 0))), max(n, 0), 0)
		check(s.hundredths(3, n), n, 2)
		check(s.coordinate(3, int32(n)), int64(int32(n)), 7)
		check(s.millis(3, n), n, 0)
	}
}
