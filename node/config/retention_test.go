package config

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRetention_RefusesWhatMayMeanMonths(t *testing.T) {
	for _, text := range []string{"6m", "6 m", "1.5m", "1y6m", "6m15d", "6M", "6mo", "6 months"} {
		for _, src := range []Sources{
			{File: write(t, "store: {retention: "+text+"}")},
			{Env: []string{"KITH_STORE_RETENTION=" + text}},
			{Flags: map[string]string{"store.retention": text}},
		} {
			c, _, err := Load(src)
			assert.ErrorContains(t, err, "180d for six months, or 0h6m for six minutes", text)
			assert.Zero(t, c.Store.Retention, text)
		}
	}
}

func TestRetention_AcceptsAndPrintsClearDurations(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"0h6m": 6 * time.Minute, "6m0s": 6 * time.Minute, "6min": 6 * time.Minute, "6 minutes": 6 * time.Minute,
		"1h30m": 90 * time.Minute, "180d": 180 * day, "1y": 365 * day, "0": 0, "0m": 0,
	} {
		c, origin, err := Load(Sources{Flags: map[string]string{"store.retention": text, "presence.keep_arrivals": "6m"}})
		require.NoError(t, err, text)
		require.Equal(t, want, c.Store.Retention, text)

		var printed strings.Builder
		require.NoError(t, Print(&printed, c, origin))
		again, _, err := Load(Sources{File: write(t, printed.String())})
		require.NoError(t, err, text)
		require.Equal(t, want, again.Store.Retention, text)
	}
}
