package config

import (
	"time"

	"github.com/kith-nearby/kith/internal/node/nodename"
)

// Config is all that can be set. The koanf tags are the keys of the YAML file;
// an environment variable is KITH_ and the key in capitals with _ for the dots.
type Config struct {
	Node      Node      `koanf:"node"`
	Auth      Auth      `koanf:"auth"`
	Gateway   Gateway   `koanf:"gateway"`
	Presence  Presence  `koanf:"presence"`
	Strangers Strangers `koanf:"strangers"`
	// Webhooks are the services that are told who comes near whom; none = nobody is.
	Webhooks []Webhook `koanf:"webhooks"`
	Push     Push      `koanf:"push"`
	Feed     Feed      `koanf:"feed"`
	Store    Store     `koanf:"store"`
	History  History   `koanf:"history"`
	UI       UI        `koanf:"ui"`
	Log      Log       `koanf:"log"`
	Redis    Redis     `koanf:"redis"`
	Cluster  Cluster   `koanf:"cluster"`
	Liveness Liveness  `koanf:"liveness"`
}

// Node is this process.
type Node struct {
	// Name of the node, 1 to 64 characters of a-z 0-9 -; unique in a cluster.
	Name string `koanf:"name"`
	// Listen is the public address, HOST:PORT. Host empty = every interface,
	// port 0 = any free one.
	Listen string `koanf:"listen"`
	// Admin is the address of metrics, pprof and the operator's calls. Whoever
	// reaches it may drain the node.
	Admin string `koanf:"admin"`
	// AdminHosts are names by which the admin port may be called besides localhost and
	// addresses of loopback; "*" = any.
	AdminHosts []string `koanf:"admin_hosts"`
	// Data is the directory for what the node keeps; made if it is not there. Load
	// makes a relative one of a file relative to that file.
	Data string `koanf:"data"`
	// PublicURL is how clients reach the node, http(s)://…; "" = http://Listen.
	PublicURL string `koanf:"public_url"`
	// DrainWithin is the longest that a drain may take before the node ends
	// anyway. Clients are told to go over a third of it, at most 20s.
	DrainWithin time.Duration `koanf:"drain_within"`
	// MaxPause is how long the process may stand still before it refuses the commands
	// that waited meanwhile; 0 = the default.
	MaxPause time.Duration `koanf:"max_pause"`
	// HTTPS is a second public listener, with TLS.
	HTTPS HTTPS `koanf:"https"`
}

// Auth is who may come in.
type Auth struct {
	// HS256Secret signs user tokens; at least 32 bytes (RFC 7518, 3.2).
	HS256Secret Secret `koanf:"hs256_secret"`
	// NextSecret is accepted, but signs nothing, while nodes restart for a rotation; "" = none.
	NextSecret Secret `koanf:"next_secret"`
	// OldSecrets are earlier secrets, whose tokens are still taken.
	OldSecrets []Secret `koanf:"old_secrets"`
	// Audience must be in the aud of user tokens, and Issuer their iss; "" = not checked.
	// Commas separate several audiences, of which a token needs one.
	Audience string `koanf:"audience"`
	Issuer   string `koanf:"issuer"`
	// JWKSURL is an identity provider's set of public keys; "" = none.
	JWKSURL string `koanf:"jwks_url"`
	// APIKeys are the operator's, at least 16 bytes each; none = the operator's
	// calls are closed.
	APIKeys []Secret `koanf:"api_keys"`
	// AutoCreate makes a user with a valid token at the first connect.
	AutoCreate bool `koanf:"auto_create"`
	// ScopedKeys are API keys with limited rights.
	ScopedKeys []ScopedKey `koanf:"scoped_keys"`
	// ClientFriends lets clients request and accept friendships; nil = true.
	ClientFriends *bool `koanf:"client_friends"`
	// MemberInvites lets a signed-in browser invite new users, who become the inviter's friends.
	MemberInvites bool `koanf:"member_invites"`
}

// AllowsClientFriends reports whether clients may request and accept friendships.
func (a Auth) AllowsClientFriends() bool { return a.ClientFriends == nil || *a.ClientFriends }

// Gateway is the edge: sockets and HTTP.
type Gateway struct {
	// Origins are the browser origins let in ("https://example.com"); none =
	// only clients that send no Origin.
	Origins []string `koanf:"origins"`
	// MaxFrameBytes is the largest message of a client, 1 024 to 1 048 576.
	MaxFrameBytes int `koanf:"max_frame_bytes"`
	// FixesPerS is how many messages a second one user may send for long.
	FixesPerS float64 `koanf:"fixes_per_s"`
	// TrustedProxies are addresses and ranges ("10.0.0.0/8") of proxies whose
	// X-Forwarded-For is believed; none = the peer is the client.
	TrustedProxies []string `koanf:"trusted_proxies"`
	// ConnectsPerS is how many new connections a second the node takes, twice as
	// many at once; 0 = as many as it can log in.
	ConnectsPerS float64 `koanf:"connects_per_s"`
	// IPConnectsPerS is the same for one address (IPv6: one /64), five times as
	// many at once; 0 = no limit. Loopback has none.
	IPConnectsPerS float64 `koanf:"ip_connects_per_s"`
	// MaxPing is the longest silence before a ping that a client may ask for, 1 s to 5 min;
	// 0 = the default. Keep it below the idle timeout of every proxy.
	MaxPing time.Duration `koanf:"max_ping"`
}

// Presence is the rules of who is seen.
type Presence struct {
	// RadiusM is how near a friend must be to be shown, metres, if the client
	// does not say; 8 047 m are 5 miles.
	RadiusM float64 `koanf:"radius_m"`
	// MaxRadiusM is the most that a client may ask for, metres; at most 120 000.
	MaxRadiusM float64 `koanf:"max_radius_m"`
	// FixInterval is how often clients are asked to send a fix.
	FixInterval time.Duration `koanf:"fix_interval"`
	// StaleAfter is how long a user is shown after the last fix or still.
	StaleAfter time.Duration `koanf:"stale_after"`
	// OfflineGrace is how long a user stays after the last connection closed;
	// 0 = gone at once.
	OfflineGrace time.Duration `koanf:"offline_grace"`
	// Mutual: a user sees only those friends with whom they themselves share.
	Mutual bool `koanf:"mutual"`
	// Far: friends who share are visible at any distance, not only within the radius.
	Far bool `koanf:"far"`
	// LastKnown is how long after their last report friends who are offline or
	// stale stay in the far list; 0 = not at all. It has no effect without Far.
	LastKnown time.Duration `koanf:"last_known"`
	// MaxSpeedMPS in m/s: a fix that would need more is held for JumpHold, in case
	// the next one says that it was a mistake; 0 = every fix is believed at once.
	MaxSpeedMPS float64 `koanf:"max_speed_mps"`
	// JumpHold is how long such a fix is held; 0 = every fix is believed at once.
	JumpHold time.Duration `koanf:"jump_hold"`
	// Dwell is how long a user must be inside a place to arrive; 0 = the first fix decides.
	Dwell time.Duration `koanf:"dwell"`
	// KeepArrivals is how long arrivals and departures can be listed; 0 = they are not stored.
	KeepArrivals time.Duration `koanf:"keep_arrivals"`
}

// Strangers is how people see each other who are no friends.
type Strangers struct {
	// Enabled lets users turn it on for themselves.
	Enabled bool `koanf:"enabled"`
	// CellM is the side of a privacy cell in metres: 1000, or 4000 for sparse areas; 0 = 1000.
	CellM int `koanf:"cell_m"`
	// RadiusM is how far cells may be apart whose people are shown to each other, metres;
	// 1 000 to 8 000. See Radius.
	RadiusM float64 `koanf:"radius_m"`
	// Tick is how often what is shown changes. If it is less than 5m, what friends see
	// changes as often who have `area`.
	Tick time.Duration `koanf:"tick"`
	// Rotate is how long somebody is shown under the same id; at least a tick.
	Rotate time.Duration `koanf:"rotate"`
	// MinPeople: of a square kilometre with fewer people nobody is shown. Only for
	// trying is it less than 3.
	MinPeople int `koanf:"min_people"`
	// Most is how many people one user is shown.
	Most int `koanf:"most"`
	// CellsPerDay is from how many square kilometres one user may look in a day.
	CellsPerDay int `koanf:"cells_per_day"`
	// MatchShare is how long a friendship that follows a greeting shares the area: "opt_in" for
	// the sharer's own opt-in, or "lasting"; "" = "opt_in".
	MatchShare string `koanf:"match_share"`
	// Replies lets strangers reply to greetings; nil, written "auto", = as auth.client_friends.
	Replies *bool `koanf:"replies"`
}

// AllowsReplies reports whether strangers may reply to greetings.
func (c *Config) AllowsReplies() bool {
	if c.Strangers.Replies == nil {
		return c.Auth.AllowsClientFriends()
	}
	return *c.Strangers.Replies
}

const defaultStrangersRadius, wideStrangersRadius = 2000, 6000

// Wide reports whether privacy cells have the larger size.
func (s *Strangers) Wide() bool { return s.CellM == 4000 }

// Radius is RadiusM, whose default means 6 000 with the larger cells. RadiusM itself must not
// change with CellM: nodes that differ in it cannot form a cluster.
func (s *Strangers) Radius() float64 {
	if s.Wide() && s.RadiusM == defaultStrangersRadius {
		return wideStrangersRadius
	}
	return s.RadiusM
}

// Store is where users and history are kept.
type Store struct {
	// URL is sqlite:FILE, where a relative FILE is inside node.data, or postgres://….
	URL string `koanf:"url"`
	// Retention is how long fixes are kept; 0 = for ever.
	Retention time.Duration `koanf:"retention"`
}

// UI is the map page on the public port.
type UI struct {
	// Enabled serves it.
	Enabled bool `koanf:"enabled"`
	// TilesURL is where the page's map tiles come from, https://… with {z}, {x}
	// and {y}; "" = none: outlines of the land and a grid, and the page loads
	// nothing from elsewhere. Whoever serves the tiles learns where users look.
	TilesURL string `koanf:"tiles_url"`
	// TilesAttribution is what the map says of the source of its tiles.
	TilesAttribution string `koanf:"tiles_attribution"`
	// MapFile is a PMTiles archive with a Protomaps basemap, which the node serves to anyone and the
	// page draws; "" = none. It excludes TilesURL.
	MapFile string `koanf:"map_file"`
}

// Log is what the node says on stderr.
type Log struct {
	// Level is the least that is printed: debug, info, warn or error.
	Level string `koanf:"level"`
	// Format is text, json, or auto: text in a terminal, JSON elsewhere.
	Format string `koanf:"format"`
}

// Redis keeps the registry of instances, the lease of the reaper, rooms, and the
// location cache.
type Redis struct {
	// URL of the liveness and room keys: redis://…, rediss://… (TLS), or
	// sentinel://HOST:PORT/MASTER/DB?sentinel=HOST:PORT; a node of a Redis Cluster
	// will do. "" = memory-only mode: no Redis, no reaper.
	URL string `koanf:"url"`
	// CacheURLs are the servers of the location cache, over which users are spread;
	// none = URL. Each may have a standby, which takes over when it fails:
	// redis://ONE|redis://STANDBY. #NAME at the end names the share of users, so
	// that it stays when the address changes.
	CacheURLs []string `koanf:"cache_urls"`
	// Stage is part of every key: 1 to 32 characters of a-z 0-9 -.
	Stage string `koanf:"stage"`
}

// Cluster is how nodes connect to each other.
type Cluster struct {
	// Gossip is the listen address for membership, TCP and UDP.
	Gossip string `koanf:"gossip"`
	// Link is the listen address for messages and calls between nodes, TCP.
	Link string `koanf:"link"`
	// Advertise is the IP address or DNS name at which other nodes reach both ports;
	// "" = the listen address, or else the address from which this node reaches Redis.
	Advertise string `koanf:"advertise"`
	// Join lists gossip addresses, HOST or HOST:PORT, to try besides those in Redis.
	Join []string `koanf:"join"`
	// Secret encrypts and authenticates all traffic between nodes; "" = a single node.
	Secret Secret `koanf:"secret"`
	// OldSecrets are accepted as well, while the secret is being changed.
	OldSecrets []Secret `koanf:"old_secrets"`
	// MovesPerS is how many users a node sends to others per second when it drains or
	// rebalances. A drain exceeds it only to end within node.drain_within. 0 = a drain
	// runs as fast as the other nodes allow, and rebalancing moves 200.
	MovesPerS int `koanf:"moves_per_s"`
	// Rebalance makes a node with more than its share of users move some away, and send
	// new clients to other nodes during a drain.
	Rebalance bool `koanf:"rebalance"`
	// Tick is how long a busy node gathers clients' messages, 0 to 50 ms. Those of one tick
	// share a wake-up, and a batch for each other node.
	Tick time.Duration `koanf:"tick"`
}

// Liveness is how a dead node is told from a slow one. Not used in memory-only
// mode.
type Liveness struct {
	// Heartbeat is how often an instance says that it lives.
	Heartbeat time.Duration `koanf:"heartbeat"`
	// TTL is how long an instance may serve rooms without an acknowledged heartbeat.
	TTL time.Duration `koanf:"ttl"`
	// Stale is the age of a heartbeat from which on an instance is suspected:
	// 1.5 × TTL, at least 6 heartbeats, and more than TTL and a heartbeat.
	Stale time.Duration `koanf:"stale"`
	// Confirm is the time between the two looks that a verdict needs.
	Confirm time.Duration `koanf:"confirm"`
	// Lease is how long one leads the reaping; at least 3 × Renew.
	Lease time.Duration `koanf:"lease"`
	// Renew is how often the leader renews the lease.
	Renew time.Duration `koanf:"renew"`
	// Unknown is when one of whom gossip knows nothing counts as dead.
	Unknown time.Duration `koanf:"unknown"`
	// Grace is how long nothing is deleted after an outage or a loss of data of Redis.
	Grace time.Duration `koanf:"grace"`
}

// Default returns the settings of a node for which nothing is set.
func Default() Config {
	return Config{
		Node: Node{Name: nodename.Default, Listen: ":8080", Admin: "127.0.0.1:9090", AdminHosts: []string{}, Data: "./data", DrainWithin: 30 * time.Second, MaxPause: time.Second, HTTPS: defaultHTTPS()},
		Auth: Auth{OldSecrets: []Secret{}, APIKeys: []Secret{}, ScopedKeys: []ScopedKey{}, ClientFriends: new(true)},
		Gateway: Gateway{
			Origins: []string{}, MaxFrameBytes: 65536, FixesPerS: 5,
			TrustedProxies: []string{}, IPConnectsPerS: 20, MaxPing: 55 * time.Second,
		},
		Presence: Presence{
			RadiusM: 8047, MaxRadiusM: 50_000, FixInterval: 30 * time.Second,
			StaleAfter: 10 * time.Minute, OfflineGrace: 30 * time.Second, Mutual: true, MaxSpeedMPS: 100, JumpHold: time.Second,
			Dwell: 3 * time.Minute,
		},
		Strangers: Strangers{
			Enabled: true, CellM: 1000, RadiusM: defaultStrangersRadius, Tick: 5 * time.Minute, Rotate: 24 * time.Hour, MinPeople: 3, Most: 100, CellsPerDay: 30,
			MatchShare: "opt_in",
		},
		Webhooks: []Webhook{},
		Push:     Push{NtfyDaily: 200},
		Feed:     Feed{Ring: []string{}, Etcd: []string{}},
		Store:    Store{URL: "sqlite:kith.db"},
		History:  History{Enabled: new(true), ArchiveAfter: 48 * time.Hour},
		UI:       UI{Enabled: true},
		Log:      Log{Level: "info", Format: "auto"},
		Redis:    Redis{CacheURLs: []string{}, Stage: "dev"},
		Cluster:  Cluster{Gossip: ":7946", Link: ":7947", Join: []string{}, OldSecrets: []Secret{}, Rebalance: true, Tick: 20 * time.Millisecond},
		Liveness: Liveness{
			Heartbeat: 5 * time.Second, TTL: 30 * time.Second, Stale: 45 * time.Second, Confirm: time.Minute,
			Lease: 90 * time.Second, Renew: 30 * time.Second, Unknown: 5 * time.Minute, Grace: 50 * time.Second,
		},
	}
}
