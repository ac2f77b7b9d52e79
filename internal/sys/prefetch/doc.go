// Package prefetch asks the processor to load memory into its caches without waiting for
// it. A prefetch has no other effect and never faults, so nil is allowed. On processors
// other than amd64 and arm64 it does nothing.
package prefetch

import "unsafe"

// Value prefetches *p.
func Value[T any](p *T) { lines(unsafe.Pointer(p), unsafe.Sizeof(*p)) }

// Slice prefetches the elements of s.
func Slice[T any](s []T) {
	lines(unsafe.Pointer(unsafe.SliceData(s)), uintptr(len(s))*unsafe.Sizeof(s[0]))
}

// String prefetches the bytes of s.
func String(s string) { lines(unsafe.Pointer(unsafe.StringData(s)), uintptr(len(s))) }

// From prefetches size bytes from p on.
func From[T any](p *T, size uintptr) { lines(unsafe.Pointer(p), size) }
