package main

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestSelection_FailsIfNothingRan(t *testing.T) {
	servers.Integration(t)
	const noTest, noBenchmark = "no test ran", "no benchmark ran"
	for _, c := range []struct{ args, want string }{
		{"-run TestPass ./testdata", ""},
		{"-run TestRenamed ./testdata", noTest},
		{"-v -run=TestRenamed ./testdata", noTest},
		{"-run TestTiers/renamed ./testdata", noTest},
		{"-run TestPass ./testdata/untested", noTest},
		{"-run TestPass ./testdata ./testdata/untested", ""},
		{"-C testdata -run TestPass", ""},
		{"-C testdata -run TestRenamed", noTest},
		{"-run ^$ -bench Pass -benchtime 1x ./testdata", ""},
		{"-run ^$ -bench Renamed ./testdata", noBenchmark},
		{"-v -run ^$ -bench Skip ./testdata", noBenchmark},
		{"-run TestFail ./testdata", "exit status 1"},
	} {
		err := run(t.Context(), io.Discard, options{plain: true, args: append(strings.Fields(c.args), "-vet=off")})
		if c.want == "" {
			assert.NoError(t, err, c.args)
		} else {
			assert.ErrorContains(t, err, c.want, c.args)
		}
	}
}

func TestSelection_FailsUnderGotestsumToo(t *testing.T) {
	servers.Integration(t)
	sample := func(tests string) error {
		o := options{args: []string{"-vet=off", "-run", tests, "./testdata"}}
		return runSelected(t.Context(), io.Discard, t.TempDir(), o, nil, newResults())
	}
	require.NoError(t, sample("TestTiers/virtual"))
	require.ErrorContains(t, sample("TestRenamed"), "no test ran")
	require.ErrorContains(t, sample("TestTiers/renamed"), "no test ran")
}

func TestSelection_NoTargetBypassesIt(t *testing.T) {
	bareGoTest := regexp.MustCompile(`(?i)go[)}"]* (-C \S+ )?test (.* )?-(run|bench)[ =]`)
	for _, file := range []string{"Makefile", "scripts/soak.sh", "scripts/test-servers.sh"} {
		text, err := os.ReadFile("../../../" + file)
		require.NoError(t, err)
		commands := strings.Split(strings.ReplaceAll(string(text), "\\\n", " "), "\n")
		bare := slices.DeleteFunc(commands, func(command string) bool { return !bareGoTest.MatchString(command) })
		assert.Empty(t, bare, "%s: select tests through testrun, which fails if none ran", file)
	}
}
