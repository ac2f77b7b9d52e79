//go:build !linux

package port

func reserve(address string) (string, error) { return bound(address) }
