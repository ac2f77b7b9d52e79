package cli

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/kith-nearby/kith/node/config"
)

// A recipe is a supplied way to set up a server.
const (
	plainInit      = "kith init"
	familyInit     = "kith init --family"
	domainInit     = "kith init --domain kith.example.com"
	eventInit      = "kith init --event"
	debianPackage  = "the Debian package"
	composeSingle  = "compose/single.yaml"
	composeCluster = "compose/cluster.yaml"
	kubernetes     = "kubernetes.yaml"
)

var (
	familyRecipes = []string{familyInit, domainInit}
	initRecipes   = []string{plainInit, familyInit, domainInit, eventInit, debianPackage}
)

// difference is a key in which recipes depart from the built-in value.
type difference struct {
	change  string // KEY: BUILT-IN -> VALUE, as kith config print shows them
	recipes []string
	reason  string
}

// explainedDifferences has every difference, except in installationKeys.
var explainedDifferences = []difference{
	{
		"presence.far: false -> true", initRecipes,
		"People who use the map page expect to see their friends at any distance, and the command says so. A backend's users have agreed only to the radius.",
	},
	{
		"presence.last_known: 0s -> 168h",
		[]string{plainInit, familyInit, domainInit, debianPackage},
		"Browsers and tracking apps are often offline, which would leave the map empty. It stores one position per user, and the command says so.",
	},
	{"presence.last_known: 0s -> 24h", []string{eventInit}, "As without --event, but a position should not outlast the event by more than a day."},
	{"history.enabled: true -> false", []string{eventInit}, "An organiser has no use for the attendees' tracks."},
	{"presence.keep_arrivals: 0s -> 168h", familyRecipes, "A relative who has missed an alert can look the arrival up. The command says so."},
	{"strangers.enabled: true -> false", familyRecipes, "A family's server has no strangers, so nobody should be able to list themselves."},
	{"auth.member_invites: false -> true", familyRecipes, "A family has no backend that creates accounts. The command says so."},
	{
		"push.private_key:  -> ********", append([]string{kubernetes}, initRecipes...),
		"An SOS must reach a closed browser. Messages pass, encrypted, through the browser's push service. A secret cannot be built in.",
	},
	{"node.listen: :8080 -> 127.0.0.1:8080", initRecipes, "Positions must not cross a network without TLS. A container's port is published or routed instead."},
	{"node.https.domain:  -> kith.example.com", []string{domainInit}, "The flag asks for it. Certificate logs publish the name."},
	{"gateway.trusted_proxies: [] -> [127.0.0.1 ::1]", []string{familyInit}, "The TLS proxy runs on the same machine."},
	{"gateway.trusted_proxies: [] -> [172.29.79.0/24]", []string{composeCluster}, "nginx runs in the file's own network."},
	{"gateway.trusted_proxies: [] -> [INGRESS_ADDRESS_RANGE]", []string{kubernetes}, "The operator names the Ingress."},
	{
		"node.admin: 127.0.0.1:9090 -> :9090",
		[]string{kubernetes},
		"Prometheus runs in another pod. The port has no authentication, so the NetworkPolicy admits only the namespace monitoring.",
	},
	{"node.drain_within: 30s -> 3m", []string{composeCluster, kubernetes}, "A cluster's node needs the time to move its users. It affects neither privacy nor stored data."},
}

// installationKeys have a value of their own in each installation, and decide neither who sees a
// position nor what is kept.
var installationKeys = []string{
	"node.name", "node.data", "node.public_url", "auth.hs256_secret", "auth.api_keys", "cluster.secret", "store.url", "redis.url",
}

func TestRecipes_EachDifferenceHasAReason(t *testing.T) {
	recipes := map[string]config.Sources{
		debianPackage: packageRecipe(t),
		kubernetes:    {Env: slices.Concat(imageEnvironment(t), kubernetesEnvironment(t))},
	}
	for _, command := range []string{plainInit, familyInit, domainInit, eventInit} {
		recipes[command] = config.Sources{File: runInit(t, command)}
	}
	builtIn, found := printedValues(t, config.Sources{}), map[string][]string{}
	for name, recipe := range recipes {
		found[name] = changesOf(builtIn, printedValues(t, recipe))
	}
	for _, file := range []string{composeSingle, composeCluster} {
		for i, env := range composeEnvironments(t, file) {
			changes := changesOf(builtIn, printedValues(t, config.Sources{Env: slices.Concat(imageEnvironment(t), env)}))
			if i > 0 {
				require.Equal(t, found[file], changes, "the nodes of %s differ", file)
			}
			found[file] = changes
		}
	}
	for _, fault := range unmatchedDifferences(found, explainedDifferences) {
		t.Error(fault)
	}
}

func TestRecipes_NewDifferencesAndObsoleteReasonsAreFound(t *testing.T) {
	found := map[string][]string{"a": {"k: 1 -> 2"}, "b": {"k: 1 -> 3"}, "c": {"l: 1 -> 2"}}
	explained := []difference{{"k: 1 -> 2", []string{"a", "b"}, "a reason"}, {"l: 1 -> 2", []string{"c"}, ""}}
	assert.Equal(t, []string{
		`b does not have "k: 1 -> 2"; remove its obsolete reason from explainedDifferences`,
		`b has "k: 1 -> 3"; use the built-in value, or give a reason in explainedDifferences`,
		`c has "l: 1 -> 2"; use the built-in value, or give a reason in explainedDifferences`,
	}, unmatchedDifferences(found, explained))
}

// unmatchedDifferences describes each change without a reason, and each reason without its change.
func unmatchedDifferences(found map[string][]string, explained []difference) (faults []string) {
	reasons := map[[2]string]string{}
	for _, d := range explained {
		for _, recipe := range d.recipes {
			reasons[[2]string{recipe, d.change}] = d.reason
			if !slices.Contains(found[recipe], d.change) {
				faults = append(faults, fmt.Sprintf("%s does not have %q; remove its obsolete reason from explainedDifferences", recipe, d.change))
			}
		}
	}
	for recipe, changes := range found {
		for _, change := range changes {
			if reasons[[2]string{recipe, change}] == "" {
				faults = append(faults, fmt.Sprintf("%s has %q; use the built-in value, or give a reason in explainedDifferences", recipe, change))
			}
		}
	}
	slices.Sort(faults)
	return faults
}

func changesOf(builtIn, values map[string]string) (changes []string) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if values[key] != builtIn[key] && !slices.Contains(installationKeys, key) {
			changes = append(changes, fmt.Sprintf("%s: %s -> %s", key, builtIn[key], values[key]))
		}
	}
	return changes
}

// printedValues returns what kith config print shows for each key.
func printedValues(t *testing.T, recipe config.Sources) map[string]string {
	require.Empty(t, config.UnknownVariables(recipe.Env))
	cfg, origin, err := config.Load(recipe)
	require.NoError(t, err)
	var text strings.Builder
	require.NoError(t, config.Print(&text, cfg, origin))
	var tree map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(text.String()), &tree))
	values := map[string]string{}
	for key := range origin {
		var value any = tree
		for part := range strings.SplitSeq(key, ".") {
			value = value.(map[string]any)[part]
		}
		values[key] = fmt.Sprint(value)
	}
	return values
}

// runInit runs a command line of kith init, and returns the file, which is always a temporary one.
func runInit(t *testing.T, line string) string {
	var cmd initCommand
	_, err := kong.Must(&cmd).Parse(strings.Fields(line)[2:])
	require.NoError(t, err, line)
	cmd.Config = filepath.Join(t.TempDir(), "kith.yaml")
	require.NoError(t, cmd.Run(&console{out: io.Discard}), line)
	return cmd.Config
}

func recipeFile(t *testing.T, path string) string {
	text, err := os.ReadFile(filepath.Join("../../..", path))
	require.NoError(t, err)
	return string(text)
}

// captures returns the first group of each match of pattern.
func captures(pattern, text string) (all []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}

// requireNoSettings fails for a command line that sets keys, which the comparison would miss.
func requireNoSettings(t *testing.T, commandLine any) {
	require.NotRegexp(t, `--set|--\w+\.\w`, fmt.Sprint(commandLine), "set keys with KITH_ variables")
}

func packageRecipe(t *testing.T) config.Sources {
	commands := captures(`(?m)^\s*/usr/bin/(kith init [^>\n]*)`, recipeFile(t, "configs/debian/postinst"))
	require.Len(t, commands, 1)
	unit := recipeFile(t, "configs/kith.service") + recipeFile(t, "configs/debian/package.conf")
	requireNoSettings(t, captures(`(?m)^ExecStart=(.*)`, unit))
	return config.Sources{File: runInit(t, commands[0]), Env: captures(`(?m)^[^#\n]*?\b(KITH_\w+=[^\s"]*)`, unit)}
}

func imageEnvironment(t *testing.T) []string {
	image := recipeFile(t, "Dockerfile")
	requireNoSettings(t, captures(`(?m)^(?:CMD|ENTRYPOINT) (.*)`, image))
	return captures(`\b(KITH_\w+=\S+)`, image)
}

// composeEnvironments returns the variables of each node, if the operator sets only the required ones.
func composeEnvironments(t *testing.T, name string) (nodes [][]string) {
	text := regexp.MustCompile(`\$\{\w+:-([^}]*)}`).ReplaceAllString(recipeFile(t, "configs/"+name), "$1")
	text = regexp.MustCompile(`\$\{\w+:\?[^}]*}`).ReplaceAllString(text, "required")
	var file struct {
		Services map[string]struct {
			Image       string
			Command     any
			Environment map[string]string
		}
	}
	require.NoError(t, yaml.Unmarshal([]byte(text), &file))
	for _, service := range file.Services {
		if !strings.HasPrefix(service.Image, "kith:") {
			continue
		}
		requireNoSettings(t, service.Command)
		var env []string
		for name, value := range service.Environment {
			env = append(env, name+"="+value)
		}
		nodes = append(nodes, env)
	}
	require.NotEmpty(t, nodes, name)
	return nodes
}

// kubernetesEnvironment returns the variables of the manual's Secret and of the manifest.
func kubernetesEnvironment(t *testing.T) []string {
	env := captures(`--from-literal=(KITH_\w+=(?:"[^"]*"|\S+))`, recipeFile(t, "docs/deployment.md"))
	require.NotEmpty(t, env)
	type container struct {
		Args []string
		Env  []struct{ Name, Value string }
	}
	var deployment struct {
		Spec struct {
			Template struct {
				Spec struct{ Containers []container }
			}
		}
	}
	require.NoError(t, yaml.Unmarshal([]byte(recipeFile(t, "configs/"+kubernetes)), &deployment))
	containers := deployment.Spec.Template.Spec.Containers
	require.Len(t, containers, 1)
	requireNoSettings(t, containers[0].Args)
	for _, variable := range containers[0].Env {
		env = append(env, variable.Name+"="+variable.Value)
	}
	return env
}
