// Package registrytest is the contract of whoever carries out the commands of
// package registry against Redis: Redis, a model of it in maps, Run, a suite for
// the model, miniredis, a real server and a real cluster, and Differ, which gives
// random commands to the model and to another and compares what they say.
//
// The model is one value with one owner, without a clock: Now is set by whoever
// simulates. It can lose what Redis can lose: everything (Flush), one key (Evict)
// or the last writes (Failover). Delays, refusals and lost replies are the
// caller's.
package registrytest
