package localcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/kith-nearby/kith/configs"
)

// exampleServers matches the servers of one upstream group in the example configuration.
var exampleServers = regexp.MustCompile(`( *server n\d\.example\.com:8080 .*\n)+`)

// writeNginxConfig adapts the example configuration to the cluster's addresses, and moves
// nginx's temporary directories to where an ordinary user can create them.
func (c *Cluster) writeNginxConfig() error {
	section := "http {\n"
	for _, module := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		section += fmt.Sprintf("  %s_temp_path %[1]s;\n", module)
	}
	listen, events := "listen "+c.opt.Listen, "events {"
	if c.opt.RoundRobin { // for large crowds: a client takes two of a worker's files
		listen, events = listen+" reuseport", "worker_processes 2;\n"+events
	}
	changes := []string{"http {\n", section, "listen 80;", listen + ";", "events {", events}
	if c.opt.RoundRobin {
		changes = append(changes, "hash $request_id;", "", "auth_request /.ready;", "",
			"least_conn;", "", "kith_sockets 1;", "", "auth_request        /.sweep;", "",
			"fail_timeout=5s", "max_fails=0", "error timeout;", "error timeout http_503;")
	}
	text := exampleServers.ReplaceAllStringFunc(configs.Nginx, func(group string) (lines string) {
		first, _, _ := strings.Cut(group, "\n")
		for i := range max(len(c.Nodes), 3) { // nginx retries only on another entry
			lines += strings.Replace(first, "n1.example.com:8080", c.Nodes[i%len(c.Nodes)].Public, 1) + "\n"
		}
		return lines
	})
	text = strings.NewReplacer(changes...).Replace(text)
	return os.WriteFile(filepath.Join(c.Dir, "nginx", "nginx.conf"), []byte(text), 0o600)
}
