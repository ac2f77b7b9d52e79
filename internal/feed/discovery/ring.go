package discovery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	// rereadInterval bounds how long a silently broken watch can hide a change. A member that
	// has lost its leader takes several seconds to cancel a watch, and a frozen one never does.
	rereadInterval = time.Second
	retryInterval  = 250 * time.Millisecond
	// maxVersions is how many versions of the key Load searches for a valid ring.
	maxVersions = 16
)

var (
	// ErrNoRing means that the ring's key does not exist.
	ErrNoRing = errors.New("etcd has no ring")
	// ErrConflict means that the ring was written after it had been read.
	ErrConflict = errors.New("another command or a takeover changed the ring; check kith feed ring status and try again")
)

// Stored is the state of the ring's key.
type Stored struct {
	Ring     ring.Ring // the newest valid version; without slots if there is none
	Revision int64     // of the key's last write; 0 = it does not exist
	Problem  error     // why the key's current value is unusable; nil = it is Ring

	readAt int64 // etcd's revision at the time of reading
}

func (e *Etcd) ringKey() string { return "/kith/" + e.stage + "/config/pub_sub_ring" }

// Load reads the ring. Behind an invalid value it looks for an earlier version, so that a
// process that starts now agrees with those that refused the value.
func (e *Etcd) Load(ctx context.Context) (s Stored, err error) {
	err = e.do(ctx, func(ctx context.Context, client *clientv3.Client) error {
		reply, err := client.Get(ctx, e.ringKey())
		if err != nil {
			return err
		}
		if s = (Stored{readAt: reply.Header.Revision}); len(reply.Kvs) == 0 {
			s.Problem = fmt.Errorf("%w for stage %s; create one with kith feed ring add redis://HOST", ErrNoRing, e.stage)
			return nil
		}
		s.Revision = reply.Kvs[0].ModRevision
		if s.Ring, err = ring.Decode(reply.Kvs[0].Value); err == nil {
			return nil
		}
		s.Problem = fmt.Errorf("the value of %s is invalid and is ignored: %w", e.ringKey(), err)
		s.Ring, err = e.validBefore(ctx, client, s.Revision)
		return err
	})
	return s, err
}

func (e *Etcd) validBefore(ctx context.Context, client *clientv3.Client, revision int64) (ring.Ring, error) {
	for range maxVersions {
		reply, err := client.Get(ctx, e.ringKey(), clientv3.WithRev(revision-1))
		if errors.Is(err, rpctypes.ErrCompacted) {
			break
		}
		if err != nil || len(reply.Kvs) == 0 {
			return ring.Ring{}, err
		}
		if r, err := ring.Decode(reply.Kvs[0].Value); err == nil {
			return r, nil
		}
		revision = reply.Kvs[0].ModRevision
	}
	return ring.Ring{}, nil
}

// Swap stores a valid ring if the key is still at revision, and returns the new revision.
// Otherwise it returns ErrConflict.
func (e *Etcd) Swap(ctx context.Context, revision int64, r ring.Ring) (int64, error) {
	if err := r.Validate(); err != nil {
		return 0, err
	}
	var written int64
	key, value, attempts := e.ringKey(), string(r.Encode()), 0
	err := e.do(ctx, func(ctx context.Context, client *clientv3.Client) error {
		attempts++
		reply, err := client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", revision)).
			Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key)).Commit()
		if err != nil {
			return err
		}
		if reply.Succeeded {
			written = reply.Header.Revision
		} else if found := reply.Responses[0].GetResponseRange().Kvs; attempts > 1 && len(found) == 1 && string(found[0].Value) == value {
			written = found[0].ModRevision // an earlier attempt succeeded, but its reply was lost
		}
		return nil
	})
	if err == nil && written == 0 {
		err = ErrConflict
	}
	return written, err
}

// Move announces a ring, gives subscribers the time over to subscribe to its servers, and
// then stores it. If ctx ends meanwhile, Move withdraws the announcement.
func (e *Etcd) Move(ctx context.Context, from Stored, to ring.Ring, over time.Duration) (int64, error) {
	if over == 0 {
		return e.Swap(ctx, from.Revision, to)
	}
	announced := from.Ring
	announced.Next, announced.MoveMS = to.Slots, over.Milliseconds()
	// Cancelling a write would leave its outcome unknown.
	writing := context.WithoutCancel(ctx)
	revision, err := e.Swap(writing, from.Revision, announced)
	if err != nil {
		return 0, err
	}
	if task.Pause(ctx, over) {
		return e.Swap(writing, revision, to)
	}
	_, err = e.Swap(writing, revision, from.Ring.Settled())
	return 0, errors.Join(errors.New("interrupted; no channel was moved"), err)
}

// Watch calls update with the state of the key: at once, after each change, and every
// second, until ctx ends. While etcd is unreachable, only Problem is set.
func (e *Etcd) Watch(ctx context.Context, update func(Stored)) {
	for ctx.Err() == nil {
		if err := e.watchUntilBroken(ctx, update); err != nil && ctx.Err() == nil {
			update(Stored{Problem: err})
		}
		task.Pause(ctx, retryInterval)
	}
}

// watchUntilBroken keeps one watch open, because each new one repeats the login. Events only
// trigger a read, so compaction and missed events need no special handling.
func (e *Etcd) watchUntilBroken(ctx context.Context, update func(Stored)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var events clientv3.WatchChan
	for readAt := int64(0); ; {
		s, err := e.Load(ctx)
		if err != nil || s.readAt < readAt { // the watch would be ahead of an etcd restored from a backup
			return err
		}
		update(s)
		if readAt = s.readAt; events == nil {
			client, err := e.connect(requestTimeout)
			if err != nil {
				return err
			}
			stalled := time.AfterFunc(requestTimeout, cancel)
			events = client.Watch(clientv3.WithRequireLeader(ctx), e.ringKey(), clientv3.WithRev(readAt+1))
			stalled.Stop()
		}
		select {
		case reply := <-events:
			if len(reply.Events) == 0 {
				return nil
			}
		case <-time.After(rereadInterval):
		case <-ctx.Done():
			return nil
		}
	}
}
