package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// TestE8_StrangersExampleWorks runs the documented commands on other ports.
func TestE8_StrangersExampleWorks(t *testing.T) {
	servers.Need(t, "node")
	const dir = examples + "/strangers"
	for _, name := range []string{"../token.mjs", "meet.mjs"} {
		_, err := os.Stat(filepath.Join(dir, name)) // makes the test cache depend on the file
		require.NoError(t, err)
	}
	blocks := shellBlocks(t, dir+"/README.md")
	require.Len(t, blocks, 3)
	require.Contains(t, blocks[0], "bin/kith serve --config examples/strangers/kith.yaml")

	settings, err := os.ReadFile(dir + "/kith.yaml")
	require.NoError(t, err)
	settings = []byte(strings.Replace(string(settings), "auth:\n", "auth:\n  hs256_secret: "+secret+"\n", 1))
	s := prepare(t, "strangers.tick=200ms")
	require.NoError(t, os.WriteFile(s.file(), settings, 0o600))
	s.start()

	user := func(block string) (await func(string)) {
		return background(t, examples+"/..", strings.ReplaceAll(block, "http://127.0.0.1:8080", s.http), "KITH_AUTH_HS256_SECRET="+secret)
	}
	kim := user(blocks[1])
	kim("Kim sees nobody yet. People appear when at least 2 are in an area.")
	lee := user(blocks[2])
	kim("Kim sees Lee, <1 km away")
	lee("Lee sees Kim, <1 km away")
}
