// Package sqltest fills the tables of a SQL store, and checks the plans of its statements; for tests.
//
// A backend's contract test records its statements in a Workload. The suites reach the rare branches,
// and CallMethods reaches the methods that no suite knows. Each statement is then explained with the
// statistics of ten million rows in each table. A step that reads a growing table must look up a value
// of a selective column. Any other step is a scan, also if it uses an index, and fails the test unless
// mayScan names a function on the statement's stack.
//
// PostgreSQL does not explain the statements inside of its functions and triggers, so those are not checked.
package sqltest
