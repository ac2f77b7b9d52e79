// Package archive writes and reads history as Parquet objects in an S3-compatible store.
// Objects are immutable. The caller keeps the catalog of their keys, sizes and checksums.
package archive

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/kith-nearby/kith/internal/store"
)

const (
	// partTimeouts is how many times longer than a read the upload of a part may take.
	partTimeouts = 6
	maxReads     = 32 // concurrent range requests
)

// Errors about one object.
var (
	ErrMissing = errors.New("the object does not exist")
	ErrDamaged = errors.New("the object is damaged")
	// ErrDenied is also store.ErrUnavailable. The object may be intact, in a cold storage class, or missing.
	ErrDenied = errors.New("the store refuses access to the object")
)

// Store is a prefix in a bucket.
type Store struct {
	client         *minio.Core
	transport      *http.Transport
	bucket, prefix string
	timeout        time.Duration
	partSize       int // of a multipart upload, which holds one part in memory
	reads          chan struct{}
	google         atomic.Bool // Google Cloud Storage has answered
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
		Creds:  findCredentials(getenv, &http.Client{Transport: s.transport, Timeout: timeout / 2}),
		Secure: endpoint.Scheme == "https", Transport: recognizer{s},
		Region: cmp.Or(getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION")), MaxRetries: 3,
	})
	if err != nil {
		return nil, fmt.Errorf("invalid AWS_ENDPOINT_URL: %w", err)
	}
	return s, nil
}

// Close closes idle connections.
func (s *Store) Close() { s.transport.CloseIdleConnections() }

// request runs one request for key.
func (s *Store) request(ctx context.Context, timeout time.Duration, key string, do func(ctx context.Context, name string) error) error {
	within, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	name := path.Join(s.prefix, key)
	return s.classify(ctx, name, do(within, name))
}

// classify never wraps io.EOF, which a Parquet reader would take for the end of the data.
func (s *Store) classify(ctx context.Context, name string, err error) error {
	switch code := minio.ToErrorResponse(err).Code; {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case code == minio.NoSuchKey:
		return fmt.Errorf("s3://%s/%s: %w", s.bucket, name, ErrMissing)
	case errors.Is(err, ErrDamaged):
		return err
	default:
		return &failure{fmt.Sprintf("s3://%s/%s: %v", s.bucket, name, err), code == minio.AccessDenied || code == "InvalidObjectState"}
	}
}

// failure is store.ErrUnavailable without its claim that the database is silent.
type failure struct {
	text   string
	denied bool
}

func (e *failure) Error() string { return e.text }
func (e *failure) Is(target error) bool {
	return target == store.ErrUnavailable || e.denied && target == ErrDenied
}

var errSize = fmt.Errorf("%w: its size has changed", ErrDamaged)

// readRange fills p from an offset of an object, which must have a size.
func (s *Store) readRange(ctx context.Context, key string, p []byte, offset, size int64) error {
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
		body, info, header, err := s.client.GetObject(ctx, s.bucket, name, o)
		if minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable {
			return errSize
		}
		if err != nil {
			return err
		}
		defer body.Close()
		_, total, partial := strings.Cut(header.Get("Content-Range"), "/")
		if n, err := strconv.ParseInt(total, 10, 64); err == nil && n != size || !partial && info.Size >= 0 && info.Size != size {
			return errSize
		}
		if !partial && offset > 0 {
			return errors.New("the store ignores the Range header")
		}
		_, err = io.ReadFull(body, p)
		return err
	})
}

// Remove deletes an object and the parts of its unfinished uploads. Neither need exist.
func (s *Store) Remove(ctx context.Context, key string) error {
	return s.request(ctx, s.timeout, key, func(ctx context.Context, name string) error {
		aborted := s.client.RemoveIncompleteUpload(ctx, s.bucket, name)
		if absent(aborted) || minio.ToErrorResponse(aborted).StatusCode == http.StatusNotImplemented {
			aborted = nil
		}
		if err := s.client.RemoveObject(ctx, s.bucket, name, minio.RemoveObjectOptions{}); err != nil && !absent(err) {
			return err
		}
		return aborted
	})
}

// absent recognizes the errors with which some stores, unlike Amazon S3, answer a needless deletion.
func absent(err error) bool {
	e := minio.ToErrorResponse(err)
	return e.StatusCode == http.StatusNotFound && e.Code != minio.NoSuchBucket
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
