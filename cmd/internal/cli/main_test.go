package cli

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/leak"
)

// redisVariable says that tests may run redis-server.
const redisVariable = "KITH_TEST_REDIS"

func TestMain(m *testing.M) { os.Exit(runTests(m)) }

// runTests puts the kith command in PATH, for scripts and for tests of real processes.
func runTests(m *testing.M) int {
	if flag.Parse(); testing.Short() { // the tests that run kith call servers.Integration
		return leak.Check(m.Run, nil)
	}
	dir, err := os.MkdirTemp("", "kith-command-")
	if err == nil {
		defer os.RemoveAll(dir)
		err = putKith(dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return leak.Check(m.Run, nil)
}

func putKith(dir string) error {
	built := filepath.Join(dir, "built")
	if err := os.Mkdir(built, 0o700); err != nil {
		return err
	}
	path, err := binary.Build(built)
	if err != nil {
		return err
	}
	// Some variables are for tests, and no settings of kith. A busy machine may stall a node.
	script := fmt.Sprintf("#!/bin/sh\nunset %s %s KITH_TEST_DATA KITH_TEST_POSTGRES KITH_TEST_S3\nexport KITH_NODE_MAX_PAUSE=1m\nexec '%s' \"$@\"\n", redisVariable, binary.Variable, path)
	if err := os.WriteFile(filepath.Join(dir, "kith"), []byte(script), 0o700); err != nil {
		return err
	}
	return os.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
}
