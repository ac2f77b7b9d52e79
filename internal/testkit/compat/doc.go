// Package compat holds the tests behind `make compat`: a program that follows the user docs of the
// last release must keep working, and data written by any release must open whole.
//
// # Programs
//
// testdata/documented.txtar is a copy of the last release's documented Go code, so the tests need
// no git history. They build it against this tree, and run its tests and examples. It has:
//
//   - examples/: the example modules.
//   - manual/: the Example functions of the packages that docs/actors.md lists, the tests from which
//     the manual quotes, and their helpers. Examples that need another package of Kith are omitted.
//   - names.txt: the names that the user docs show, also in prose and in fragments that cannot be built.
//     Each must exist; its type is checked only if one of the programs uses it.
//
// A program may be broken only where users gain. Give the upgrade step in the changelog, and apply it to the copy.
//
// All other exported names change freely. testdata/public-names.txt lists those of this tree, so that
// a diff shows each addition and removal. `make golden` rewrites it.
//
// # Data
//
// The other files in testdata were written by released binaries, and are named by schema version.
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
//	0.11 972a3b0  sqlite-48, postgres-39
//	0.12 e6275f1  sqlite-55, postgres-46
//
// NAME.db.gz is an SQLite file, NAME.sql.gz is a PostgreSQL dump, and the folder NAME holds the
// objects of the archive. NAME.json has that binary's responses, push messages and webhook
// events on this data, without the fields that describe live state. All positions are synthetic.
//
// # Adding a release
//
//  1. Check out the release in another folder, TREE. Both TREE and BINARY below are absolute paths.
//  2. Run `go test ./internal/testkit/compat -install -run Documented -record-docs TREE`.
//     This replaces documented.txtar.
//  3. Add the release to the table above, and its names to formats and to the test of durable actors.
//     Extend populate, interview and testdata/program with the data that it has added.
//  4. Copy testdata/program into TREE, and build it there as BINARY; that is kith with kinds of actors.
//     Run `go test ./internal/testkit/compat -install -record BINARY`.
//     This records the formats that have no NAME.json.
//  5. Review names.txt and NAME.json, check that the new tables and columns have values, and run `make compat`.
package compat
