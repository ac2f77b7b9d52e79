package servers

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// Kith describes how to run the commands of one node.
type Kith struct {
	Binary string
	Dir    string   // the working directory; it gets the log of `kith serve`
	Flags  []string // of every command
	Env    []string // added to Environ
	Public string   // HOST:PORT of the public port, as the flags or the configuration set it

	Namespace string // the network namespace of `kith serve`; "" = this one
	Detached  bool   // `kith serve` gets its own session, as with Launch
}

// Environ returns the environment without its KITH_ variables. kith would refuse those of the
// tests, and others could point it at another database.
func Environ() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "KITH_") })
}

// Command returns a command of kith with the node's settings.
func (k Kith) Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, k.Binary, slices.Concat(args, k.Flags)...)
	cmd.Dir, cmd.Env = k.Dir, append(Environ(), k.Env...)
	return cmd
}

// Launch starts `kith serve` and returns at once.
func (k Kith) Launch() (*Process, error) {
	cmd := k.Command(context.Background(), "serve")
	if k.Namespace != "" {
		cmd.Path, cmd.Args = Find("ip"), append([]string{"ip", "netns", "exec", k.Namespace}, cmd.Args...)
	}
	if k.Detached {
		return Launch(cmd, k.Dir)
	}
	return launch(cmd, k.Dir)
}

// Serve starts `kith serve` and waits until it is ready. The caller stops it.
func (k Kith) Serve(ctx context.Context) (*Process, error) {
	p, err := k.Launch()
	if err != nil {
		return nil, err
	}
	return p, p.Ready(ctx, func() bool { return Status(ctx, "http://"+k.Public+"/readyz") == http.StatusOK })
}

// Status returns the status code of a GET, or 0 if there is no response.
func Status(ctx context.Context, url string) int {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0
	}
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	return resp.StatusCode
}
