# Every setting of kith with its default. Environment variables win over this
# file and flags win over both: auth.hs256_secret is KITH_AUTH_HS256_SECRET.
# Durations have a unit: 300ms, 30s, 10m, 24h.

node:
  name: n1                    # a-z 0-9 -; unique in a cluster, or omit it to derive it from the address
  listen: ":8080"             # public: WebSocket and HTTP
  admin: "127.0.0.1:9090"     # metrics, pprof, drain; keep it private
  admin_hosts: []             # names by which admin may be called besides localhost
  data: ./data                # directory for what the node keeps; relative to this file
  public_url: ""              # how clients reach it; "" = http:// and listen
  drain_within: 30s           # the longest that a stop may take

auth:
  hs256_secret: ""            # signs user tokens; at least 32 bytes: openssl rand -hex 32
  old_secrets: []             # earlier ones, whose tokens still hold
  audience: ""                # what aud of a token must have; "" = not checked
  issuer: ""                  # what iss must be; "" = not checked
  jwks_url: ""                # an identity provider's keys (RS256, ES256); needs audience and issuer
  api_keys: []                # the operator's keys, at least 16 bytes each; none = closed
  auto_create: false          # make a user at the first connect with a valid token

gateway:
  origins: []                 # browser origins let in, such as https://example.com
  max_frame_bytes: 65536      # the largest message of a client
  fixes_per_s: 5              # messages of one user, for long
  trusted_proxies: []         # addresses or ranges (10.0.0.0/8) whose X-Forwarded-For is believed
  connects_per_s: 500         # new connections of the node, twice as many at once; 0 = no limit
  ip_connects_per_s: 20       # of one address, five times as many at once; 0 = no limit

presence:
  radius_m: 8047              # a friend this near is shown; 8 047 m are 5 miles
  max_radius_m: 50000         # the most a client may ask for
  fix_interval: 30s           # how often clients are asked to send a fix
  stale_after: 10m            # a friend disappears after no fix or still for this long
  offline_grace: 30s          # a friend stays this long after the last connection closed
  mutual: true                # you see those with whom you share
  far: false                  # true: friends are visible at any distance
  max_speed_mps: 100          # a greater leap is held for a while; 0 = believe every fix
  jump_hold: 1s               # for how long, unless the next fix confirms or contradicts it

strangers:                    # people who are no friends, if both turn it on; docs/privacy.md
  enabled: true               # let users turn it on for themselves
  radius_m: 2000              # how far their square kilometres may be apart
  tick: 5m                    # how often what is shown changes
  rotate: 24h                 # how long somebody is shown under the same id
  min_people: 3               # of a square kilometre with fewer people nobody is shown
  most: 100                   # people whom one user is shown
  cells_per_day: 30           # square kilometres from which one user may look in a day

webhooks: []                  # services that are told who comes near whom; see docs/webhooks.md
  # - url: https://app.example.com/kith
  #   secret: whsec_…         # openssl rand -base64 32; two during a rotation: [NEW, OLD]
  #   events: [friend.near, friend.gone]
  #   private: false          # true = an address of a private network, and http

feed:                         # live positions for other services; see docs/feed.md
  ring: []                    # fixed Redis servers: [redis://feed1:6379#s1, redis://feed2:6379#s2]
  etcd: []                    # or the etcd that holds a changeable ring: [http://etcd1:2379]

store:
  url: "sqlite:kith.db"       # a relative file is inside node.data; or postgres://USER:PASSWORD@HOST/DATABASE
  retention: 0                # how long fixes are kept; 0 = for ever

ui:
  enabled: true               # the map page at / of the public port
  tiles_url: ""               # map tiles, https://HOST/{z}/{x}/{y}.png; "" = outlines and a grid, nothing from elsewhere
  tiles_attribution: ""       # what the map says of their source; needed with tiles_url

log:
  level: info                 # debug, info, warn, error
  format: auto                # auto (text in a terminal, JSON elsewhere), text, json

# Without a redis the node runs in memory-only mode, and nothing below is used.
# With one it keeps there who is online and where (the location cache), itself
# (the registry), and rooms. A cluster needs Redis, PostgreSQL and cluster.secret.

redis:
  url: ""                     # redis://HOST:6379/0, rediss://…, sentinel://HOST:26379/MASTER/0
  cache_urls: []              # servers of the location cache; none = url; ONE|STANDBY
  stage: dev                  # part of every key

cluster:
  gossip: ":7946"             # membership, TCP and UDP
  link: ":7947"               # messages and calls between nodes, TCP
  advertise: ""               # IP address or DNS name for other nodes; "" = detected
  join: []                    # optional gossip addresses, HOST or HOST:PORT
  secret: ""                  # the same on all nodes: openssl rand -hex 32; "" = a single node
  old_secrets: []             # also accepted, while the secret is being changed

liveness:
  heartbeat: 5s
  ttl: 30s                    # without an acknowledged beat for so long a node pauses its rooms
  stale: 45s                  # 1.5 times ttl, at least 6 heartbeats
  confirm: 60s                # between the two looks before anything is deleted
  lease: 90s                  # at least 3 times renew
  renew: 30s
  unknown: 5m                 # when one of whom gossip knows nothing counts as dead
  grace: 50s                  # nothing is deleted for so long after an outage of redis
