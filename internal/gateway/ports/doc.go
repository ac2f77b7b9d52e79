// Package ports declares what the gateway needs from the rest of a node: interfaces,
// their arguments and their errors. Every method is required, so that a wrapper cannot hide one.
// The port of a feature that is off is nil.
package ports
