// Package s3test gives each test an empty prefix in the shared object store, behind a
// proxy that injects faults.
package s3test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// Fault handles a request instead of the store, to which it may pass it on.
type Fault func(w http.ResponseWriter, r *http.Request, store http.Handler)

// Prefix is a part of the bucket that belongs to one test.
type Prefix struct {
	URL       string   // s3://BUCKET/PREFIX
	Variables []string // the AWS variables, which name the proxy

	t        testing.TB
	endpoint string
	prefix   string
	client   *minio.Client
	fault    atomic.Pointer[Fault]
}

// New returns an empty prefix. Without a server the test is skipped.
func New(t testing.TB) *Prefix {
	t.Helper()
	p := &Prefix{t: t, endpoint: servers.Shared(t, servers.S3Variable), prefix: "test-" + strings.ToLower(rand.Text())}
	target, err := url.Parse(p.endpoint)
	require.NoError(t, err)
	p.client, err = servers.S3Client(p.endpoint)
	require.NoError(t, err)
	transport := &http.Transport{}
	store := httputil.NewSingleHostReverseProxy(target) // it keeps the Host header, which is signed
	store.Transport, store.ErrorLog = transport, log.New(io.Discard, "", 0)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fault := p.fault.Load(); fault != nil && *fault != nil {
			(*fault)(w, r, store)
			return
		}
		store.ServeHTTP(w, r)
	}))
	t.Cleanup(func() {
		proxy.CloseClientConnections()
		proxy.Close()
		transport.CloseIdleConnections()
	})
	p.URL, p.Variables = "s3://"+servers.Bucket+"/"+p.prefix, servers.S3Variables(proxy.URL)
	return p
}

// Getenv looks a name up in Variables.
func (p *Prefix) Getenv(name string) string {
	for _, variable := range p.Variables {
		if value, found := strings.CutPrefix(variable, name+"="); found {
			return value
		}
	}
	return ""
}

// Inject sets the fault of all later requests; nil = none.
func (p *Prefix) Inject(f Fault) { p.fault.Store(&f) }

// Down closes the connection without an answer.
func Down(http.ResponseWriter, *http.Request, http.Handler) { panic(http.ErrAbortHandler) }

// Slow does not answer until the client gives up.
func Slow(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
	_, _ = io.Copy(io.Discard, r.Body) // only then does the server notice a closed connection
	<-r.Context().Done()
}

// Midway carries a request out, and closes the connection after half of the response's body.
func Midway(w http.ResponseWriter, r *http.Request, store http.Handler) {
	response := httptest.NewRecorder()
	store.ServeHTTP(response, r)
	if body := response.Body.Bytes(); len(body) > 0 {
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = w.Write(body[:len(body)/2])
		_ = http.NewResponseController(w).Flush()
	}
	panic(http.ErrAbortHandler)
}

// Refuse answers with an error of S3.
func Refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%[1]s</Message></Error>", code)
}

// Get returns the content of an object. Like Put and Delete, it bypasses the proxy.
func (p *Prefix) Get(key string) []byte {
	p.t.Helper()
	object, err := p.client.GetObject(context.Background(), servers.Bucket, p.prefix+"/"+key, minio.GetObjectOptions{})
	require.NoError(p.t, err)
	defer object.Close()
	content, err := io.ReadAll(object)
	require.NoError(p.t, err)
	return content
}

// Put creates or replaces an object.
func (p *Prefix) Put(key string, content []byte) {
	p.t.Helper()
	_, err := p.client.PutObject(context.Background(), servers.Bucket, p.prefix+"/"+key, bytes.NewReader(content), int64(len(content)), minio.PutObjectOptions{})
	require.NoError(p.t, err)
}

// Delete deletes an object.
func (p *Prefix) Delete(key string) {
	p.t.Helper()
	require.NoError(p.t, p.client.RemoveObject(context.Background(), servers.Bucket, p.prefix+"/"+key, minio.RemoveObjectOptions{}))
}

// Keys lists the objects in order, without the records of the owner, and then the unfinished uploads.
func (p *Prefix) Keys() (keys []string) {
	p.t.Helper()
	for o := range p.client.ListObjects(context.Background(), servers.Bucket, minio.ListObjectsOptions{Prefix: p.prefix + "/", Recursive: true}) {
		require.NoError(p.t, o.Err)
		if !strings.HasSuffix(o.Key, "/") && !strings.HasPrefix(o.Key, p.prefix+"/_owner") {
			keys = append(keys, strings.TrimPrefix(o.Key, p.prefix+"/"))
		}
	}
	slices.Sort(keys)
	for u := range p.client.ListIncompleteUploads(context.Background(), servers.Bucket, p.prefix+"/", true) {
		require.NoError(p.t, u.Err)
		keys = append(keys, "unfinished "+u.Key)
	}
	return keys
}

// Query has DuckDB read the objects in place, as the view "archive". It decodes the rows into a slice of structs.
func (p *Prefix) Query(sql string, rows any) {
	p.t.Helper()
	servers.Need(p.t, "duckdb")
	// conda-forge's build of the extension lacks DuckDB's signature.
	cmd := exec.Command(servers.Find("duckdb"), "-unsigned", "-bail", "-json", "-init", "/dev/null", "-c", fmt.Sprintf(
		`SET autoinstall_known_extensions = false; LOAD httpfs; SET s3_endpoint = '%s'; SET s3_use_ssl = false; SET s3_url_style = 'path';
		SET s3_region = 'us-east-1'; SET s3_access_key_id = '%s'; SET s3_secret_access_key = '%s';
		CREATE VIEW archive AS FROM read_parquet('%s/**/*.parquet'); %s`,
		strings.TrimPrefix(p.endpoint, "http://"), servers.AccessKey, servers.SecretKey, p.URL, sql))
	var stderr strings.Builder
	cmd.Env, cmd.Stderr = []string{"HOME=" + p.t.TempDir()}, &stderr // no proxy and no other credentials
	out, err := cmd.Output()
	require.NoError(p.t, err, stderr.String())
	require.NoError(p.t, json.Unmarshal(out, rows), "%.200s", out)
}
