package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// Program is an external program that tests run.
type Program struct {
	Name    string
	Debian  string   // its Debian package
	Conda   []string // its conda-forge packages, if Debian has none that is new enough
	Go      string   // its Go package and version, if neither has it
	Minimum string   // the oldest usable version; "" = any
	version []string // the arguments that print its version; nil = --version
	aliases []string // its names on other systems

	// versionFile: the program reads its version from the root of its prefix, and conda-forge omits that file.
	versionFile bool
	// file: it is a library at this path, not an executable.
	file string
}

// Programs lists what make test-integration installs, with the reason for each minimum. "Debian 12"
// means the version that it was released with; older ones are untested.
var Programs = []Program{
	{Name: "chromium", Debian: "chromium", Minimum: "114", aliases: []string{"chromium-browser", "google-chrome"}}, // Debian 12
	{Name: "chromium-headless-shell", Debian: "chromium-headless-shell"},
	{Name: "curl", Debian: "curl"},
	{Name: "dart", Conda: []string{"dart-sdk"}, Minimum: "3.8", versionFile: true},             // sdk/dart/pubspec.yaml
	{Name: "duckdb", Conda: []string{"duckdb-cli", "duckdb-extension-httpfs"}, Minimum: "0.9"}, // autoinstall_known_extensions
	{Name: "erl", Debian: "erlang-base", Minimum: "25", version: erlangVersion},                // Debian 12
	{Name: "etcd", Debian: "etcd-server", Minimum: "3.4"},                                      // Debian 12
	{Name: "git", Debian: "git"},
	{Name: "haproxy", Debian: "haproxy", Minimum: "2.6", version: []string{"-v"}}, // Debian 12
	{Name: "json.jar", Debian: "libandroid-json-org-java", file: "/usr/share/java/json.jar"},
	{Name: "kotlinc", Conda: []string{"kotlin"}},
	{Name: "nginx", Debian: "nginx-light", Minimum: "1.15.3", version: []string{"-v"}}, // keepalive_timeout in an upstream
	{Name: "node", Conda: []string{"nodejs=26"}, Minimum: "26"},                        // engines in package.json
	{Name: "npm", Conda: []string{"nodejs=26"}, Minimum: "11"},                         // comes with Node.js 26
	{Name: "ntfy", Conda: []string{"ntfy"}},
	{Name: "okhttp.jar", Debian: "libokhttp-java", file: "/usr/share/java/okhttp.jar"},
	{Name: "openssl", Debian: "openssl"},
	{Name: "pebble", Go: "github.com/letsencrypt/pebble/v2/cmd/pebble@v2.10.3"},
	{Name: "pebble-challtestsrv", Go: "github.com/letsencrypt/pebble/v2/cmd/pebble-challtestsrv@v2.10.3"},
	{Name: "pgbouncer", Debian: "pgbouncer", Minimum: "1.18"},   // docs/cluster.md#postgresql
	{Name: "postgres", Debian: "postgresql", Minimum: "15"},     // docs/cluster.md
	{Name: "prometheus", Debian: "prometheus", Minimum: "2.42"}, // Debian 12
	{Name: "promtool", Debian: "prometheus", Minimum: "2.42"},   // Debian 12
	{Name: "ps", Debian: "procps"},
	{Name: "redis-server", Debian: "redis-server", Minimum: "7"},                                // docs/cluster.md#redis
	{Name: "weed", Conda: []string{"seaweedfs"}, Minimum: "4.18", version: []string{"version"}}, // the oldest tested; its flags change often
}

// containerPrograms lists what only make test-containers installs, and is not simply found in PATH.
var containerPrograms = []Program{
	{Name: "aardvark-dns", Debian: "aardvark-dns", file: "/usr/lib/podman/aardvark-dns"},
	{Name: "docker-compose", Conda: []string{"docker-compose"}}, // this build reports no version
	{Name: "netavark", Debian: "netavark", file: "/usr/lib/podman/netavark"},
}

var erlangVersion = []string{"-noshell", "-eval", "io:put_chars(erlang:system_info(otp_release)), halt()."}

// errNotInstalled distinguishes an absent program from one that is too old or broken.
var errNotInstalled = errors.New("not installed")

// program returns the entry of Programs with this name, or one that accepts any version.
func program(name string) Program {
	for _, p := range slices.Concat(Programs, containerPrograms) {
		if p.Name == name {
			return p
		}
	}
	return Program{Name: name}
}

// Find returns the path of a program, or "" if it is missing or too old. Tests call Need first.
// In the tier of make test it panics, also if the program is installed: that tier needs only Go.
func Find(name string) string {
	if testing.Testing() && testing.Short() {
		panic(fmt.Sprintf("a test of make test uses %s; call servers.Need first, which moves it to make test-integration", name))
	}
	path, _, _ := program(name).Locate()
	return path
}

// usable reports whether the program is installed and new enough.
func (p Program) usable() bool {
	_, _, err := p.Locate()
	return err == nil
}

// Locate returns the first usable copy of the program. version is "" if any will do.
// The error says what was found instead.
func (p Program) Locate() (path, version string, err error) {
	if p.file != "" {
		if _, err := os.Stat(p.file); err != nil {
			return "", "", errNotInstalled
		}
		return p.file, "", nil
	}
	// Debian keeps PostgreSQL's programs out of PATH, and nginx out of an ordinary user's.
	postgres, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + p.Name)
	slices.Reverse(postgres)
	elsewhere := []string{"/usr/sbin/" + p.Name, filepath.Join(condaPrefix(p.Name), "bin", p.Name)}
	candidates := slices.Concat([]string{p.Name}, p.aliases, elsewhere, postgres)
	if p.Go != "" { // a copy in PATH may be another version, or another program of that name
		candidates = []string{filepath.Join(p.goBin(), p.Name)}
	}
	if p.partOfNode() {
		candidates = []string{p.Name}
	}
	for _, name := range candidates {
		path, absent := exec.LookPath(name)
		if absent != nil {
			continue
		}
		version, unusable := p.check(path)
		if unusable == nil {
			return path, version, nil
		}
		err = cmp.Or(err, unusable)
	}
	return "", "", cmp.Or(err, errNotInstalled)
}

// Remedy says how to get the program, given the error of Locate.
func (p Program) Remedy(err error) string {
	fromConda := "install micromamba, and make test-integration installs conda-forge's " + strings.Join(p.Conda, " and ")
	unusable := !errors.Is(err, errNotInstalled)
	switch {
	case unusable && p.Conda != nil:
		return "upgrade it, or " + fromConda
	case unusable:
		return "upgrade it, or put a newer one first in PATH"
	case p.Debian != "":
		return "sudo apt-get install " + p.Debian
	case p.Go != "":
		return "make test-integration installs " + p.Go
	}
	return fromConda
}

// versions maps the path of each program that has been run to its version.
var versions sync.Map

func (p Program) check(path string) (string, error) {
	if p.Minimum == "" {
		return "", nil
	}
	known, ok := versions.Load(path)
	if !ok {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, path, "--version")
		if p.version != nil {
			cmd = exec.CommandContext(ctx, path, p.version...)
		}
		cmd.Env = append(os.Environ(), "ETCD_UNSUPPORTED_ARCH="+runtime.GOARCH) // etcd 3.4 needs it on arm64
		text, err := cmd.CombinedOutput()
		if err != nil {
			return "", fmt.Errorf("%s does not report its version: %w", path, err)
		}
		known = versionIn(string(text))
		versions.Store(path, known)
	}
	version := known.(string)
	if slices.Compare(numbers(version), numbers(p.Minimum)) < 0 {
		return "", fmt.Errorf("found version %s, need %s or later", cmp.Or(version, "unknown"), p.Minimum)
	}
	return version, nil
}

// versionPattern matches a dotted number, or a plain one that ends the output. It does not
// match inside a word or a time, because warnings may come first.
var versionPattern = regexp.MustCompile(`(?:^|[\s/=v])(\d+(?:\.\d+)+|\d+(?:[a-z]+\d*)?\s*$)`)

func versionIn(text string) string {
	if m := versionPattern.FindStringSubmatch(text); m != nil {
		return strings.TrimSpace(m[1])
	}
	return ""
}

var digits = regexp.MustCompile(`\d+`)

func numbers(version string) (parts []int) {
	for _, part := range digits.FindAllString(version, -1) {
		n, _ := strconv.Atoi(part)
		parts = append(parts, n)
	}
	return parts
}
