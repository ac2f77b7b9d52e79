// Package compat holds the tests behind `make compat`: data written by a release must open
// whole.
//
// The files in testdata were written by released binaries, and are named by schema version.
// A release that shares its schema with an earlier one adds its number:
//
//	0.1  79dcd92  sqlite-2
//	0.2  b5dc03c  sqlite-12
//	0.3  bac7e9d  sqlite-14, postgres-2
//	0.4  5602c1a  sqlite-21, postgres-10
//	0.5  41e4a2b  sqlite-24, postgres-13
//	0.6  bf30d8b  sqlite-30, postgres-19
//	0.7  c994e27  sqlite-36, postgres-25
//	0.8  1c10b9f  sqlite-40, postgres-30
//	0.9  774cd14  sqlite-40-0.9, postgres-31
//	0.10 d953c11  sqlite-44, postgres-35
//
// NAME.db.gz is an SQLite file, NAME.sql.gz is a PostgreSQL dump, and the folder NAME holds the
// objects of the archive. NAME.json has that binary's responses, push messages and webhook
// events on this data, without the fields that describe live state. All positions are synthetic.
// The api*.gz files are the exported APIs of releases.
//
// To add a release:
//
//  1. Run `sh scripts/apidiff.sh --write COMMIT`, and set last in that script.
//  2. Add its names to formats. Extend populate and interview with the data that it has added.
//  3. Build testdata/program in its source tree; that is kith with a kind of durable actor.
//     Run `go test ./internal/testkit/compat -install -record BINARY` with an absolute path.
//     This records the formats that have no NAME.json.
//  4. Review NAME.json, and run `make compat`.
package compat
