//go:build linux

package main

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "serve" {
		serve()
	}
	os.Exit(m.Run())
}

func TestPhonesLogInAndTheirFixesAreStored(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	var out strings.Builder
	o := options{users: 400, near: 4, offline: 1, nodes: 1, backlog: 4096, period: time.Second, patience: 5 * time.Minute, failures: "none", cache: t.TempDir()}
	err := measure(t.Context(), o, &out)
	if !errors.Is(err, errUnsteady) { // a busy machine can exceed the oracle's tolerance
		require.NoError(t, err, out.String())
	}
	require.Regexp(t, ` 0 fixes lost\nusers=400 p99_ms=\S+ heap_per_user=[1-9]\d+ cpu_ms_per_user_hour=\S+\n$`, out.String())
}

func TestImpossibleFailuresAreRefusedBeforeTheRun(t *testing.T) {
	for failures, nodes := range map[string]int{"kill": 1, "drain,drop": 1, "kill,drain": 3, "dorp": 3} {
		err := measure(t.Context(), options{users: 400, nodes: nodes, failures: failures}, nil)
		require.ErrorContains(t, err, "-failures must match", failures)
	}
}

func TestMoreFriendsInRangeThanOnlineAreRefused(t *testing.T) {
	err := measure(t.Context(), options{users: 400, near: 42, nodes: 1}, nil)
	require.ErrorContains(t, err, "near must be an even number from 0 to 40")
}
