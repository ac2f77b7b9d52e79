package sqlstore_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
)

func TestSOS_IsNotRefusedForAnotherClientsEndOfNothing(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		sos := protections["sos"]
		for name, s := range map[string]struct {
			wasOn      bool
			end, start context.Context
			want       error
		}{
			"an end without a key":      {false, c.stated(5, "", 0, false), c.stated(6, "phone#1", 4, false), nil},
			"an end of another client":  {false, c.stated(5, "tablet#1", 0, false), c.stated(6, "phone#1", 4, true), nil},
			"a start without a key":     {false, c.stated(5, "tablet#1", 0, false), c.stated(6, "", 4, false), nil},
			"an end of the same client": {false, c.stated(5, "phone#2", 0, false), c.stated(6, "phone#1", 4, false), fence.ErrReplaced},
			"an end of an SOS":          {true, c.stated(5, "tablet#1", 0, false), c.stated(6, "phone#1", 4, false), fence.ErrReplaced},
			"a delayed end of an SOS":   {true, c.stated(5, "tablet#1", 1, false), c.stated(6, "phone#1", 4, false), fence.ErrReplaced},
		} {
			u := c.chooser()
			if s.wasOn {
				require.NoError(t, sos.set(c.stated(1, "tablet#0", 0, false), u, true), name)
			}
			require.NoError(t, sos.set(s.end, u, false), name)
			require.ErrorIs(t, sos.set(s.start, u, true), s.want, name)
			require.Equal(t, s.want == nil, c.count(fmt.Sprintf(sos.holds, u.me)) == 1, name)
		}
	})
}
