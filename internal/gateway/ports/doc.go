// Package ports declares what the gateway needs from the rest of a node: interfaces,
// their arguments and their errors.
package ports
