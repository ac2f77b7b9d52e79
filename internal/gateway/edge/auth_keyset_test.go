package edge

import (
	"testing"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
)

func FuzzKeySet(f *testing.F) {
	f.Add(`{"keys":[{"kid":"a","kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"},null]}`)
	f.Add(`{"keys":[{"kty":"EC","crv":"P-256","x":"AQ==","y":"AQ"},{"kty":"RSA","n":"AQAB","e":"AQAB","key_ops":["verify"]}]}`)
	providerAlgorithms()
	f.Fuzz(func(t *testing.T, text string) {
		set, err := parseKeySet([]byte(text))
		if err != nil {
			return
		}
		for _, key := range set.Usable {
			for _, alg := range key.algorithms {
				require.NotErrorIs(t, jwt.GetSigningMethod(alg).Verify("text", make([]byte, 64), key.public), jwt.ErrInvalidKeyType)
			}
		}
	})
}
