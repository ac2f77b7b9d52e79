# Every setting of kith with its default. Environment variables override this
# file, and flags override both: auth.hs256_secret is KITH_AUTH_HS256_SECRET.
# Durations have a unit: 300ms, 30s, 10m, 24h.

node:
  name: n1                    # a-z 0-9 -; unique in a cluster, or omit it to derive it from the address
  listen: ":8080"             # public: WebSocket and HTTP
  admin: "127.0.0.1:9090"     # metrics, pprof, drain; keep it private
  admin_hosts: []             # host names accepted on the admin port, besides localhost
  data: ./data                # data directory; relative to this file
  public_url: ""              # the URL that clients use; "" = http:// followed by listen
  drain_within: 30s           # time limit for a graceful shutdown
  max_pause: 1s               # commands that waited through a longer pause of the process are refused
  https:                      # TLS without a proxy, for a single node; off without domain or cert_file
    listen: ":443"
    domain: ""                # request a certificate for this host name, accepting the authority's terms
    email: ""                 # optional contact for the authority
    directory: "https://acme-v02.api.letsencrypt.org/directory"
    cert_file: ""             # or PEM files, which are reloaded when they change
    key_file: ""

auth:
  hs256_secret: ""            # signs user tokens; at least 32 bytes: openssl rand -hex 32
  next_secret: ""             # also accepted, in the first round of a rotation
  old_secrets: []             # previous secrets, whose tokens remain valid
  audience: ""                # required aud claim, or several with commas; "" = not checked
  issuer: ""                  # required iss claim; "" = not checked
  jwks_url: ""                # an identity provider's public keys; needs audience and issuer
  api_keys: []                # keys for your backend, at least 16 bytes each; none = routes that need one are disabled
  auto_create: false          # create a user at the first connection with a valid token
  member_invites: false       # let users invite new users from the map page
  scoped_keys: []             # API keys with limited rights; see docs/backend.md
    # - key: …                # at least 16 bytes: openssl rand -hex 32
    #   scopes: [users]       # any of users, presence, rooms, devices, history.read, history.delete
  client_friends: true        # false = clients cannot request or accept friendships

gateway:
  origins: []                 # allowed browser origins, such as https://example.com
  max_frame_bytes: 65536      # maximum size of a client message
  fixes_per_s: 5              # sustained messages per second per user
  trusted_proxies: []         # addresses or ranges (10.0.0.0/8) whose X-Forwarded-For is trusted
  connects_per_s: 0           # new connections per second per node, burst 2×; 0 = as many as it can log in
  ip_connects_per_s: 20       # new connections per second per address, burst 5×; 0 = no limit
  max_ping: 55s               # the longest silence that a client may ask for; keep it below your proxy's idle timeout

presence:
  radius_m: 8047              # friends within this distance are shown; 8,047 m is 5 miles
  max_radius_m: 50000         # the largest radius that a client may request
  fix_interval: 30s           # how often clients are asked to send a fix
  stale_after: 10m            # a friend disappears after no fix or still for this long
  offline_grace: 30s          # a friend stays this long after the last connection closed
  mutual: true                # you see those with whom you share
  far: false                  # true: friends are visible at any distance
  last_known: 0s              # with far: how long offline friends keep their last position, such as 168h
  max_speed_mps: 100          # a fix that implies a higher speed is delayed; 0 = no check
  jump_hold: 1s               # length of that delay, unless the next fix confirms or contradicts the jump
  dwell: 3m                   # time inside a place before an arrival is announced; 0 = the first fix decides
  keep_arrivals: 0s           # how long arrivals and departures can be listed, such as 168h; 0 = they are not stored

strangers:                    # people who are not friends, if both opt in; see docs/privacy.md
  enabled: true               # allow users to opt in
  cell_m: 1000                # size of a cell: 1000, or 4000 for sparse areas
  radius_m: 2000              # maximum distance between their cells; 2000 means 6000 with cell_m 4000
  tick: 5m                    # how often the lists are updated
  rotate: 24h                 # how often a stranger's id changes
  min_people: 3               # people appear when at least this many are in a 1 km cell
  most: 100                   # maximum length of a list
  cells_per_day: 30           # 1 km cells from which one user may look per day
  match_share: opt_in         # how long an accepted greeting shares the area: opt_in for the sharer's own opt-in, or lasting
  replies: auto               # allow replies to greetings: true, false, or auto = as auth.client_friends

webhooks: []                  # endpoints notified when friends come near or leave; see docs/webhooks.md
  # - url: https://app.example.com/kith
  #   secret: whsec_…         # openssl rand -base64 32; two during a rotation: [NEW, OLD]
  #   events: [friend.near, friend.gone]
  #   private: false          # true = allow private addresses and http

push:                         # Web Push to the map page's browsers; see docs/push.md
  private_key: ""             # the same on all nodes: kith config push-key; "" = no push
  contact: ""                 # a mailto: or https: URL for push services; "" = node.public_url
  private: false              # true = allow endpoints with private addresses and http
  ntfy_server: ""             # allow the same for one ntfy server alone: http://HOST:PORT
  ntfy_daily: 200             # messages a day to ntfy.sh, after which only SOS messages are sent; 0 = no limit

feed:                         # live positions for other services; see docs/feed.md
  ring: []                    # fixed Redis servers: [redis://feed1:6379#s1, redis://feed2:6379#s2]
  etcd: []                    # or the etcd that holds a changeable ring: [http://etcd1:2379]

store:
  url: "sqlite:kith.db"       # a relative file is inside node.data; or postgres://USER:PASSWORD@HOST/DATABASE
  retention: 0                # how long fixes are kept; 0 = forever

history:
  enabled: true               # false = no fix is stored
  url: ""                     # a PostgreSQL database for history alone; "" = store.url
  archive_url: ""             # s3://BUCKET/PREFIX, with PostgreSQL; "" = no archive
  archive_after: 48h          # time from the end of a day (UTC) until it is archived

ui:
  enabled: true               # the map page at / of the public port
  tiles_url: ""               # map tiles, https://HOST/{z}/{x}/{y}.png; "" = outlines and a grid, no external requests
  tiles_attribution: ""       # the tile provider's attribution; required with tiles_url
  map_file: ""                # a PMTiles archive with a Protomaps basemap, instead of tiles_url; anyone can download it

log:
  level: info                 # debug, info, warn, error
  format: auto                # auto (text in a terminal, JSON elsewhere), text, json

# Without redis.url, the node runs alone and nothing below is used. Redis stores
# online users and their positions (the location cache), the running nodes (the
# registry), and rooms. A cluster needs Redis, PostgreSQL and cluster.secret.

redis:
  url: ""                     # redis://HOST:6379/0, rediss://…, sentinel://HOST:26379/MASTER/0
  cache_urls: []              # servers of the location cache; empty = use url; each may be PRIMARY|STANDBY
  stage: dev                  # part of every key

cluster:
  gossip: ":7946"             # membership, TCP and UDP
  link: ":7947"               # messages and calls between nodes, TCP
  advertise: ""               # IP address or DNS name for other nodes; "" = detected
  join: []                    # optional gossip addresses, HOST or HOST:PORT
  secret: ""                  # the same on all nodes: openssl rand -hex 32; "" = a single node
  old_secrets: []             # also accepted, while the secret is being changed
  moves_per_s: 0              # users that a node sends away per second; 0 = a drain adapts
  tick: 20ms                  # how long a busy node gathers messages; 0 = least latency, most CPU
  rebalance: true             # nodes with more than their share move users away

liveness:
  heartbeat: 5s
  ttl: 30s                    # a node pauses its rooms after this long without an acknowledged heartbeat
  stale: 45s                  # 1.5 times ttl, at least 6 heartbeats
  confirm: 60s                # delay between the two checks before a dead node's data is deleted
  lease: 90s                  # at least 3 times renew
  renew: 30s
  unknown: 5m                 # a silent node that is unknown to gossip counts as dead after this long
  grace: 50s                  # nothing is deleted for this long after a Redis outage
