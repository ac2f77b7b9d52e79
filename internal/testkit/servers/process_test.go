package servers

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestProcess_that_ends_at_once_says_why(t *testing.T) {
	Integration(t)
	p, err := Launch(exec.Command("sh", "-c", "echo no such option; exit 1"), t.TempDir())
	require.NoError(t, err)
	err = p.Ready(t.Context(), func() bool { return false })
	require.ErrorContains(t, err, "it ended at once")
	require.ErrorContains(t, err, "no such option")
}

func TestProcess_that_never_answers_is_stopped(t *testing.T) {
	Integration(t)
	p, err := Launch(exec.Command("sleep", "60"), t.TempDir())
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	require.ErrorContains(t, p.Ready(ctx, func() bool { return false }), "it does not answer")
	requireEnded(t, p)
}

func TestProcess_that_will_not_stop_is_killed(t *testing.T) {
	Integration(t)
	p, err := Launch(exec.Command("sh", "-c", `trap "" INT; echo up; while :; do sleep 1; done`), t.TempDir())
	require.NoError(t, err)
	require.NoError(t, p.Ready(t.Context(), func() bool {
		text, _ := os.ReadFile(p.log)
		return string(text) == "up\n"
	}))
	p.patience = 100 * time.Millisecond
	p.Stop()
	requireEnded(t, p)
}

func TestParents_ListsOnlyRunningProcesses(t *testing.T) {
	Need(t, "ps")
	for _, list := range []func() map[int]int{parents, parentsFromPS} {
		child := exec.Command("sleep", "600")
		require.NoError(t, child.Start())
		parent := list()[child.Process.Pid]
		require.NoError(t, child.Process.Kill())
		require.Equal(t, os.Getpid(), parent)
		require.Eventually(t, func() bool { return list()[child.Process.Pid] == 0 }, time.Minute, 10*time.Millisecond, "a zombie has exited")
		require.Error(t, child.Wait())
	}
}

func requireEnded(t *testing.T, p *Process) {
	t.Helper()
	select {
	case <-p.done:
	default:
		t.Fatal("it still runs")
	}
	require.ErrorIs(t, p.cmd.Process.Signal(syscall.Signal(0)), os.ErrProcessDone)
}
