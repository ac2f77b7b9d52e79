//go:build faults

package localcluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/internal/work/task"
)

// deployment is the part of configs/kubernetes.yaml that the test carries out.
type deployment struct {
	Replicas        int `yaml:"-"` // from the manual
	MinReadySeconds int `yaml:"minReadySeconds"`
	Strategy        struct {
		RollingUpdate struct {
			MaxSurge       string `yaml:"maxSurge"`
			MaxUnavailable int    `yaml:"maxUnavailable"`
		} `yaml:"rollingUpdate"`
	}
	Template struct {
		Spec struct {
			GraceSeconds int `yaml:"terminationGracePeriodSeconds"`
			Containers   []podContainer
		}
	}
}

type podContainer struct {
	Args []string
	Env  []struct {
		Name, Value string
		From        struct {
			Field struct {
				Path string `yaml:"fieldPath"`
			} `yaml:"fieldRef"`
		} `yaml:"valueFrom"`
	}
	Ports []struct {
		Name   string
		Number int `yaml:"containerPort"`
	}
	Startup   podProbe `yaml:"startupProbe"`
	Liveness  podProbe `yaml:"livenessProbe"`
	Readiness podProbe `yaml:"readinessProbe"`
	Lifecycle struct {
		PreStop struct{ Sleep struct{ Seconds int } } `yaml:"preStop"`
	}
}

type podProbe struct {
	Get      struct{ Path, Port string } `yaml:"httpGet"`
	Period   int                         `yaml:"periodSeconds"`
	Timeout  int                         `yaml:"timeoutSeconds"`
	Failures int                         `yaml:"failureThreshold"`
}

func inSeconds(n int) time.Duration { return time.Duration(n) * time.Second }

// kubelet runs the manifest's pods as processes, each in its own network namespace.
type kubelet struct {
	deployment
	podContainer
	t      *testing.T
	binary string
	secret []string // the variables of the Secret
	hosts  []Host   // unused so far

	mu   sync.Mutex
	pods []*pod // in the order in which the Service uses them next
}

type pod struct {
	*Node
	ready, terminating atomic.Bool
}

func newKubelet(t *testing.T, hosts []Host, storeURL, redisURL, ingress string) *kubelet {
	manifest, err := os.ReadFile("../../../configs/kubernetes.yaml")
	require.NoError(t, err)
	var first struct{ Spec deployment }
	require.NoError(t, yaml.Unmarshal(manifest, &first))
	k := &kubelet{deployment: first.Spec, podContainer: first.Spec.Template.Spec.Containers[0], t: t, binary: currentBinary(t), hosts: hosts}

	manual, err := os.ReadFile("../../../docs/deployment.md")
	require.NoError(t, err)
	k.Replicas, err = strconv.Atoi(string(regexp.MustCompile(`--replicas=(\d+)`).FindSubmatch(manual)[1]))
	require.NoError(t, err)
	pushKey, err := servers.Kith{Binary: k.binary}.Command(t.Context(), "config", "push-key").Output()
	require.NoError(t, err)
	fill := strings.NewReplacer(`"$(kith config push-key)"`, strings.TrimSpace(string(pushKey)), "INGRESS_ADDRESS_RANGE", ingress, "postgres://kith:PASSWORD@postgres/kith", storeURL, "redis://redis:6379", redisURL)
	for _, m := range regexp.MustCompile(`--from-literal=(.*?)(?: \\)?\n`).FindAllStringSubmatch(string(manual), -1) {
		k.secret = append(k.secret, strings.Replace(fill.Replace(m[1]), `"$(openssl rand -hex 32)"`, rand.Text()+rand.Text(), 1))
	}
	return k
}

func (k *kubelet) url(p *pod, port, path string) string {
	for _, named := range k.Ports {
		if named.Name == port {
			return fmt.Sprintf("http://%s:%d%s", p.IP, named.Number, path)
		}
	}
	return "the manifest has no port " + port
}

// passes runs a probe once.
func (k *kubelet) passes(ctx context.Context, p *pod, probe podProbe) bool {
	ctx, cancel := context.WithTimeout(ctx, inSeconds(probe.Timeout))
	defer cancel()
	return servers.Status(ctx, k.url(p, probe.Get.Port, probe.Get.Path)) == http.StatusOK
}

// watch repeats a probe, and reports each success, and each failure from its threshold on.
func (k *kubelet) watch(p *pod, probe podProbe, report func(ok bool)) func(context.Context) {
	failures := 0
	return task.Every(inSeconds(probe.Period), func(ctx context.Context) {
		if failures++; k.passes(ctx, p, probe) {
			failures = 0
			report(true)
		} else if failures >= probe.Failures {
			report(false)
		}
	})
}

// startPod starts a pod with a new name and address, and waits until it is ready.
func (k *kubelet) startPod() *pod {
	t := k.t
	p := &pod{Node: &Node{Name: fmt.Sprint("kith-7c5ddbdf54-x2b4", len(k.hosts)), Host: k.hosts[0]}}
	k.hosts = k.hosts[1:]
	dir := t.TempDir()
	cmd := exec.Command(servers.Find("ip"), append([]string{"netns", "exec", p.Namespace, k.binary}, k.Args...)...)
	cmd.Env = append([]string{"KITH_NODE_DATA=" + dir}, k.secret...) // the image sets the first
	for _, v := range k.Env {
		cmd.Env = append(cmd.Env, v.Name+"="+cmp.Or(v.Value, map[string]string{"metadata.name": p.Name}[v.From.Field.Path]))
	}
	var err error
	p.Process, err = servers.Launch(cmd, dir)
	require.NoError(t, err)
	t.Cleanup(func() {
		if p.Kill(); t.Failed() {
			t.Logf("the log of %s:\n%s", p.Name, p.Process)
		}
	})
	require.NoError(t, p.Ready(t.Context(), func() bool { return k.passes(t.Context(), p, k.Startup) }))
	t.Cleanup(task.Start(t.Context(), k.watch(p, k.Readiness, p.ready.Store), k.watch(p, k.Liveness, func(alive bool) {
		if !alive && !p.terminating.Load() {
			t.Errorf("the liveness probe would restart %s", p.Name)
		}
	})))
	k.mu.Lock()
	k.pods = append(k.pods, p)
	k.mu.Unlock()
	require.Eventually(t, p.ready.Load, patience, 100*time.Millisecond)
	return p
}

// deletePod requires a clean exit within the grace period, which includes the preStop hook.
func (k *kubelet) deletePod(p *pod) {
	p.terminating.Store(true)
	hook := inSeconds(k.Lifecycle.PreStop.Sleep.Seconds)
	time.Sleep(hook)
	p.Signal(syscall.SIGTERM)
	require.Zero(k.t, p.ExitWithin(inSeconds(k.Template.Spec.GraceSeconds)-hook))
}

// route is the Service: it sends each request to the next ready pod.
func (k *kubelet) route(r *httputil.ProxyRequest) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for range k.pods {
		p := k.pods[0]
		k.pods = append(k.pods[1:], p)
		if p.ready.Load() && !p.terminating.Load() {
			to, _ := url.Parse(k.url(p, "http", ""))
			r.SetURL(to)
			r.SetXForwarded()
			return
		}
	}
}

// requireDrainFits checks the manifest's times against each other, and against the users that it is sized for.
func (k *kubelet) requireDrainFits() {
	const users, movesPerSecond = 100_000, 750
	var within time.Duration
	for _, v := range k.Env {
		if v.Name == "KITH_NODE_DRAIN_WITHIN" {
			within, _ = time.ParseDuration(v.Value)
		}
	}
	hook, drain := inSeconds(k.Lifecycle.PreStop.Sleep.Seconds), inSeconds(users/(k.Replicas-1)/movesPerSecond)
	require.Greater(k.t, within, 2*drain)
	require.Greater(k.t, inSeconds(k.Template.Spec.GraceSeconds), hook+within)
	require.Greater(k.t, inSeconds(k.MinReadySeconds), hook+drain)
}

// requireWaves checks that a rollout is the one that TestFault_Wide runs. With three replicas, a wave is one pod.
func (k *kubelet) requireWaves() {
	update := k.Strategy.RollingUpdate
	require.Equal(k.t, fmt.Sprint(100*wideWave/wideNodes, "%"), update.MaxSurge)
	require.Zero(k.t, update.MaxUnavailable, "new pods start first")
}

// TestFault_Kubernetes takes the manifest's pods through a rollout under load, and through outages of the database.
func TestFault_Kubernetes(t *testing.T) {
	t.Parallel()
	network, dir := namespaces(t, 6), servers.Dir(t)
	postgres, storeURL, err := servers.Postgres(t.Context(), filepath.Join(dir, "postgres"), network.Servers)
	require.NoError(t, err)
	t.Cleanup(func() { postgres.Stop() })
	cache, redisURL, err := servers.Redis(t.Context(), filepath.Join(dir, "redis"), network.Servers)
	require.NoError(t, err)
	t.Cleanup(cache.Stop)
	k := newKubelet(t, network.Hosts, storeURL, redisURL, network.Servers.Host)
	k.requireDrainFits()
	k.requireWaves()
	var pods []*pod
	for range k.Replicas {
		pods = append(pods, k.startPod())
	}
	require.Equal(t, http.StatusOK, servers.Status(t.Context(), k.url(pods[0], "admin", "/metrics")), "Prometheus scrapes a pod's address")
	service := httptest.NewServer(&httputil.ReverseProxy{Rewrite: k.route, Transport: &http.Transport{DisableKeepAlives: true}})
	t.Cleanup(service.Close)

	// The simulator exits with 1 if a user sees something wrong, or a fix is not acknowledged.
	users, err := servers.Launch(servers.Kith{Binary: k.binary, Env: k.secret}.Command(t.Context(), "sim", "--url", "ws"+strings.TrimPrefix(service.URL, "http")+"/v1/ws",
		"--users", "60", "--friends", "10", "--city", "Vaduz", "--interval", "3s", "--dropouts", "0"), t.TempDir())
	require.NoError(t, err)
	require.NoError(t, users.Ready(t.Context(), func() bool { return strings.Contains(users.String(), "60/60 online") }))
	for i, old := range pods { // so few users need not wait for minReadySeconds
		pods[i] = k.startPod()
		k.deletePod(old)
	}
	users.Signal(os.Interrupt)
	require.Zero(t, users.ExitWithin(patience), "%s", users)

	// staysReady waits for longer than the probe needs to remove a pod from the Service.
	staysReady := func(pods ...*pod) {
		t.Helper()
		for end := time.Now().Add(inSeconds(k.Readiness.Period * (k.Readiness.Failures + 1))); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
			for _, p := range pods {
				require.True(t, p.ready.Load(), "%s has left the Service", p.Name)
			}
		}
	}
	awaitStore := func(p *pod, status int) {
		t.Helper()
		require.Eventually(t, func() bool { return servers.Status(t.Context(), k.url(p, "http", "/readyz")) == status }, patience, 200*time.Millisecond)
	}
	postgres.Stop()
	for _, p := range pods {
		awaitStore(p, http.StatusServiceUnavailable)
	}
	staysReady(pods...)
	postgres, err = postgres.Restart(t.Context())
	require.NoError(t, err)
	for _, p := range pods {
		awaitStore(p, http.StatusOK)
	}

	database, err := url.Parse(storeURL)
	require.NoError(t, err)
	heal := drop(t, pods[0].Node, "tcp %sport "+database.Port(), inbound, outbound)
	require.Eventually(t, func() bool { return !pods[0].ready.Load() }, patience, 200*time.Millisecond, "a pod that alone has lost the database")
	staysReady(pods[1:]...)
	heal()
	require.Eventually(t, pods[0].ready.Load, patience, 200*time.Millisecond)
}
