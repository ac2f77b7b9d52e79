package config

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/registry"
)

const example = "../../configs/kith.example.yaml"

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kith.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestG4_TheExampleNamesEveryKeyAndEqualsDefault(t *testing.T) {
	c, origin, err := Load(Sources{File: example})
	require.NoError(t, err)
	c.Node.Data = Default().Node.Data // G6
	require.Equal(t, Default(), c)
	for _, e := range schema {
		require.Equal(t, "file "+example, origin[e.key], e.key)
	}
}

func TestAListOfAudiencesIsJoined(t *testing.T) {
	c, _, err := Load(Sources{File: write(t, "auth: {audience: [web-app, ios-app]}")})
	require.NoError(t, err)
	require.Equal(t, "web-app,ios-app", c.Auth.Audience)
	for _, list := range []string{"[]", `[""]`, "[web-app, 7]", "[[web-app]]"} {
		_, _, err := Load(Sources{File: write(t, "auth: {audience: "+list+"}")})
		require.ErrorContains(t, err, "auth.audience", list)
	}
}

func TestLaterSourcesWin(t *testing.T) {
	file := write(t, "node: {name: from-file, listen: ':1', admin: ':2'}\npresence: {stale_after: 300ms}\n")
	c, origin, err := Load(Sources{
		File:  file,
		Env:   []string{"KITH_NODE_LISTEN=:3", "KITH_NODE_ADMIN=:4", "KITH_NODE_DATA=", "OTHER=1", "KITH_GATEWAY_ORIGINS=https://a.example, https://b.example"},
		Flags: map[string]string{"node.admin": ":5", "auth.auto_create": "true", "presence.radius_m": "1200.5"},
	})
	require.NoError(t, err)
	require.Equal(t, "from-file", c.Node.Name)
	require.Equal(t, ":3", c.Node.Listen)
	require.Equal(t, ":5", c.Node.Admin)
	require.Equal(t, "./data", c.Node.Data, "an empty variable counts as not set")
	require.Equal(t, []string{"https://a.example", "https://b.example"}, c.Gateway.Origins)
	require.Equal(t, 300*time.Millisecond, c.Presence.StaleAfter)
	require.True(t, c.Auth.AutoCreate)
	require.InDelta(t, 1200.5, c.Presence.RadiusM, 0)
	require.Equal(t, "file "+file, origin["node.name"])
	require.Equal(t, "env KITH_NODE_LISTEN", origin["node.listen"])
	require.Equal(t, "flag --node.admin", origin["node.admin"])
	require.Equal(t, "default", origin["node.data"])
}

func TestG6_DataIsBesideTheFile(t *testing.T) {
	file := write(t, "node: {data: ./data}\n")
	beside := filepath.Join(filepath.Dir(file), "data")
	for _, from := range []string{t.TempDir(), filepath.Dir(file)} {
		t.Chdir(from)
		c, _, err := Load(Sources{File: file})
		require.NoError(t, err)
		require.Equal(t, beside, c.Node.Data)
	}
	c, _, err := Load(Sources{File: filepath.Base(file)})
	require.NoError(t, err)
	require.Equal(t, "data", c.Node.Data, "the same, as seen from that folder")
	c, _, err = Load(Sources{File: file, Flags: map[string]string{"node.data": "./mine"}})
	require.NoError(t, err)
	require.Equal(t, "./mine", c.Node.Data, "who types a flag means where they are")
	c, _, err = Load(Sources{File: write(t, "node: {data: /var/lib/kith}\n")})
	require.NoError(t, err)
	require.Equal(t, "/var/lib/kith", c.Node.Data)
}

func TestG1_AllFaultsAtOnce(t *testing.T) {
	file := write(t, `
node: {lisen: ":1", name: 7}
presence: {stale_after: 10, radius_m: far, mutual: perhaps}
gateway: [1]
nonsense: 1
node.listen: ":1"
auth: {api_keys: [{a: b}], hs256_secret: [x]}
`)
	_, _, err := Load(Sources{
		File:  file,
		Env:   []string{"KITH_GATEWAY_MAX_FRAME_BYTES=1.5"},
		Flags: map[string]string{"log.levle": "info", "store.retention": "1 month"},
	})
	require.Error(t, err)
	for _, want := range []string{
		"the configuration has 13 errors:",
		"node.lisen (file " + file + "): unknown key; did you mean node.listen?",
		"node.name (file " + file + "): is a number, not text; put it in quotes",
		"presence.stale_after (file " + file + "): is a number, not a duration; write a number with a unit",
		`presence.radius_m (file ` + file + `): "far" is not a number`,
		"presence.mutual (file " + file + "): is text, not true or false",
		"gateway (file " + file + "): is a list, not a section",
		"nonsense (file " + file + "): unknown key",
		"node.listen (file " + file + "): unknown key",
		"auth.api_keys (file " + file + "): entry 1 is a section, not text",
		"auth.hs256_secret (file " + file + "): is a list, not text",
		"gateway.max_frame_bytes (env KITH_GATEWAY_MAX_FRAME_BYTES): is not a whole number",
		"log.levle (flag --log.levle): unknown key; did you mean log.level?",
		`store.retention (flag --store.retention): "1 month" is not a duration`,
	} {
		require.ErrorContains(t, err, want)
	}
}

func TestG1_JoinLeavesOutWhatFollowsFromAFault(t *testing.T) {
	c, _, err := Load(Sources{Env: []string{"KITH_PRESENCE_RADIUS_M=far", "KITH_LOG_LEVEL=loud", "KITH_UNKNOWN=1", "KITH_REDIS_URL=http://x"}})
	err = Join(err, c.ValidateServe())
	require.ErrorContains(t, err, "has 4 errors:")
	for _, want := range []string{"presence.radius_m (env", "log.level: ", "redis.url: ", "auth.hs256_secret: "} {
		require.ErrorContains(t, err, want)
	}
	first := Faults{{Key: "a", Wrong: "1"}, {Key: "a", Wrong: "2"}, {Wrong: "3"}}
	second := Faults{{Key: "a", Wrong: "4"}, {Key: "b", Wrong: "5"}, {Wrong: "6"}}
	require.Equal(t, Faults{first[0], first[1], first[2], second[1], second[2]}, Join(first, nil, second))
	require.NoError(t, Join(nil, nil))
	other := errors.New("other")
	require.Equal(t, other, Join(first, other))
}

// A new secret would sign everybody out, so a secret that was not read must not be reported as missing.
func TestG1_ASettingThatWasNotReadIsNotReportedAsMissing(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	only := func(src Sources, want string) {
		c, _, err := Load(src)
		err = Join(err, c.ValidateServe())
		assert.ErrorContains(t, err, "has 1 error:")
		assert.ErrorContains(t, err, want)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "kith.yaml")
	for text, want := range map[string]string{
		"auth:\n\ths256_secret: " + secret:               "line 2 is indented with a tab",
		"log: {}\n---\nauth:\n  hs256_secret: " + secret: "a second YAML document",
		"auth:\n  hs256_secert: " + secret:               "did you mean auth.hs256_secret?",
		"auth:\n  secret: " + secret:                     "unknown key",
		"auht:\n  hs256_secret: " + secret:               "did you mean auth.hs256_secret?",
		"auth:\nhs256_secret: " + secret:                 "unknown key",
		"node:\n  auth:\n    hs256_secret: " + secret:    "unknown key",
		"auth:\n  - hs256_secret: " + secret:             "not a section",
		"auth:\n  hs256_secret:" + secret:                "not a section",
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		only(Sources{File: file}, want)
	}
	only(Sources{File: filepath.Join(dir, "absent.yaml")}, "no such file")
	only(Sources{Env: []string{"KITH_AUTH_HS256_SECRET_FILE=" + filepath.Join(dir, "absent")}}, "cannot be read")
}

// A Kubernetes Service named kith, or one whose name begins so, sets a dozen variables.
func TestG5_NoUnrelatedVariableStopsANode(t *testing.T) {
	services := []string{
		"KITH_SERVICE_HOST=10.0.0.1", "KITH_SERVICE_PORT=8080", "KITH_SERVICE_PORT_HTTP=8080", "KITH_PORT=tcp://10.0.0.1:8080",
		"KITH_PORT_8080_TCP=tcp://10.0.0.1:8080", "KITH_PORT_8080_TCP_PROTO=tcp", "KITH_PORT_8080_TCP_PORT=8080", "KITH_PORT_8080_TCP_ADDR=10.0.0.1",
		"KITH_ADMIN_SERVICE_HOST=10.0.0.2", "KITH_ADMIN_PORT=tcp://[fd00::1]:9090", "KITH_ADMIN_PORT_7946_UDP_ADDR=10.0.0.2",
	}
	wrong := []string{"KITH_PORT=8080", "KITH_NODE_LISTENING=:1", "KITH_=1", "KITH_UNKNOWN=", "KITHLESS=1"}
	c, _, err := Load(Sources{Env: append(services, wrong...)})
	require.NoError(t, err)
	require.Equal(t, Default(), c)
	require.Empty(t, UnknownVariables(append(services, "KITH_NODE_LISTEN=:1", "PATH=/bin")))
	require.Equal(t, []string{
		"the variable KITH_ matches no configuration key and is ignored",
		"the variable KITH_NODE_LISTENING matches no configuration key and is ignored; did you mean KITH_NODE_LISTEN?",
		"the variable KITH_PORT matches no configuration key and is ignored",
	}, UnknownVariables(wrong))
}

// O7: containers get their secrets in files, and those end with a line end.
func TestSecretsFromFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(path, []byte("of a file\n"), 0o600))
	env := []string{"KITH_AUTH_HS256_SECRET_FILE=" + path, "KITH_AUTH_API_KEYS_FILE=" + path, "KITH_SOMETHING_FILE=/none"}
	c, _, err := Load(Sources{Env: env, File: write(t, "cluster:\n  secret: \"of yaml\\n\"\n")})
	require.NoError(t, err)
	require.Equal(t, []Secret{"of a file", "of a file", "of yaml"}, []Secret{c.Auth.HS256Secret, c.Auth.APIKeys[0], c.Cluster.Secret})
	require.Empty(t, UnknownVariables(env[:2]))
	_, _, err = Load(Sources{Env: append(env, "KITH_AUTH_HS256_SECRET=another")})
	require.ErrorContains(t, err, "KITH_AUTH_HS256_SECRET_FILE")
	require.ErrorContains(t, err, "remove one of them")
	_, _, err = Load(Sources{Env: []string{"KITH_AUTH_HS256_SECRET_FILE=/none"}})
	require.ErrorContains(t, err, "no such file")
}

func TestAnEmptySecretFileCausesAWarning(t *testing.T) {
	var warnings string
	_, _, err := Load(Sources{Env: []string{"KITH_AUTH_HS256_SECRET_FILE=" + write(t, "\n")}, Warn: func(w string) { warnings += w }})
	require.NoError(t, err)
	require.Contains(t, warnings, "KITH_AUTH_HS256_SECRET_FILE names an empty file")
}

func TestG1_WholeFiles(t *testing.T) {
	_, _, err := Load(Sources{File: filepath.Join(t.TempDir(), "none.yaml")})
	require.ErrorContains(t, err, "no such file; check the path")
	_, _, err = Load(Sources{File: t.TempDir()})
	require.ErrorContains(t, err, "cannot be read")
	_, _, err = Load(Sources{File: write(t, "auth:\n  hs256_secret: \"geheim\n")})
	require.ErrorContains(t, err, "bad syntax at line")
	require.NotContains(t, err.Error(), "geheim")
	_, _, err = Load(Sources{File: write(t, "- a\n- b\n")})
	require.ErrorContains(t, err, "is not a valid YAML mapping")
	_, _, err = Load(Sources{File: write(t, "node:\n  name: n1\n---\nauth:\n  auto_create: true\n")})
	require.ErrorContains(t, err, "contains a second YAML document")
	_, _, err = Load(Sources{File: write(t, "---\n---\nnode:\n  name: n1\n")})
	require.ErrorContains(t, err, "contains a second YAML document", "the first is empty")
	c, _, err := Load(Sources{File: write(t, "---\nnode:\nauth: {}\n---\n")})
	require.NoError(t, err)
	require.Equal(t, Default(), c)
}

func TestG2_Validate(t *testing.T) {
	good := strings.Repeat("s", 32)
	cases := []struct {
		name   string
		change func(*Config)
		want   []string // none: the configuration is good
	}{
		{"default with a secret", func(*Config) {}, nil},
		{"milliseconds", func(c *Config) {
			c.Presence.FixInterval, c.Presence.StaleAfter, c.Presence.OfflineGrace = 300*time.Millisecond, 6*time.Second, 0
		}, nil},
		{"any free port twice", func(c *Config) { c.Node.Listen, c.Node.Admin = "127.0.0.1:0", "127.0.0.1:0" }, nil},
		{"no secret", func(c *Config) { c.Auth.HS256Secret = "" }, []string{"auth.hs256_secret: is empty, so tokens cannot be verified; set KITH_AUTH_HS256_SECRET"}},
		{"short secret and key", func(c *Config) { c.Auth.HS256Secret, c.Auth.APIKeys = "short", []Secret{"k"} }, []string{"auth.hs256_secret: is too short (5 bytes)", "auth.api_keys: entry 1 is too short"}},
		{"short next secret", func(c *Config) { c.Auth.NextSecret = "short" }, []string{"auth.next_secret: is too short (5 bytes)"}},
		{"next secret as a key", func(c *Config) {
			c.Auth.NextSecret, c.Auth.APIKeys = Secret(good+"2"), []Secret{Secret(good + "2")}
		}, []string{"equals auth.next_secret"}},
		{"one secret for all", func(c *Config) { c.Auth.APIKeys = []Secret{Secret(good), Secret(good)} }, []string{"entry 2 is a duplicate", "equals auth.hs256_secret"}},
		{"cluster", func(c *Config) {
			c.Cluster.Join, c.Cluster.Secret, c.Auth.JWKSURL = []string{"a:1"}, "x", "https://k"
		}, []string{"store.url: is an SQLite database", "redis.url: is empty", "cluster.secret: ", "auth.jwks_url: "}},
		{"redis", func(c *Config) {
			c.Redis.URL = "redis://:geheim@r:6379/0"
			c.Redis.CacheURLs = []string{"redis://a#one", "rediss://b|redis://c:1/2#two", "sentinel://s:1/main/0?sentinel=t:1"}
		}, nil},
		{"not redis", func(c *Config) {
			c.Redis.URL, c.Redis.CacheURLs = "geheim:6379", []string{"redis://a", "redis://a|redis://b|redis://c", "redis://a|", "http://a"}
		}, []string{"redis.url: is not a valid Redis URL", "redis.cache_urls: is invalid: "}},
		{"no number", func(c *Config) { c.Redis.URL = "redis://h/geheim" }, []string{"redis.url: is not a valid Redis URL"}},
		{"no master", func(c *Config) { c.Redis.URL = "sentinel://h:1" }, []string{"redis.url: is not a valid Redis URL"}},
		{"twice", func(c *Config) { c.Redis.URL, c.Redis.CacheURLs = "redis://r", []string{"redis://a#x", "redis://b#x"} }, []string{"redis.cache_urls: is invalid: "}},
		{"cache alone", func(c *Config) { c.Redis.CacheURLs = []string{"redis://a"} }, []string{"redis.cache_urls: is set without redis.url"}},
		{"same port", func(c *Config) { c.Node.Listen, c.Node.Admin = ":80", "127.0.0.1:80" }, []string{"node.admin: is the same address"}},
		{"addresses", func(c *Config) { c.Node.Listen, c.Cluster.Gossip, c.Node.PublicURL = "8080", ":99999", "example.com" }, []string{"node.listen: ", "cluster.gossip: ", "node.public_url: "}},
		{"names", func(c *Config) { c.Node.Name, c.Redis.Stage, c.Node.Data = "a b", "", " " }, []string{"node.name: ", "redis.stage: ", "node.data: "}},
		{"radius", func(c *Config) { c.Presence.RadiusM = 60_000 }, []string{"presence.radius_m: is more than presence.max_radius_m"}},
		{"radius range", func(c *Config) { c.Presence.RadiusM, c.Presence.MaxRadiusM = 1, 1e9 }, []string{"presence.radius_m: is 1;", "presence.max_radius_m: is 1e+09;"}},
		{"stale", func(c *Config) { c.Presence.StaleAfter = 40 * time.Second }, []string{"presence.stale_after: is less than twice presence.fix_interval"}},
		{"negative", func(c *Config) { c.Presence.OfflineGrace, c.Store.Retention = -1, -1 }, []string{"presence.offline_grace: ", "store.retention: "}},
		{"store", func(c *Config) { c.Store.URL = "postgres://u:geheim/@h/d" }, []string{"store.url: is not a PostgreSQL URL"}},
		{"tiles", func(c *Config) { c.UI.TilesURL = "https://tiles.example/geheim" }, []string{"ui.tiles_url: is not a tile URL template"}},
		{"tiles of nobody", func(c *Config) { c.UI.TilesURL = "https://tiles.example/{z}/{x}/{y}" }, []string{"ui.tiles_attribution: is required"}},
		{"tiles of somebody", func(c *Config) {
			c.UI.TilesURL, c.UI.TilesAttribution = "https://tiles.example/{z}/{x}/{y}", "Somebody"
		}, nil},
		{"no store", func(c *Config) { c.Store.URL = "kith.db" }, []string{"store.url: is not a database URL"}},
		{"log", func(c *Config) { c.Log.Level, c.Log.Format = "loud", "xml" }, []string{`log.level: "loud" is not a valid value; use one of debug, info, warn, error`, "log.format: "}},
		{"origins", func(c *Config) {
			c.Gateway.Origins = []string{"capacitor://localhost", "https://*.example.org"}
		}, nil},
		{"gateway", func(c *Config) {
			c.Gateway.Origins, c.Gateway.MaxFrameBytes, c.Gateway.FixesPerS = []string{"https://a.example/x"}, 10, 0
		}, []string{"gateway.origins: entry 1", "gateway.max_frame_bytes: is 10;", "gateway.fixes_per_s: is 0;"}},
		{"liveness", func(c *Config) { c.Liveness = Liveness{Heartbeat: 2, TTL: 3, Stale: 3, Lease: 5, Renew: 2} }, []string{"liveness.ttl: is less than twice", "liveness.stale: must exceed", "liveness.lease: is less than 3 times", "liveness.lease: must exceed 3", "liveness.confirm: ", "liveness.grace: "}},
		{"liveness in milliseconds", func(c *Config) {
			ms := time.Millisecond
			c.Liveness = Liveness{Heartbeat: 50 * ms, TTL: 300 * ms, Stale: 450 * ms, Confirm: 600 * ms, Lease: 900 * ms, Renew: 300 * ms, Unknown: 3000 * ms, Grace: 500 * ms}
		}, nil},
		{"few beats", func(c *Config) { c.Liveness.Heartbeat, c.Liveness.Unknown = 10*time.Second, time.Second }, []string{"liveness.stale: is less than 6 heartbeats", "liveness.unknown: is less than liveness.confirm"}},
		{"drain", func(c *Config) { c.Node.DrainWithin = 0 }, []string{"node.drain_within: is 0s; use 10ms to 1h0m0s"}},
	}
	for _, tc := range cases {
		t.Run(tc.name, func(t *testing.T) {
			c := Default()
			c.Auth.HS256Secret = Secret(good)
			tc.change(&c)
			err := c.ValidateServe()
			if tc.want == nil {
				require.NoError(t, err)
				return
			}
			require.Error(t, err)
			for _, want := range tc.want {
				require.ErrorContains(t, err, want)
			}
			require.NotContains(t, err.Error(), "geheim")
		})
	}
}

func TestLiveness_WhatIsValidHereIsValidThere(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := func(name string) time.Duration {
			return time.Duration(rapid.IntRange(1, 40).Draw(t, name)) * time.Second
		}
		l := Liveness{d("h"), d("s"), d("f"), d("w"), d("l"), d("r"), d("u"), d("g")}
		var fs Faults
		l.validate(&fs)
		durations := registry.Config(l)
		require.Equal(t, durations.Validate() == nil, fs.Err() == nil, "%v: %v / %v", l, durations.Validate(), fs.Err())
	})
}

func TestG3_SecretsAreMasked(t *testing.T) {
	const secret = "geheim-geheim-geheim-geheim-geheim"
	file := write(t, "auth: {hs256_secret: "+secret+", api_keys: ["+secret+"1]}\nstore: {url: 'postgres://u:"+secret+"@h/d'}\nredis: {url: 'redis://:"+secret+"@h', cache_urls: ['redis://:"+secret+"@h', 'redis://h|redis://:"+secret+"@h:1/0#x', 'sentinel://h/m?sentinel_password="+secret+"&sentinel=h2:1']}\n")
	c, origin, err := Load(Sources{File: file})
	require.NoError(t, err)
	require.Equal(t, secret, c.Auth.HS256Secret.Reveal())

	var out strings.Builder
	require.NoError(t, Print(&out, c, origin))
	fmt.Fprintf(&out, "%v %+v %#v %s %q", c, c, c, c.Auth.HS256Secret, c.Auth.APIKeys)
	slog.New(slog.NewJSONHandler(&out, nil)).Info("x", "c", c.Auth, "s", c.Auth.HS256Secret)
	slog.New(slog.NewTextHandler(&out, nil)).Info("x", "s", c.Auth.HS256Secret, "k", c.Auth.APIKeys)
	require.Contains(t, out.String(), `hs256_secret: "********"`)
	require.Contains(t, out.String(), `# file `+file)
	masked := strings.ReplaceAll(out.String(), "postgres://u:"+secret, "") // store.url is one value in %v
	masked = strings.ReplaceAll(masked, "redis://:"+secret, "")
	masked = strings.ReplaceAll(masked, "sentinel_password="+secret, "")
	require.NotContains(t, masked, secret)

	var printed strings.Builder
	require.NoError(t, Print(&printed, c, origin))
	require.NotContains(t, printed.String(), secret)
	require.Contains(t, printed.String(), "redis://h|redis://:xxxxx@h:1/0#x")
	require.Contains(t, printed.String(), "sentinel=h2%3A1&sentinel_password=xxxxx")
}

func TestPrintLoadsBack(t *testing.T) {
	var out strings.Builder
	c, origin, err := Load(Sources{})
	require.NoError(t, err)
	require.NoError(t, Print(&out, c, origin))
	file := write(t, out.String())
	again, _, err := Load(Sources{File: file})
	require.NoError(t, err)
	c.Node.Data = filepath.Join(filepath.Dir(file), "data") // G6
	require.Equal(t, c, again)
}

func FuzzLoad(f *testing.F) {
	text, err := os.ReadFile(example)
	require.NoError(f, err)
	f.Add(text)
	f.Add([]byte("node: {listen: 1, name: [a]}\n? [x]\n: y\n"))
	f.Add([]byte("a: &a [*a]\n"))
	f.Add([]byte("webhooks: [{url: x, secret: [1], events: {a: b}}, [], {url: ~}]\n"))
	f.Add([]byte("node: {<<: {name: n2}}\nauth: {api_keys: 'a,b', hs256_secret: !!binary aGk=}\n"))
	f.Add([]byte("presence: {stale_after: 2001-01-01, radius_m: .nan, mutual: ~}\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		l := loading{config: Default(), origin: Origin{}}
		l.text("fuzz", text)
		_ = l.config.Validate()
		var out strings.Builder
		require.NoError(t, Print(&out, l.config, l.origin))
		for _, fault := range l.faults {
			require.NotEmpty(t, fault.Wrong)
			require.NotEmpty(t, fault.Do)
		}
	})
}
