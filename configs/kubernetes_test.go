package configs

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

func TestTheDeploymentSurvivesScaling(t *testing.T) {
	text, err := os.ReadFile("kubernetes.yaml")
	require.NoError(t, err)
	var deployment struct {
		Spec struct {
			Replicas *int
			Template struct {
				Metadata struct{ Annotations map[string]string }
				Spec     struct{ Volumes []struct{ Name string } }
			}
		}
	}
	require.NoError(t, yaml.Unmarshal(text, &deployment))
	require.Nil(t, deployment.Spec.Replicas, "kubectl apply would undo kubectl scale")
	pod := deployment.Spec.Template
	evictable := strings.Split(pod.Metadata.Annotations["cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"], ",")
	require.NotEmpty(t, pod.Spec.Volumes)
	for _, volume := range pod.Spec.Volumes {
		require.Contains(t, evictable, volume.Name, "a local volume keeps an autoscaler from removing the machine")
	}
}
