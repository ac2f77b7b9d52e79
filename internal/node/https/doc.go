// Package https adds a TLS listener to a node's public port. Its certificate comes from an ACME
// authority or from files. See docs/self-hosting.md.
//
// Invariants:
//
//	T1  The node runs without a certificate. Only handshakes fail, and the log names the cause.
//	T2  A handshake never causes a request to the authority.
//	T3  At most five requests for a certificate fail in an hour, however often the node restarts,
//	    and none is made before the time that the authority has asked for.
//	T4  A certificate is replaced only by one that can be used.
package https
