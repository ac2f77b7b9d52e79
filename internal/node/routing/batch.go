package routing

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/work/together"
)

// handOversCall ends sessions. It takes a list of handOverRequest, and returns one of handedOver.
// Both are CBOR, since JSON refuses positions.
const handOversCall peer.BinaryCall = "hand-overs"

// handOversWithin is how long a batch waits for a slow user. The others still arrive within takeTimeout.
const handOversWithin = 3 * time.Second

var errMalformedHandOvers = errors.New("malformed hand-overs")

// handedOver is the outcome for one user.
type handedOver struct {
	Transfer *transfer // nil = the user had no session
	Failed   bool      // the session may still run
}

// oldHome is the way to a node from which this one takes users.
type oldHome = together.Queue[handOverRequest, fetched]

type fetched struct {
	transfer *transfer
	err      error
}

// askHandOver ends a session at its home, in one call with those of concurrent claims.
// It returns nil if there was none.
func (r *Router) askHandOver(ctx context.Context, home *cluster.Member, q handOverRequest) (*transfer, error) {
	f, err := r.oldHomes[home.Node].Do(ctx, q, func(ctx context.Context, all []handOverRequest) []fetched {
		return r.fetchAll(ctx, home.Node, all)
	})
	return f.transfer, errors.Join(err, f.err)
}

func (r *Router) fetchAll(ctx context.Context, node mesh.Node, all []handOverRequest) []fetched {
	replies, err := r.postHandOvers(ctx, node, all)
	if err != nil {
		return slices.Repeat([]fetched{{err: err}}, len(all))
	}
	results := make([]fetched, len(all))
	for i, reply := range replies {
		if reply.Failed {
			results[i].err = ErrMoving
		} else if reply.Transfer != nil {
			reply.Transfer.unpack()
			results[i].transfer = reply.Transfer
		}
	}
	return results
}

func (r *Router) postHandOvers(ctx context.Context, node mesh.Node, all []handOverRequest) (replies []handedOver, err error) {
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	data, err := cbor.Marshal(all)
	if err != nil {
		return nil, err
	}
	if data, err = handOversCall.Ask(ctx, r.Peers, node, data); err != nil {
		return nil, err
	}
	if cbor.Unmarshal(data, &replies) != nil || len(replies) != len(all) {
		return nil, errMalformedHandOvers
	}
	return replies, nil
}

func (r *Router) answerHandOvers(ctx context.Context, data []byte) ([]byte, error) {
	var all []handOverRequest
	if cbor.Unmarshal(data, &all) != nil || len(all) > together.MaxBatch {
		return nil, errMalformedHandOvers
	}
	ctx, cancel := context.WithTimeout(ctx, handOversWithin)
	defer cancel()
	replies := make([]handedOver, len(all))
	var users sync.WaitGroup
	for i, q := range all {
		users.Go(func() {
			t, err := r.handOver(ctx, q)
			if t != nil {
				t.pack()
			}
			replies[i] = handedOver{Transfer: t, Failed: err != nil}
		})
	}
	users.Wait()
	r.Cache.Flush() // a late write of these sessions could outlive the next ones
	return cbor.Marshal(replies)
}
