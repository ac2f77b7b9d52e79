package model

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseName(t *testing.T) {
	for given, want := range map[string]string{
		"": "", " Ann ": "Ann", "Zoë 👩‍🚀": "Zoë 👩‍🚀", "אבי": "אבי", "<b>": "<b>", "\u202aAnn\u202c": "Ann",
		strings.Repeat("ä", MaxName): strings.Repeat("ä", MaxName),
	} {
		got, err := ParseName(given)
		require.NoError(t, err, "%q", given)
		require.Equal(t, want, got)
	}
	for _, bad := range []string{strings.Repeat("a", MaxName+1), "a\nb", "a\x00b", "a\u2028b", "\xff"} {
		_, err := ParseName(bad)
		require.ErrorIs(t, err, ErrName, "%q", bad)
	}
}

func TestParseColor(t *testing.T) {
	for given, want := range map[string]string{"": "", "#3B62c4": "#3b62c4"} {
		got, err := ParseColor(given)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	for _, bad := range []string{"3b62c4", "#3b62c", "#3b62c44", "#3b62cg", "red", "#00000é"} {
		_, err := ParseColor(bad)
		require.ErrorIs(t, err, ErrColor, "%q", bad)
	}
}
