package sqlstore

// Erasures returns the statements that are derived from Tables.
func Erasures() []string { return erasures }
