package main

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// npmInstall runs npm ci in each folder below root whose packages are absent or older than
// its lock file. If that fails, it adds the packages to m.
func npmInstall(ctx context.Context, out io.Writer, root string, m missing) error {
	var failed []string
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch dir := filepath.Dir(path); {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains(generated, d.Name()):
			return fs.SkipDir
		case d.Name() == "package-lock.json" && !servers.HasNodeModules(dir):
			fmt.Fprintf(out, "installing npm packages, into %s\n", filepath.Join(dir, servers.NodeModules))
			// By default each attempt takes over a minute to give up on an unreachable registry.
			if npm(ctx, out, dir, "npm", "ci", "--no-progress", "--fetch-retry-mintimeout=500", "--fetch-retry-maxtimeout=2000") != nil {
				failed = append(failed, dir)
			}
		}
		return nil
	})
	if failed != nil {
		m.add(servers.NodeModules, "npm ci failed; run it in "+strings.Join(failed, ", "))
	}
	return err
}

// npm is replaced in tests, which must not wait for retries.
var npm = servers.Retried
