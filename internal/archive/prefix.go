package archive

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

const maxOwner = 64 << 10

// ownerKey names the record of the prefix's owner, or with a day its renewals on that day.
func ownerKey(day string) string { return strings.TrimSuffix("_owner-"+day, "-") }

// ErrChanged is returned by WriteOwner if another process has written first.
var ErrChanged error = &failure{text: "another process is changing the owner of the archive"}

// ReadOwner returns the record of the prefix's owner, or with a day its last renewal on that
// day, and the object's version. The record is nil if there is none.
func (s *Store) ReadOwner(ctx context.Context, day string) (record []byte, version string, err error) {
	read := func(ctx context.Context, name string) error {
		body, info, _, err := s.client.GetObject(ctx, s.bucket, name, minio.GetObjectOptions{})
		if err != nil {
			return err
		}
		defer body.Close()
		version = info.ETag
		record, err = io.ReadAll(io.LimitReader(body, maxOwner))
		return err
	}
	key := ownerKey(day)
	// A missing key answers 403 without s3:ListBucket, and on some stores if that is limited to a prefix.
	if err = s.request(ctx, s.timeout, key, read); errors.Is(err, ErrDenied) {
		var listed bool
		if listed, err = s.lists(ctx, key); listed { // it may have been created meanwhile
			err = s.request(ctx, s.timeout, key, read)
		} else if errors.Is(err, ErrDenied) {
			err = nil
		}
	}
	if errors.Is(err, ErrMissing) {
		err = nil
	}
	return record, version, err
}

// lists reports whether a listing has the key.
func (s *Store) lists(ctx context.Context, key string) (found bool, err error) {
	err = s.request(ctx, s.timeout, key, func(ctx context.Context, name string) error {
		for o := range s.client.ListObjectsIter(ctx, s.bucket, minio.ListObjectsOptions{Prefix: name, Recursive: true}) {
			if found = o.Key == name; found || o.Err != nil {
				return o.Err
			}
		}
		return ctx.Err() // a cancelled listing just ends
	})
	return found, err
}

// RemoveOwner deletes the renewals of a day.
func (s *Store) RemoveOwner(ctx context.Context, day string) error {
	return s.Remove(ctx, ownerKey(day))
}

// WriteOwner replaces a version of what ReadOwner returns; "" = there is none. That is atomic
// only on stores with conditional writes.
func (s *Store) WriteOwner(ctx context.Context, day string, record []byte, version string) error {
	var status int
	put := func(o minio.PutObjectOptions) error {
		o.DisableContentSha256 = true
		return s.request(ctx, partTimeouts*s.timeout, ownerKey(day), func(ctx context.Context, name string) error {
			_, err := s.client.PutObject(ctx, s.bucket, name, bytes.NewReader(record), int64(len(record)), "", checksum(record), o)
			status = minio.ToErrorResponse(err).StatusCode
			return err
		})
	}
	var condition minio.PutObjectOptions
	if version == "" {
		condition.SetMatchETagExcept("*")
	} else {
		condition.SetMatchETag(version)
	}
	switch err := put(condition); {
	case status == http.StatusConflict, status == http.StatusPreconditionFailed && version == "":
		return ErrChanged
	case status != http.StatusPreconditionFailed && status != http.StatusNotImplemented && status != http.StatusBadRequest:
		return err
	}
	if _, current, _ := s.ReadOwner(ctx, day); current != version {
		return ErrChanged
	}
	return put(minio.PutObjectOptions{}) // the condition holds, so the store cannot evaluate it
}

// Entry is an object in a listing.
type Entry struct {
	Size     int64
	Modified time.Time
}

// List returns the objects whose keys begin with "day=". Others, such as those of a nested prefix, are not Kith's.
func (s *Store) List(ctx context.Context) (map[string]Entry, error) {
	const first = "day="
	found := map[string]Entry{}
	within, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(s.timeout, func() { cancel(context.DeadlineExceeded) })
	defer silence.Stop()
	name := path.Join(s.prefix, first)
	for o := range s.client.ListObjectsIter(within, s.bucket, minio.ListObjectsOptions{Prefix: name, Recursive: true}) {
		if o.Err != nil {
			return nil, s.classify(ctx, name, o.Err)
		}
		silence.Reset(s.timeout)
		if key := first + strings.TrimPrefix(o.Key, name); key == path.Clean(key) { // requests would address another object
			found[key] = Entry{o.Size, o.LastModified}
		}
	}
	return found, s.classify(ctx, name, context.Cause(within)) // a cancelled listing just ends
}

// Probe writes, reads and deletes a small object.
func (s *Store) Probe(ctx context.Context) error {
	u := upload{s: s, ctx: ctx, key: "_probe-" + rand.Text(), buffer: []byte("kith")}
	if err := u.finish(); err != nil {
		return err
	}
	return errors.Join(s.readRange(ctx, u.key, make([]byte, 2), 1, int64(len(u.buffer))), s.Remove(ctx, u.key))
}

// Versioning returns "Enabled" or "Suspended", or "" if the bucket has never kept old versions.
func (s *Store) Versioning(ctx context.Context) (status string, err error) {
	err = s.request(ctx, s.timeout, "", func(ctx context.Context, _ string) error {
		config, err := s.client.GetBucketVersioning(ctx, s.bucket)
		status = config.Status
		return err
	})
	return status, err
}

// MaySoftDelete reports whether earlier answers came from Google Cloud Storage, whose buckets
// keep deleted objects by default. The S3 API cannot show whether a bucket does.
func (s *Store) MaySoftDelete() bool { return s.google.Load() }

// recognizer notes which service answers, since the endpoint may be a proxy or a private name.
type recognizer struct{ s *Store }

func (r recognizer) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := r.s.transport.RoundTrip(request)
	if err == nil && response.Header.Get("X-Guploader-Uploadid")+response.Header.Get("X-Goog-Generation") != "" {
		r.s.google.Store(true)
	}
	return response, err
}
