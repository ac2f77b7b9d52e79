// Package trial measures a workload in a fresh process, of this program or of Erlang. It needs Linux.
//
// A child prints "ready", runs its workload when it reads a line, prints its results on one
// line, and exits when its input ends. Its startup is therefore not measured.
package trial
