package nodetest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"time"
)

// PoolToken returns a user token for an hour that lists pools of strangers. It is signed with Secret.
func PoolToken(user string, pools ...string) string {
	part := base64.RawURLEncoding.EncodeToString
	claims, _ := json.Marshal(map[string]any{"sub": user, "exp": time.Now().Add(time.Hour).Unix(), "kith_pools": pools}) // these types can be encoded
	text := part([]byte(`{"alg":"HS256","typ":"JWT"}`)) + "." + part(claims)
	mac := hmac.New(sha256.New, []byte(Secret))
	_, _ = mac.Write([]byte(text)) // never fails
	return text + "." + part(mac.Sum(nil))
}
