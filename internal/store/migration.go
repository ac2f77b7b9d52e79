package store

// SchemaStatus compares the tables of a database with the migrations of this program.
type SchemaStatus struct {
	Name    string   // "store", or "history" for the history tables on PostgreSQL
	Version int      // of the database; 0 = it has no tables yet
	Newest  int      // that this program knows
	Pending []string // the names of the migrations from Version to Newest
	Oldest  string   // the oldest release that can use the tables after those, such as "0.6"; "" = unknown
	Refusal error    // why this program cannot use the tables; nil = it can
}

// Outdated reports whether tables exist, and opening the database would migrate them.
func (s SchemaStatus) Outdated() bool { return s.Version > 0 && len(s.Pending) > 0 }
