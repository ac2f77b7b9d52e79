package configs

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// Only the volume is certain to be writable: the root may be read-only, and runc gives a tmpfs to root.
func TestTheImageKeepsTemporaryFilesInItsVolume(t *testing.T) {
	text, err := os.ReadFile("../Dockerfile")
	require.NoError(t, err)
	volume := regexp.MustCompile(`(?m)^VOLUME (\S+)$`).FindSubmatch(text)
	require.NotNil(t, volume)
	require.Regexp(t, `(?m)^ENV .*\bTMPDIR=`+string(volume[1])+`( |$)`, string(text))
}
