//go:build !linux

package sqlite

func yield() {}
