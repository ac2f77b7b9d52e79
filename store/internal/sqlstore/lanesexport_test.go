package sqlstore

// HoldCommands keeps commands in their first lane until release, so that they form one group.
func (db *DB) HoldCommands() (queued func() int, release func()) {
	l := db.lanes[commands][lockAccounts]
	if db.dialect.Owners {
		l = db.lanes[commands][tryOwners]
	}
	l.leader <- struct{}{}
	return func() int {
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.queue)
	}, func() { <-l.leader }
}
