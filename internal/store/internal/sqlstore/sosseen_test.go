package sqlstore_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestSOS_OnlyTheFirstWhoSeeItEachCauseAMessage(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, rules, ann := t.Context(), store.AlertRules{Now: 3000}, c.newUser("ann")
		friends := make([]presence.UserID, store.SOSSeenAtOnce+3)
		for i := range friends {
			friends[i] = c.newUser(presence.PublicID(fmt.Sprint("f", i)))
			c.ok(c.db.Do(ctx, store.Befriend, ann, friends[i], 1))
		}
		// listsSentBy returns the length of each list that a call sends to the sender.
		listsSentBy := func(call func()) (lengths []int) {
			from, err := c.db.LastChange(ctx)
			require.NoError(t, err)
			call()
			entries, _, err := c.db.Changes(ctx, from)
			require.NoError(t, err)
			for _, entry := range entries {
				for _, change := range entry.Changes {
					require.Equal(t, []presence.UserID{ann}, change.Alerted.To)
					lengths = append(lengths, len(strings.Fields(change.Alerted.Alert.SeenBy)))
				}
			}
			return lengths
		}
		c.ok(c.db.SetSOS(ctx, &model.Observation{User: ann, On: true}, rules))

		for i, friend := range friends {
			var untold int
			var err error
			sent := listsSentBy(func() { untold, err = c.db.MarkSOSSeen(ctx, friend, "ann", rules) })
			require.NoError(t, err)
			if i < store.SOSSeenAtOnce {
				require.Equal(t, []int{i + 1}, sent)
				require.Zero(t, untold)
			} else {
				require.Empty(t, sent)
				require.Equal(t, i+1, untold)
			}
		}
		own, err := c.db.ActiveSOS(ctx, ann, rules.Now)
		require.NoError(t, err)
		require.Len(t, strings.Fields(own[0].SeenBy), len(friends), "a new connection does not wait")

		tell := func() { c.ok(c.db.TellSOSSeen(ctx, "ann", rules)) }
		require.Equal(t, []int{len(friends)}, listsSentBy(tell))
		c.ok(c.db.SetSOS(ctx, &model.Observation{User: ann}, rules))
		require.Empty(t, listsSentBy(tell), "an SOS that has ended must not return")
		c.ok(c.db.Erase(ctx, ann))
		require.NoError(t, c.db.TellSOSSeen(ctx, "ann", rules))
	})
}
