package configs

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

type service struct {
	ExtraHosts []string `yaml:"extra_hosts"`
	ShmSize    string   `yaml:"shm_size"`
	Networks   map[string]struct {
		Address string `yaml:"ipv4_address"`
	}
}

func clusterServices(t *testing.T) map[string]service {
	text, err := os.ReadFile("compose/cluster.yaml")
	require.NoError(t, err)
	var file struct{ Services map[string]service }
	require.NoError(t, yaml.Unmarshal(text, &file))
	return file.Services
}

// nginx does not start if a name is unknown, and Docker's name server does not know a stopped container.
func TestNginxKnowsTheAddressesOfStoppedNodes(t *testing.T) {
	services := clusterServices(t)
	upstreams := regexp.MustCompile(`server ((\w+)\.example\.com):`).FindAllStringSubmatch(Nginx, -1)
	require.NotEmpty(t, upstreams)
	for _, u := range upstreams {
		host, node := u[1], u[2]
		require.Contains(t, services["nginx"].ExtraHosts, host+":"+services[node].Networks["default"].Address)
	}
}

func TestPostgresHasMoreThanDockersDefaultOfSharedMemory(t *testing.T) {
	require.Regexp(t, `^(\d{3,}m|\d+g)$`, clusterServices(t)["postgres"].ShmSize)
}
