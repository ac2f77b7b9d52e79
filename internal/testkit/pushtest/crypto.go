package pushtest

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"time"
)

// decrypt opens a body as a browser does: RFC 8291, sections 3 and 4, with the header of RFC 8188.
func decrypt(body []byte, key *ecdh.PrivateKey, auth []byte) ([]byte, error) {
	const saltEnd, sizeEnd, pointLength, headerEnd = 16, 20, 65, 86
	if len(body) < headerEnd || body[sizeEnd] != pointLength {
		return nil, errors.New("the header has no sender's key")
	}
	salt, point, record := body[:saltEnd], body[sizeEnd+1:headerEnd], body[headerEnd:]
	if binary.BigEndian.Uint32(body[saltEnd:]) <= uint32(len(record)) {
		return nil, errors.New("the record size does not exceed the record")
	}
	sender, err := ecdh.P256().NewPublicKey(point)
	if err != nil {
		return nil, err
	}
	shared, err := key.ECDH(sender)
	if err != nil {
		return nil, err
	}
	// These lengths are valid, so the calls cannot fail.
	material, _ := hkdf.Key(sha256.New, shared, auth, "WebPush: info\x00"+string(key.PublicKey().Bytes())+string(point), 32)
	contentKey, _ := hkdf.Key(sha256.New, material, salt, "Content-Encoding: aes128gcm\x00", 16)
	nonce, _ := hkdf.Key(sha256.New, material, salt, "Content-Encoding: nonce\x00", 12)
	block, _ := aes.NewCipher(contentKey)
	gcm, _ := cipher.NewGCM(block)
	padded, err := gcm.Open(nil, nonce, record, nil)
	if err != nil {
		return nil, err
	}
	payload, last := bytes.CutSuffix(bytes.TrimRight(padded, "\x00"), []byte{2})
	if !last {
		return nil, errors.New("the padding delimiter is not that of a last record")
	}
	return payload, nil
}

var (
	credentials = regexp.MustCompile(`^vapid t=(([\w-]+)\.([\w-]+))\.([\w-]+), ?k=([\w-]+)$`)
	contactURL  = regexp.MustCompile(`^(mailto:[^:@\s]+@[^@\s]+|https://\S+)$`)
)

// verify checks an Authorization header as a push service does (RFC 8292), and returns its sub.
func verify(authorization, publicKey, origin string, now time.Time) (contact string, err error) {
	parts := credentials.FindStringSubmatch(authorization)
	if parts == nil {
		return "", errors.New("no vapid credentials")
	}
	if parts[5] != publicKey {
		return "", errors.New("k is not the subscription's applicationServerKey")
	}
	decode := func(text string) []byte {
		b, _ := base64url.DecodeString(text) // a partial result fails the checks below
		return b
	}
	key, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), decode(publicKey))
	if err != nil {
		return "", err
	}
	digest, signature := sha256.Sum256([]byte(parts[1])), decode(parts[4])
	if len(signature) != 64 || !ecdsa.Verify(key, digest[:], new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])) {
		return "", errors.New("the signature is wrong")
	}
	var header struct{ Alg string }
	var claims struct {
		Aud, Sub string
		Exp      int64
	}
	if err := errors.Join(json.Unmarshal(decode(parts[2]), &header), json.Unmarshal(decode(parts[3]), &claims)); err != nil {
		return "", err
	}
	switch left := time.Unix(claims.Exp, 0).Sub(now); {
	case header.Alg != "ES256":
		return "", fmt.Errorf("alg is %q", header.Alg)
	case claims.Aud != origin:
		return "", fmt.Errorf("aud is %q, not %q", claims.Aud, origin)
	case left <= 0 || left > 24*time.Hour:
		return "", fmt.Errorf("exp is %v away", left)
	case !contactURL.MatchString(claims.Sub):
		return "", fmt.Errorf("sub is %q", claims.Sub)
	}
	return claims.Sub, nil
}
