package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// installation is the Debian package below a directory of its own.
type installation struct {
	t            *testing.T
	root, config string
}

func installPackage(t *testing.T) *installation {
	wrapper, err := exec.LookPath("kith")
	require.NoError(t, err)
	root, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	p := &installation{t, root, filepath.Join(root, "etc/kith/kith.yaml")}
	program := regexp.MustCompile(`exec '(.*)'`).FindStringSubmatch(p.read(wrapper))[1]
	p.run(fmt.Sprintf("mkdir -p usr/bin usr/lib/systemd/system/kith.service.d; touch usr/lib/systemd/system/kith.service.d/package.conf; cp '%s' usr/bin/kith", program))
	p.run("set -- configure\n" + regexp.MustCompile(`[ \t]/(usr|etc|var|run)/`).ReplaceAllString(p.read("../../../configs/debian/postinst"), " "+root+"/$1/"))
	return p
}

func (p *installation) read(file string) string {
	text, err := os.ReadFile(file)
	require.NoError(p.t, err)
	return string(text)
}

func (p *installation) command(script string) *exec.Cmd {
	cmd := exec.Command("sh", "-ec", "PATH="+p.root+"/usr/bin:$PATH\n"+script)
	cmd.Dir, cmd.Env = p.root, servers.Environ()
	return cmd
}

func (p *installation) run(script string) string {
	said, err := p.command(script).CombinedOutput()
	require.NoError(p.t, err, "%s", said)
	return string(said)
}

func (p *installation) load() config.Config {
	cfg, _, err := config.Load(config.Sources{File: p.config})
	require.NoError(p.t, err)
	return cfg
}

func TestPackage_InitReplacesOnlyAnUneditedFile(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	p := installPackage(t)
	original, before := p.read(p.config), p.load()
	require.NoError(t, os.WriteFile(p.config, []byte(original+"# mine\n"), 0o600))
	require.Contains(t, p.run("! kith init --family"), "exists")
	require.NoError(t, os.WriteFile(p.config, []byte(original), 0o600))
	p.run("kith init --family")
	after := p.load()
	require.False(t, after.Strangers.Enabled)
	require.Equal(t, []any{before.Auth.HS256Secret, before.Auth.APIKeys, before.Push, before.Node.Data}, []any{after.Auth.HS256Secret, after.Auth.APIKeys, after.Push, after.Node.Data})
	require.Contains(t, p.run("ls -l etc/kith"), "-rw-------")

	p.run("kith token anna")
	for _, other := range []string{"KITH_LOG_LEVEL=debug kith token anna", "kith token anna --set log.level=debug", "kith serve"} {
		require.Contains(t, p.run("! "+other), "auth.hs256_secret: is empty", other)
	}
}

func TestPackage_InitForAnEventConfiguresTheService(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	p := installPackage(t)
	require.Contains(t, p.run("kith init --event --public-url https://kith.example.com"), "systemctl enable --now kith")
	require.Equal(t, new(false), p.load().History.Enabled)
}

func TestPackage_DatabaseCommandsNeedAConfiguration(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	p := installPackage(t)
	p.run("echo anna,ben >pairs.csv; kith import friends pairs.csv --set node.data=own; KITH_NODE_DATA=own kith backup monday.db")
	for _, command := range []string{
		"restore monday.db", "restore monday.db --set log.level=debug", "backup tuesday.db", "import friends pairs.csv", "import history anna pairs.csv", "migrate",
	} {
		require.Regexp(t, "--config "+regexp.QuoteMeta(p.config)+".*\nexit 2\n$", p.run("kith "+command+" || echo exit $?"), command)
	}
	require.NoDirExists(t, filepath.Join(p.root, "data"))
	require.NoDirExists(t, p.load().Node.Data)
}

// The test stands in for systemctl, and moves the ports and the authority to its own on loopback.
func TestPackage_ThreeCommandsGiveHTTPSAndAnInvite(t *testing.T) {
	pebble := servers.StartPebble(t, 21*time.Second)
	t.Parallel()
	p := installPackage(t)
	commands := regexp.MustCompile("```sh\n(kith init --domain .*)\nsystemctl enable --now kith\n(.*)\n```").FindStringSubmatch(p.read("../../../docs/self-hosting.md"))
	require.NotNil(t, commands)
	p.run(strings.Replace(commands[1], "kith.example.com", "kith.test", 1))
	require.Equal(t, ":443", p.load().Node.HTTPS.Listen)
	require.Contains(t, p.read("../../../configs/kith.service"), "\nAmbientCapabilities=CAP_NET_BIND_SERVICE\nCapabilityBoundingSet=CAP_NET_BIND_SERVICE\n")
	require.NoError(t, os.WriteFile(p.config, []byte(strings.NewReplacer("127.0.0.1:8080", nodetest.FreePort(t),
		"  https:\n", fmt.Sprintf("  admin: %s\n  https:\n    listen: %s\n    directory: %s\n", nodetest.FreePort(t), pebble.Validates, pebble.Directory),
	).Replace(p.read(p.config))), 0o600))
	require.Equal(t, pebble.Directory, p.load().Node.HTTPS.Directory)

	serve := p.command("exec kith serve --config " + p.config)
	serve.Env = append(serve.Env, "SSL_CERT_FILE="+pebble.CertFile, "KITH_NODE_MAX_PAUSE=1m") // a busy machine may stall it
	node, err := servers.Launch(serve, p.root)
	require.NoError(t, err)
	defer func() {
		if node.Kill(); t.Failed() {
			t.Log(node, pebble)
		}
	}()
	require.Regexp(t, `\nhttps://kith.test/\S+\n$`, p.run(commands[2]))

	// A busy machine may take longer than a certificate lasts, so each is verified at its own time.
	trust := &tls.Config{ServerName: "kith.test", InsecureSkipVerify: true, VerifyConnection: func(s tls.ConnectionState) error {
		chain := x509.NewCertPool()
		chain.AddCert(s.PeerCertificates[1])
		leaf := s.PeerCertificates[0]
		_, err := leaf.Verify(x509.VerifyOptions{DNSName: "kith.test", Roots: pebble.Roots, Intermediates: chain, CurrentTime: leaf.NotAfter})
		return err
	}}
	var serial string
	newCertificate := func() bool {
		conn, err := tls.Dial("tcp", pebble.Validates, trust)
		if err != nil {
			return false
		}
		defer conn.Close()
		before := serial
		serial = conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
		return serial != before
	}
	require.Eventually(t, newCertificate, 2*time.Minute, 100*time.Millisecond)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, pebble.Validates)
	}}}
	token := strings.Fields(p.run("kith token anna"))
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	ws, _, err := websocket.Dial(ctx, "wss://kith.test/v1/ws", &websocket.DialOptions{HTTPClient: client, HTTPHeader: http.Header{"Origin": {"https://kith.test"}}})
	require.NoError(t, err)
	defer func() { _ = ws.CloseNow() }()
	var frames nodetest.Buffer
	go func() {
		_, frame, err := ws.Read(ctx)
		for ; err == nil; _, frame, err = ws.Read(ctx) {
			if _, _ = frames.Write(frame); string(frame) == `{"type":"ping"}` {
				_ = ws.Write(ctx, websocket.MessageText, []byte(`{"type":"pong"}`))
			}
		}
		fmt.Fprint(&frames, err)
	}()
	exchange := func(send, want string) {
		require.NoError(t, ws.Write(ctx, websocket.MessageText, []byte(send)), "%s", &frames)
		require.Eventually(t, func() bool { return strings.Contains(frames.String(), want) }, time.Minute, poll, "%s", &frames)
	}
	exchange(fmt.Sprintf(`{"type":"connect","token":%q,"device":"phone"}`, token[len(token)-1]), `"connected"`)
	require.Eventually(t, newCertificate, 2*time.Minute, 100*time.Millisecond, "it is renewed")
	exchange(`{"type":"fix","seq":1,"lat":47.1,"lng":9.5}`, `"ack"`)
	require.Regexp(t, `node.https +the certificate for kith.test from "Pebble`, p.run("kith doctor || true"))
	require.NotContains(t, node.String(), "cannot get a certificate")
}
