package push

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"strings"
)

// NewKey returns a random private key.
func NewKey() string {
	key, _ := ecdh.P256().GenerateKey(rand.Reader) // crypto/rand does not fail
	return encode(key.Bytes())
}

// PublicKey returns the applicationServerKey of a private key, or "" if that is not valid.
func PublicKey(private string) string {
	key, err := ecdh.P256().NewPrivateKey(decode(private))
	if err != nil {
		return ""
	}
	return encode(key.PublicKey().Bytes())
}

func encode(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

// decode reads base64url with or without padding. It returns nil for other text.
func decode(text string) []byte {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(text, "="))
	if err != nil {
		return nil
	}
	return b
}
