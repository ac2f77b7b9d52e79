package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A client keeps its view through a reconnect, and counts on its fix to bring the next one.
func TestView_IsEmptiedIfAReportGivesNoPosition(t *testing.T) {
	for name, report := range map[string]func(s *rawClient, older msg){
		"a fix":   func(s *rawClient, older msg) { s.send(older) },
		"a still": func(s *rawClient, older msg) { older["type"] = "still"; s.send(older) },
		"a fix in the background": func(s *rawClient, older msg) {
			s.request(msg{"type": "view", "on": false})
			s.send(older)
			s.request(msg{"type": "view", "on": true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				tw.start(defaultPresence).befriend("ann", "bob")
				taken := tw.now.now().UnixMilli()
				tw.user("bob").at(100)
				ann := tw.user("ann")
				ann.send(msg{"type": "fix", "seq": 1, "ts": taken, "lat": latNorth(0), "lng": 13.4})
				ann.sees("bob", 100)
				tw.wait(100 * time.Second)
				tw.restart()

				ann = tw.user("ann")
				tw.wait(time.Second)
				report(ann, msg{"type": "fix", "seq": 2, "ts": taken - 5000, "lat": latNorth(500), "lng": 13.4})
				tw.wait(time.Second)
				views := ann.all("friends")
				require.NotEmpty(t, views, "the client would go on showing bob")
				require.True(t, views[0].Full)
				require.Empty(t, views[0].Near)
			})
		})
	}
}
