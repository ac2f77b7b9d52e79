// Package archive writes and reads history as Parquet objects in an S3-compatible store.
// Objects are immutable. The caller keeps the catalog of their keys and sizes.
package archive

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/kith-nearby/kith/store"
)

const (
	// partTimeouts is how many times longer than a read the upload of a part may take.
	partTimeouts = 6
	maxReads     = 32 // concurrent range requests
)

// ErrMissing is returned for an object that does not exist.
var ErrMissing = errors.New("the object does not exist")

// Store is a prefix in a bucket.
type Store struct {
	client         *minio.Core
	transport      *http.Transport
	bucket, prefix string
	timeout        time.Duration
	partSize       int // of a multipart upload, which holds one part in memory
	reads          chan struct{}
}

// Open prepares a client for s3://BUCKET/PREFIX without contacting the server. getenv
// supplies the AWS variables. timeout limits each request.
func Open(address string, getenv func(string) string, timeout time.Duration) (*Store, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "s3" || u.Host == "" {
		return nil, errors.New("invalid archive URL: write s3://BUCKET/PREFIX")
	}
	endpoint, err := url.Parse(cmp.Or(getenv("AWS_ENDPOINT_URL_S3"), getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com"))
	if err != nil || endpoint.Scheme != "http" && endpoint.Scheme != "https" || strings.Trim(endpoint.Path, "/") != "" {
		return nil, errors.New("invalid AWS_ENDPOINT_URL: write https://HOST or http://HOST:PORT, without a path")
	}
	s := &Store{bucket: u.Host, prefix: strings.Trim(u.Path, "/"), timeout: timeout, partSize: 8 << 20, reads: make(chan struct{}, maxReads)}
	if s.transport, err = minio.DefaultTransport(endpoint.Scheme == "https"); err != nil {
		return nil, err
	}
	s.client, err = minio.NewCore(endpoint.Host, &minio.Options{
		Creds: findCredentials(getenv), Secure: endpoint.Scheme == "https", Transport: s.transport,
		Region: cmp.Or(getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION")), MaxRetries: 3,
	})
	if err != nil {
		return nil, fmt.Errorf("invalid AWS_ENDPOINT_URL: %w", err)
	}
	return s, nil
}

// findCredentials tries the environment, the shared credentials file, and then the role of
// the pod, task or instance.
func findCredentials(getenv func(string) string) *credentials.Credentials {
	if id := getenv("AWS_ACCESS_KEY_ID"); id != "" {
		return credentials.NewStaticV4(id, getenv("AWS_SECRET_ACCESS_KEY"), getenv("AWS_SESSION_TOKEN"))
	}
	providers := []credentials.Provider{&credentials.FileAWSCredentials{}}
	otherRole := getenv("AWS_WEB_IDENTITY_TOKEN_FILE") + getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") + getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	if otherRole != "" || !strings.EqualFold(getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		providers = append(providers, &credentials.IAM{})
	}
	return credentials.NewChainCredentials(providers)
}

// Close closes idle connections.
func (s *Store) Close() { s.transport.CloseIdleConnections() }

// request runs one request for key. Its error never wraps io.EOF, which a Parquet reader
// would take for the end of the data.
func (s *Store) request(ctx context.Context, timeout time.Duration, key string, do func(ctx context.Context, name string) error) error {
	within, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	name := path.Join(s.prefix, key)
	switch err := do(within, name); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case minio.ToErrorResponse(err).Code == minio.NoSuchKey:
		return fmt.Errorf("s3://%s/%s: %w", s.bucket, name, ErrMissing)
	default:
		return unavailable(fmt.Sprintf("s3://%s/%s: %v", s.bucket, name, err))
	}
}

// unavailable is store.ErrUnavailable without its claim that the database is silent.
type unavailable string

func (e unavailable) Error() string { return string(e) }
func (unavailable) Unwrap() error   { return store.ErrUnavailable }

// readRange fills p from an offset of an object.
func (s *Store) readRange(ctx context.Context, key string, p []byte, offset int64) error {
	return s.request(ctx, s.timeout, key, func(ctx context.Context, name string) error {
		select {
		case s.reads <- struct{}{}:
			defer func() { <-s.reads }()
		case <-ctx.Done():
			return ctx.Err()
		}
		var o minio.GetObjectOptions
		if err := o.SetRange(offset, offset+int64(len(p))-1); err != nil {
			return err
		}
		body, _, _, err := s.client.GetObject(ctx, s.bucket, name, o)
		if err != nil {
			return err
		}
		defer body.Close()
		_, err = io.ReadFull(body, p)
		return err
	})
}

// Remove deletes an object and the parts of its unfinished uploads. Neither need exist.
func (s *Store) Remove(ctx context.Context, key string) error {
	return s.request(ctx, s.timeout, key, func(ctx context.Context, name string) error {
		if err := s.client.RemoveIncompleteUpload(ctx, s.bucket, name); err != nil {
			return err
		}
		return s.client.RemoveObject(ctx, s.bucket, name, minio.RemoveObjectOptions{})
	})
}

// Probe writes, reads and deletes a small object. It reports whether the bucket keeps
// deleted objects as old versions, if the credentials allow that question.
func (s *Store) Probe(ctx context.Context) (versioned bool, err error) {
	u := upload{s: s, ctx: ctx, key: "_probe-" + rand.Text(), buffer: []byte("kith")}
	if err := u.finish(); err != nil {
		return false, err
	}
	_ = s.request(ctx, s.timeout, "", func(ctx context.Context, _ string) error {
		config, err := s.client.GetBucketVersioning(ctx, s.bucket)
		versioned = config.Enabled()
		return err
	})
	return versioned, errors.Join(s.readRange(ctx, u.key, make([]byte, 2), 1), s.Remove(ctx, u.key))
}

// upload streams an object. One that fits into a part takes a single request.
type upload struct {
	s      *Store
	ctx    context.Context
	key    string
	buffer []byte
	size   int64
	id     string // of the multipart upload
	parts  []minio.CompletePart
}

func (u *upload) Write(p []byte) (int, error) {
	u.buffer, u.size = append(u.buffer, p...), u.size+int64(len(p))
	// Some stores require equal parts. The last one, which finish sends, must not be empty.
	for partSize := u.s.partSize; len(u.buffer) > partSize; {
		if err := u.sendPart(u.buffer[:partSize]); err != nil {
			return 0, err
		}
		u.buffer = append(u.buffer[:0], u.buffer[partSize:]...)
	}
	return len(p), nil
}

func (u *upload) sendPart(part []byte) error {
	s := u.s
	return s.request(u.ctx, partTimeouts*s.timeout, u.key, func(ctx context.Context, name string) (err error) {
		if u.id == "" {
			if u.id, err = s.client.NewMultipartUpload(ctx, s.bucket, name, minio.PutObjectOptions{}); err != nil {
				return err
			}
		}
		sent, err := s.client.PutObjectPart(ctx, s.bucket, name, u.id, len(u.parts)+1, bytes.NewReader(part), int64(len(part)),
			minio.PutObjectPartOptions{Sha256Hex: checksum(part), DisableContentSha256: true})
		u.parts = append(u.parts, minio.CompletePart{PartNumber: sent.PartNumber, ETag: sent.ETag})
		return err
	})
}

func (u *upload) finish() error {
	s := u.s
	if u.id != "" {
		if err := u.sendPart(u.buffer); err != nil {
			return err
		}
	}
	return s.request(u.ctx, partTimeouts*s.timeout, u.key, func(ctx context.Context, name string) (err error) {
		if u.id != "" {
			_, err = s.client.CompleteMultipartUpload(ctx, s.bucket, name, u.id, u.parts, minio.PutObjectOptions{})
			return err
		}
		_, err = s.client.PutObject(ctx, s.bucket, name, bytes.NewReader(u.buffer), int64(len(u.buffer)), "", checksum(u.buffer),
			minio.PutObjectOptions{DisableContentSha256: true})
		return err
	})
}

// checksum is signed with a request and verified by the server. It replaces the library's
// chunked signature, which not every store accepts.
func checksum(body []byte) string {
	sum := sha256.Sum256(body)
	return hex.EncodeToString(sum[:])
}
