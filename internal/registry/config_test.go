package registry

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestDefault(t *testing.T) {
	c := Default()
	require.NoError(t, c.Validate())
	require.Equal(t, 1500*time.Millisecond, c.Deadline())
	require.Equal(t, 35*time.Second, c.Takeover())
	require.Equal(t, 85*time.Second, c.Trust())
	// Lease and poll, three heartbeats of watching, a look, the confirmation, and
	// two heartbeats of deleting.
	require.Equal(t, 185*time.Second, c.Within())
}

func TestWithin(t *testing.T) {
	c := Default()
	c.Lease, c.Renew = 30*time.Second, 10*time.Second
	require.Equal(t, 125*time.Second, c.Within(), "of a leader that died too")
	c.Stale = 2 * time.Minute
	require.Equal(t, 195*time.Second, c.Within(), "what takes longest counts")
}

func TestValidate(t *testing.T) {
	tests := []struct {
		name   string
		change func(c *Config)
		fault  string // "" = none
	}{
		{"no heartbeat", func(c *Config) { c.Heartbeat = 0 }, "heartbeat is 0s"},
		{"heartbeat below 0", func(c *Config) { c.Heartbeat = -time.Second }, "heartbeat is -1s"},
		{"ttl of 2 heartbeats", func(c *Config) { c.TTL = 10 * time.Second }, ""},
		{"ttl below", func(c *Config) { c.TTL = 9 * time.Second }, "ttl is 9s"},
		{"stale of 6 heartbeats", func(c *Config) { c.TTL, c.Stale = 20*time.Second, 30*time.Second }, ""},
		{"stale below", func(c *Config) { c.TTL, c.Stale = 20*time.Second, 29*time.Second }, "at least 6 heartbeats"},
		{"stale as takeover", func(c *Config) { c.Stale = 35 * time.Second }, "more than ttl and a heartbeat (35s)"},
		{"stale after takeover", func(c *Config) { c.Stale = 35*time.Second + 1 }, ""},
		{"confirm of 2 heartbeats", func(c *Config) { c.Confirm = 10 * time.Second }, ""},
		{"confirm below", func(c *Config) { c.Confirm = 9 * time.Second }, "confirm is 9s"},
		{"lease below 3 renewals", func(c *Config) { c.Lease = 89 * time.Second }, "at least 3 × renew (30s)"},
		{"no renewals", func(c *Config) { c.Renew = 0 }, "3 × renew (0s)"},
		{"lease of 3 heartbeats", func(c *Config) { c.Lease, c.Renew = 15*time.Second, 5*time.Second }, "more than 3 heartbeats"},
		{"unknown as confirm", func(c *Config) { c.Unknown = time.Minute }, ""},
		{"unknown below", func(c *Config) { c.Unknown = 59 * time.Second }, "unknown is 59s"},
		{"grace of a heartbeat", func(c *Config) { c.Grace = 5 * time.Second }, ""},
		{"grace below", func(c *Config) { c.Grace = 4 * time.Second }, "grace is 4s"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := Default()
			tt.change(&c)
			if tt.fault == "" {
				require.NoError(t, c.Validate())
				return
			}
			require.ErrorContains(t, c.Validate(), tt.fault)
		})
	}
}

func TestValidate_says_all_faults(t *testing.T) {
	err := (&Config{Heartbeat: time.Second, Confirm: time.Second}).Validate()
	require.Error(t, err)
	for _, fault := range []string{"ttl is 0s", "stale is 0s", "confirm is 1s", "lease is 0s", "unknown is 0s", "grace is 0s"} {
		require.ErrorContains(t, err, fault)
	}
}

// Whatever passes Validate lets a taken-over owner have paused, a leader trust
// its lease for a while, and a verdict fall after the takeover.
func TestValidate_order_of_events(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var c Config
		v := reflect.ValueOf(&c).Elem()
		for i := range v.NumField() {
			v.Field(i).SetInt(int64(rapid.IntRange(1, 400).Draw(t, v.Type().Field(i).Name)) * int64(time.Second))
		}
		if c.Validate() != nil {
			return
		}
		require.Greater(t, c.Takeover(), c.TTL)
		require.Greater(t, c.Stale, c.Takeover())
		require.Greater(t, c.Trust(), c.Deadline())
		require.Greater(t, c.Trust(), c.Renew)
		require.Greater(t, c.Within(), c.Stale+c.Confirm)
	})
}
