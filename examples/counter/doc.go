// Command counter is the first program of docs/actors.md: one actor on a host without a node.
package main
