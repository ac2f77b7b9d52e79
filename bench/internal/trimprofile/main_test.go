package main

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
)

func TestOnlyTwoFramesRemain(t *testing.T) {
	trim := func(profile string) (string, error) {
		var in, out bytes.Buffer
		zip := gzip.NewWriter(&in)
		_, _ = zip.Write([]byte(profile))
		require.NoError(t, zip.Close())
		err := run(&in, &out)
		return out.String(), err
	}
	const (
		sample   = "\x12\x0c" + "\x0a\x04\x81\x01\x02\x03" + "\x10\x07" + "\x1a\x02\x08\x01" // stack, value, label
		mapping  = "\x1a\x02\x08\x01"
		location = "\x22\x06" + "\x08\x02" + "\x10\x01" + "\x18\x09" // id, mapping, address
	)
	got, err := trim(sample + mapping + location)
	require.NoError(t, err)
	require.Equal(t, "\x12\x07\x0a\x03\x81\x01\x02\x10\x07"+"\x22\x02\x08\x02", got)
	_, err = trim(sample[:5])
	require.Error(t, err)
	require.ErrorContains(t, run(strings.NewReader("no profile at all"), io.Discard), "must be a CPU profile")
}

func TestTheCommittedProfileIsSmallAndHasNoLocalPaths(t *testing.T) {
	const profileStrings = 6
	zipped, err := os.ReadFile("../../../cmd/kith/release.pgo")
	require.NoError(t, err)
	require.Less(t, len(zipped), 200<<10)
	unzipped, err := gzip.NewReader(bytes.NewReader(zipped))
	require.NoError(t, err)
	profile, err := io.ReadAll(unzipped)
	require.NoError(t, err)
	require.Contains(t, string(profile), "actors/user.(*State).Step")
	_, err = rewrite(profile, map[protowire.Number]edit{profileStrings: func(s []byte) ([]byte, error) {
		require.NotRegexp(t, `^/`, string(s), "the profiled program must be built with -trimpath")
		return s, nil
	}})
	require.NoError(t, err)
}
