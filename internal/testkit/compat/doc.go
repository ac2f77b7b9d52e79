// Package compat holds the tests behind `make compat`: data written by a release must open
// whole.
//
// Each NAME.db.gz in testdata is an SQLite file written by a released binary: sqlite-2 by
// 79dcd92, sqlite-12 by b5dc03c, sqlite-14 by bac7e9d. postgres-2.sql.gz is a database of
// bac7e9d, from `pg_dump --inserts --no-owner` without settings and schema names. NAME.json
// has that binary's responses to requests on it, without the fields that describe live state.
//
// The api*.gz files are the exported APIs of releases. `sh scripts/apidiff.sh --write COMMIT`
// adds one.
package compat
