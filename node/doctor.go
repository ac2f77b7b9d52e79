package node

import (
	"context"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/node/config"
)

// The names in this file give the kith commands access to the doctor, which they cannot import.
// They are not meant for applications.

type (
	// Grade says how bad a finding is.
	Grade = doctor.Grade
	// Finding is the result of one check, and what to do about it.
	Finding = doctor.Finding
	// Server is one Redis server of the configuration.
	Server = doctor.Server
)

// The grades, from best to worst.
const Fine, Unwise, Faulty, Fatal = doctor.Fine, doctor.Unwise, doctor.Faulty, doctor.Fatal

// Servers lists the Redis servers of the configuration, that of redis.url first.
func Servers(cfg *config.Config) []Server { return doctor.Servers(cfg) }

// LookAtServers checks all servers at once, and returns the findings of each.
func LookAtServers(ctx context.Context, cfg *config.Config, entries []Server) [][]Finding {
	return doctor.LookAtServers(ctx, cfg, entries)
}

// ExerciseServers is LookAtServers, and also writes and reads scratch keys on each healthy server.
func ExerciseServers(ctx context.Context, cfg *config.Config, entries []Server) [][]Finding {
	return doctor.ExerciseServers(ctx, cfg, entries)
}

// LookAtPostgres checks the PostgreSQL of store.url and the running nodes. It changes nothing.
func LookAtPostgres(ctx context.Context, cfg *config.Config) (ofDatabase, ofCluster []Finding) {
	return doctor.LookAtPostgres(ctx, cfg)
}

// LookAtCertificate checks the certificate of node.https, if that is enabled.
func LookAtCertificate(cfg *config.Config) []Finding { return doctor.LookAtCertificate(&cfg.Node) }
