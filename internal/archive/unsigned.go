package archive

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"time"
)

// IsPublic reports whether the record of the owner can be read without credentials. That object has
// no position, and is written like all others. Without a record the result is false.
// An error means that the store has given no clear answer.
func (s *Store) IsPublic(ctx context.Context) (bool, error) {
	var served []byte
	if err := s.request(ctx, s.timeout, ownerKey(""), func(ctx context.Context, name string) (err error) {
		served, err = s.readUnsigned(ctx, name)
		return err
	}); err != nil || len(served) == 0 {
		return false, err
	}
	// A proxy may answer with a page for signing in.
	record, _, err := s.ReadOwner(ctx, "")
	return bytes.Equal(served, record), err
}

// readUnsigned returns the beginning of an object, or nil if the store refuses. It follows no redirect.
func (s *Store) readUnsigned(ctx context.Context, name string) ([]byte, error) {
	// Only the library knows the bucket's region and style of address.
	address, err := s.client.PresignedGetObject(ctx, s.bucket, name, time.Minute, nil)
	if err != nil {
		return nil, err
	}
	address.RawQuery = ""
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return nil, err
	}
	response, err := s.transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxOwner))
	switch status := response.StatusCode; {
	case status == http.StatusOK:
		return body, err
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests:
		return nil, fmt.Errorf("a request without credentials got status %d", status)
	}
	return nil, nil
}
