package cli

import (
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func gzipped(text string) string {
	var out strings.Builder
	w := gzip.NewWriter(&out)
	if _, err := io.WriteString(w, text); errors.Join(err, w.Close()) != nil {
		panic("a strings.Builder does not fail")
	}
	return out.String()
}

func TestFriendshipsMayBeCompressed(t *testing.T) {
	packed, path := gzipped("ann,bob\nann,carl\n"), filepath.Join(t.TempDir(), "friends")
	for data, fault := range map[string]string{packed: "", packed[:len(packed)-10]: "cut off"} {
		require.NoError(t, os.WriteFile(path, []byte(data), 0o600))
		for _, name := range []string{path, "-"} {
			piping := func() *console { return &console{in: strings.NewReader(data), err: io.Discard, now: time.Now} }
			graph, graphErr := readGraph(piping(), &pairFormat{}, name)
			in, size, err := openInput(piping(), name)
			require.NoError(t, err)
			defer in.Close()
			file, err := new(importFriendsCommand).check(piping(), in, size)
			if fault != "" {
				require.ErrorContains(t, graphErr, fault)
				require.ErrorContains(t, err, fault)
				continue
			}
			require.NoError(t, errors.Join(err, graphErr))
			require.Len(t, graph, 2)
			text, err := io.ReadAll(file.text)
			require.NoError(t, err)
			require.Equal(t, "ann,bob\nann,carl\n", string(text))
		}
	}
}
