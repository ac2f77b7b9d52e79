package pushtest

import (
	"crypto/ecdh"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func decoded(t *testing.T, text string) []byte {
	b, err := base64url.DecodeString(text)
	require.NoError(t, err)
	return b
}

// The values are those of RFC 8291, section 5.
func TestDecrypt_RFCExample(t *testing.T) {
	key, err := ecdh.P256().NewPrivateKey(decoded(t, "q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94"))
	require.NoError(t, err)
	auth := decoded(t, "BTBZMqHH6r4Tts7J_aSIgg")
	body := decoded(t, "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_"+
		"yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN")
	payload, err := decrypt(body, key, auth)
	require.NoError(t, err)
	require.Equal(t, "When I grow up, I want to be a watermelon", string(payload))
	body[len(body)-1]++
	_, err = decrypt(body, key, auth)
	require.Error(t, err)
}

// The values are those of RFC 8292, section 2.4.
func TestVerify_RFCExample(t *testing.T) {
	const (
		origin = "https://push.example.net"
		key    = "BA1Hxzyi1RUM1b5wjxsn7nGxAszw2u61m164i3MrAIxHF6YK5h4SDYic-dRuU_RCPCfA5aq9ojSwk5Y2EmClBPs"
		header = "vapid t=eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzI1NiJ9." +
			"eyJhdWQiOiJodHRwczovL3B1c2guZXhhbXBsZS5uZXQiLCJleHAiOjE0NTM1MjM3NjgsInN1YiI6Im1haWx0bzpwdXNoQGV4YW1wbGUuY29tIn0." +
			"i3CYb7t4xfxCDquptFOepC9GAu_HLGkMlMuCGSK2rpiUfnK9ojFwDXb1JrErtmysazNjjvW2L9OkSSHzvoD1oA, k=" + key
	)
	expires := time.Unix(1453523768, 0)
	valid := expires.Add(-time.Hour)
	contact, err := verify(header, key, origin, valid)
	require.NoError(t, err)
	require.Equal(t, "mailto:push@example.com", contact)

	fails := func(want, header, key, origin string, now time.Time) {
		_, err := verify(header, key, origin, now)
		require.ErrorContains(t, err, want)
	}
	fails("signature", strings.Replace(header, "i3CY", "i3CZ", 1), key, origin, valid)
	fails("applicationServerKey", header, "other", origin, valid)
	fails("aud", header, key, origin+"/", valid)
	fails("exp", header, key, origin, expires)
	fails("exp", header, key, origin, expires.Add(-25*time.Hour))
}
