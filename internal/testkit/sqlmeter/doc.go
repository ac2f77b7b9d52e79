// Package sqlmeter counts the work that this process does in a SQLite file. It uses SQLite's
// tracing, so the store runs unchanged, and the counts do not depend on the machine's load.
// It also records statements and explains them.
package sqlmeter
