package scenarios

import (
	"time"

	"github.com/stretchr/testify/require"
)

// blockWrites keeps the node from writing to its database until resume is called or the test ends.
func (r *run) blockWrites() (resume func()) {
	tx, err := r.db.Begin() // takes the write lock
	require.NoError(r.t, err)
	resume = func() { _ = tx.Rollback() }
	r.t.Cleanup(resume)
	return resume
}

// walking returns a client on a node of its own, and a friend who has seen it.
func (r *run) walking() (client, *witness) {
	r.ownServer(0)
	if r.durable {
		r.dir = r.t.TempDir()
	}
	friend := r.friend("bob")
	c := r.start(perfect)
	c(command{Fixes: 1, Lat: 52.501})
	r.await(c, func(s state) bool { return idle(s) && friend.saw(52.501) })
	return c, friend
}

var outageScenarios = map[string]func(*run){
	"an SOS that cannot be stored holds back no fix, but a hide behind it does": func(r *run) {
		c, friend := r.walking()
		resume := r.blockWrites()
		c(command{Call: startSOS, Fixes: 1, Lat: 52.5011})
		s := r.await(c, func(s state) bool { return settled(s) && friend.saw(52.5011) })
		require.Equal(r.t, 1, s.Choices)
		c(command{Call: unhide, Fixes: 1, Lat: 52.5012}) // this request waits for the SOS
		r.await(c, func(state) bool { return friend.saw(52.5012) })
		require.Zero(r.t, friend.alarms.Load())

		c(command{Call: hide, Fixes: 1, Lat: 52.5013})
		<-time.After(2 * time.Second)
		resume()
		r.await(c, idle)
		require.NotZero(r.t, r.sosSince())
		c(command{Call: endSOS}) // an SOS would show the current position once the hide ends
		r.await(c, func(s state) bool { return idle(s) && r.sosSince() == 0 })
		r.neverShown(c, friend, 52.5013)
	},
}

// storedOutageScenarios are for the SDKs that have storage.
var storedOutageScenarios = map[string]func(*run){
	"a stored SOS holds back no fix after a restart": func(r *run) {
		c, friend := r.walking()
		resume := r.blockWrites()
		c(command{Call: startSOS})
		c(command{Kill: true})
		c = r.start(perfect)
		c(command{Fixes: 1, Lat: 52.5011})
		r.await(c, func(s state) bool { return s.Open && s.Choices == 1 && friend.saw(52.5011) })
		resume()
		r.await(c, func(s state) bool { return idle(s) && friend.alarms.Load() > 0 })
	},
}
