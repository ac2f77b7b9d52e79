package redisbridge

import (
	"strings"

	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// keys spells every key and channel of one stage. Nothing else does. All begin
// with "kith:<stage>:". Those of liveness and rooms go on with the hash tag
// {live}, so that a script may touch any of them in a Redis Cluster; those of
// users do not, they spread.
//
//	key                                  type, TTL             what
//	user:<public id>                     string JSON, 600 s+   location cache and directory (cache.go)
//	cache:shard                          hash, none            of a cache server: marker of its data, term (standby.go), last rollback (cache_rollback.go)
//	cache:trial                          string, 60 s          of a cache server: what a trial wrote (cache_work.go)
//	{live}:instance:<name>               hash, none            registry: epoch, boot, state, seq, public, link, gossip
//	{live}:epoch                         string, none          greatest epoch that any instance or room was given
//	{live}:instances                     zset, none            name#epoch, scored with the TIME of its last beat in ms
//	{live}:instance:<name#epoch>         string, ttl           there while it beats; for people and their tools
//	{live}:instance:<name#epoch>:rooms   set, none             index: rooms stamped with it
//	{live}:instance:<name#epoch>:peers   set, none             index: room/peer stamped with it
//	{live}:room:<id>                     hash, none            owner (the stamp), epoch, made, meta, released
//	{live}:roomInstance:<id>             string, 2 × stale     hint: who owns it; that it lapsed means nothing
//	{live}:roomPeers:<id>                hash, none            peer → version, guest and owner (its stamp)
//	{live}:roomGuests:<id>               hash, none            guest → peer
//	{live}:guestState:<id>               hash, none            guest → data
//	{live}:reaper:leader                 string, lease         token of whoever leads
//	{live}:reaper:epoch                  string, none          its term
//	{live}:tombstones                    zset, none            name#epoch, scored with TIME; Bury drops old ones
//	{live}:marker                        string, none          gone = data was lost
//	{live}:observed:<name#epoch>         string, as published  what its gossip shows
//	{live}:left                          stream, MAXLEN ~      departures that the reaper wrote
//
// Only the location feed has channels; see FeedChannels. Nodes talk to each other over links.
type keys struct {
	prefix string // "kith:<stage>:"
	live   string // prefix and tag
}

func newKeys(stage string) keys {
	prefix := "kith:" + stage + ":"
	return keys{prefix: prefix, live: prefix + "{live}:"}
}

// FeedChannels names the pub/sub channels of a stage's location feed.
type FeedChannels struct {
	User  string // prefix of a user's channel; the public id follows
	Cell  string // prefix of a cell's channel; the geohash follows
	Check string // gets an empty message when a server's permissions are checked
}

// NewFeedChannels returns the channel names of a stage.
func NewFeedChannels(stage string) FeedChannels {
	prefix := newKeys(stage).prefix
	return FeedChannels{User: prefix + "loc:", Cell: prefix + "cell:", Check: prefix + "check"}
}

func (k keys) user(id presence.PublicID) string { return k.prefix + userPrefix + string(id) }

// appendUser appends what user returns.
func (k keys) appendUser(b []byte, id presence.PublicID) []byte {
	return append(append(append(b, k.prefix...), userPrefix...), id...)
}

func (k keys) cacheShard() string { return k.prefix + "cache:shard" }
func (k keys) cacheTrial() string { return k.prefix + "cache:trial" }

const (
	userPrefix     = "user:"
	instancePrefix = "instance:"
	roomsSuffix    = ":rooms"
	peersSuffix    = ":peers"
)

func (k keys) registry(name string) string { return k.live + instancePrefix + name }
func (k keys) instances() string           { return k.live + "instances" }
func (k keys) epoch() string               { return k.live + "epoch" }

func (k keys) heartbeat(i model.Instance) string { return k.live + instancePrefix + i.String() }

func (k keys) roomsOf(i model.Instance) string { return k.heartbeat(i) + roomsSuffix }
func (k keys) peersOf(i model.Instance) string { return k.heartbeat(i) + peersSuffix }

func (k keys) room(id presence.RoomID) string       { return k.live + "room:" + string(id) }
func (k keys) pin(id presence.RoomID) string        { return k.live + "roomInstance:" + string(id) }
func (k keys) peers(id presence.RoomID) string      { return k.live + "roomPeers:" + string(id) }
func (k keys) guests(id presence.RoomID) string     { return k.live + "roomGuests:" + string(id) }
func (k keys) guestState(id presence.RoomID) string { return k.live + "guestState:" + string(id) }

// all are the keys of a room, the row first.
func (k keys) all(id presence.RoomID) []string {
	return []string{k.room(id), k.pin(id), k.peers(id), k.guests(id), k.guestState(id)}
}

func (k keys) leader() string     { return k.live + "reaper:leader" }
func (k keys) term() string       { return k.live + "reaper:epoch" }
func (k keys) tombstones() string { return k.live + "tombstones" }
func (k keys) marker() string     { return k.live + "marker" }
func (k keys) left() string       { return k.live + "left" }

func (k keys) observed(i model.Instance) string { return k.live + "observed:" + i.String() }

// everything is a pattern of SCAN: all keys with the tag.
func (k keys) everything() string { return escapeGlob(k.live) + "*" }

// escapeGlob makes s stand for itself in a pattern.
func escapeGlob(s string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(s)
}

// found is what a key says by its name.
type found struct {
	room  presence.RoomID
	name  string         // of the registry
	index model.Instance // that has an index set
}

// parse reads a key with the tag. A key that names neither a room, nor an
// instance's entry, nor an index gives the zero value.
func (k keys) parse(key string) found {
	rest, ok := strings.CutPrefix(key, k.live)
	if !ok {
		return found{}
	}
	family, id, _ := strings.Cut(rest, ":")
	switch family {
	case "room", "roomPeers", "roomGuests", "guestState":
		room := presence.RoomID(id)
		if _, err := presence.ParseRoomID(followlink.ID(room)); err != nil {
			return found{}
		}
		return found{room: room}
	case "instance":
		return parseInstanceKey(id)
	}
	return found{}
}

func parseInstanceKey(id string) found {
	if !strings.Contains(id, "#") {
		return found{name: id}
	}
	owner, ok := strings.CutSuffix(id, roomsSuffix)
	if !ok {
		if owner, ok = strings.CutSuffix(id, peersSuffix); !ok {
			return found{} // the heartbeat, which lapses by itself
		}
	}
	instance, err := model.ParseInstance(owner)
	if err != nil {
		return found{}
	}
	return found{index: instance}
}
