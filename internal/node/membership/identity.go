package membership

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/node/config"
)

// Identity is what a node tells any caller that knows the cluster secret, member or not.
type Identity struct {
	Name     string
	Release  migration.Release // 0 = 0.6 or earlier
	Process  string            // random; recognizes an old address that now leads to the caller itself
	Epoch    uint64            // 0 = not registered yet
	Serving  bool              // Redis acknowledges its heartbeats
	Members  int               // that its gossip shows, itself included
	Database string            // the random id stored in its database
	Settings map[string]string // by configuration key; must be equal on all nodes
	Kinds    []Kind
	PushKey  string // see PushKey
	Problem  string // what keeps it from working, and what to do; "" = nothing
	Now      time.Time
	Skew     time.Duration `json:"-"` // by how much its clock is at least ahead (or behind) of the caller's

	Starting       bool     // it takes no users yet
	CallBackFailed bool     // see identityRequest
	WithoutUDP     []string // see cluster.Members.WithoutUDP
}

type identityRequest struct {
	// CallBack is the caller, if the node is to try both of the caller's ports before it answers.
	CallBack registry.Life `json:",omitzero"`
}

func newIdentity(cfg *config.Config, database []byte) Identity {
	return Identity{
		Name: cfg.Node.Name, Release: migration.Current, Process: rand.Text(), Database: hex.EncodeToString(database),
		Settings: SharedSettings(cfg), PushKey: PushKey(cfg),
	}
}

const identityCall peer.Call[identityRequest, Identity] = "identity"

// MaxSkew is the clock difference from which a node warns. The ticks of strangers
// tolerate about twice as much.
const MaxSkew = 2 * time.Second

// SharedSettings lists the settings on which nodes must agree. One node counts the people
// of a cell for all others, so a lower min_people there would weaken everyone's privacy.
func SharedSettings(cfg *config.Config) map[string]string {
	s := &cfg.Strangers
	return map[string]string{
		"strangers.enabled": fmt.Sprint(s.Enabled), "strangers.radius_m": fmt.Sprint(s.RadiusM),
		"strangers.tick": s.Tick.String(), "strangers.rotate": s.Rotate.String(),
		"strangers.min_people": fmt.Sprint(s.MinPeople), "strangers.most": fmt.Sprint(s.Most),
		"strangers.cells_per_day": fmt.Sprint(s.CellsPerDay),
	}
}

// PushKey returns a fingerprint of push.private_key, which may be empty.
func PushKey(cfg *config.Config) string {
	sum := sha256.Sum256([]byte(cfg.Push.PrivateKey.Reveal()))
	return hex.EncodeToString(sum[:8])
}

// OtherPushKey reports whether only one of the nodes has push.private_key, or the keys differ.
// That is no conflict, since a rolling restart must be able to set the key.
func (i *Identity) OtherPushKey(other *Identity) bool {
	return other.PushKey != i.PushKey
}

func (i *Identity) instance() model.Instance {
	return model.Instance{Name: i.Name, Epoch: i.Epoch}
}

// Mismatch returns why a node with this identity cannot join other, or nil.
func (i *Identity) Mismatch(other *Identity) error {
	if i.Database != other.Database {
		return fmt.Errorf("node %s uses a different database; set the same store.url on all nodes, or another redis.stage for a separate cluster", other.Name)
	}
	switch {
	case other.Release < migration.Current-1:
		return fmt.Errorf("node %s runs Kith %v or earlier; %s", other.Name, migration.Current-2, migration.UpgradeAdvice)
	case other.Release > migration.Current+1:
		return fmt.Errorf("node %s runs Kith %v, and this program is %v; use %v or later on this node", other.Name, other.Release, migration.Current, other.Release-1)
	}
	var faults []error
	for _, key := range slices.Sorted(maps.Keys(i.Settings)) {
		if here, there := i.Settings[key], other.Settings[key]; here != there {
			faults = append(faults, fmt.Errorf("%s is %s here and %s on node %s; set the same value, or stop all nodes to change it", key, here, there, other.Name))
		}
	}
	return errors.Join(append(faults, i.kindConflicts(other))...)
}

// WrongSecret is the error for a node with a different cluster.secret.
func WrongSecret(link string) error {
	return fmt.Errorf("the node at %s has a different cluster.secret; set the same one on all nodes, and list the previous one in cluster.old_secrets while you change it", link)
}

// Identify asks the node at a link address who it is. It always opens a new connection,
// since an old one does not show that the node still accepts any.
func Identify(ctx context.Context, c *cluster.Config, link string, now func() time.Time) (Identity, error) {
	return identify(ctx, c, link, now, identityRequest{})
}

func identify(ctx context.Context, c *cluster.Config, link string, now func() time.Time, request identityRequest) (Identity, error) {
	ctx, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	via := &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return cluster.Dial(ctx, c, link) },
	}
	sent := now()
	other, err := identityCall.Send(ctx, via, link, request)
	other.Skew = clockSkew(sent, other.Now, now())
	return other, err
}

// clockSkew is the least offset of a clock that showed theirs between sent and received.
// A slow call therefore never looks like skew.
func clockSkew(sent, theirs, received time.Time) time.Duration {
	return max(0, theirs.Sub(received)) + min(0, theirs.Sub(sent))
}

// answerIdentity answers identityCall.
func (o *Others) answerIdentity(ctx context.Context, request identityRequest) (Identity, error) {
	self := o.self
	if request.CallBack.Name != "" {
		self.CallBackFailed = !o.callBack(ctx, request.CallBack)
	}
	self.Starting, self.WithoutUDP = o.Starting(), o.WithoutUDP()
	self.Now, self.Members, self.Problem = o.ports.Now(), 1, o.ports.Problem()
	if why := o.WhyStarting(); why != "" {
		self.Problem = "it is starting, and " + why
	}
	for _, m := range o.Members.View().Others {
		if m.Here() {
			self.Members++
		}
	}
	if s := o.standing.Load(); s != nil {
		self.Epoch, self.Serving = s.Epoch, s.Phase == registry.Serving && !s.Draining
	}
	return self, nil
}

// callBack reports whether gossip shows a node, and this node reaches both of its ports.
func (o *Others) callBack(ctx context.Context, caller registry.Life) bool {
	m := o.View().Of(caller.Instance)
	return m != nil && m.Here() && o.answers(ctx, m.Instance, m.Link) && o.Members.Reaches(ctx, caller)
}

// answers reports whether the instance answers at a link address.
func (o *Others) answers(ctx context.Context, i model.Instance, link string) bool {
	other, err := Identify(ctx, &o.cfg, link, o.ports.Now)
	return err == nil && other.instance() == i
}
