package registrytest

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/registry"
)

// counted is a Subject that counts how commands end.
type counted struct {
	Subject
	ends map[string]int
}

func (c *counted) Do(ctx context.Context, command registry.Command) (registry.Reply, error) {
	reply, err := c.Subject.Do(ctx, command)
	name := strings.TrimPrefix(fmt.Sprintf("%T ", command), "registry.")
	switch r := reply.(type) {
	case registry.Done:
		c.ends[name+r.Code.String()]++
	case registry.Pinned:
		c.ends[name+r.Code.String()]++
	case registry.Codes:
		for _, code := range r.Codes {
			c.ends[name+code.String()]++
		}
	}
	return reply, err
}

// A comparison of commands that are all refused would show nothing.
func TestDiffer_draws_commands_that_end_in_every_way(t *testing.T) {
	cfg := registry.Default()
	ends := map[string]int{}
	histories := rapid.Custom(func(t *rapid.T) int {
		p := &pair{t: t, sides: [2]*side{newSide(t, Model(cfg)), newSide(t, &counted{Model(cfg), ends})}}
		for range 100 {
			p.step()
		}
		return 0
	})
	for seed := range 300 {
		histories.Example(seed)
	}
	for command, codes := range map[string]string{
		"Register": "ok", "Beat": "ok fenced gone", "Reassert": "ok fenced", "Leave": "ok fenced gone", "Deregister": "ok busy fenced gone",
		"Publish": "ok fenced gone", "Acquire": "ok held", "Renew": "ok notleader", "Resign": "ok notleader", "Bury": "ok notleader",
		"Claim": "ok changed notleader", "Reap": "ok changed gone busy notleader", "Mend": "ok changed notleader",
		"Finish": "ok busy changed notleader", "Pin": "ok held busy fenced gone", "Release": "ok changed fenced gone",
		"UpsertPeer": "ok changed fenced gone", "DeletePeer": "ok changed fenced gone",
	} {
		for code := range strings.FieldsSeq(codes) {
			require.NotZero(t, ends[command+" "+code], "%s %s\n%v", command, code, ends)
		}
	}
}
