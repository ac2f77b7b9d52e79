// Package httpapi serves the HTTP API of the public port (docs/openapi.json).
// Its invariants are listed in server.go.
package httpapi
