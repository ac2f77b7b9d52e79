package archive

import (
	"encoding/hex"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/presence"
)

func open(t *testing.T) (*Store, *s3test.Prefix) {
	bucket := s3test.New(t)
	s, err := Open(bucket.URL, bucket.Getenv, time.Minute)
	require.NoError(t, err)
	t.Cleanup(s.Close)
	return s, bucket
}

const perUser = 3000

// manyRows returns rows that compress badly. Users have odd ids.
func manyRows(n int) []Row {
	source := rand.NewChaCha8([32]byte{})
	r := rand.New(source)
	var id [64]byte
	rows := make([]Row, n)
	for i := range rows {
		_, _ = source.Read(id[:])
		device := model.DeviceID(hex.EncodeToString(id[:]))
		rows[i] = Row{User: presence.UserID(1 + i/perUser*2), Device: device, Fix: model.Fix{
			At:  geo.Point{Lat: r.Int32N(900_000_000), Lng: -r.Int32N(1_800_000_000)},
			Seq: uint64(i), TS: presence.Millis(i % perUser), Speed: r.Float32(),
		}}
	}
	return rows
}

func write(t *testing.T, s *Store, rows []Row) (int64, Checksums, error) {
	w := s.Create(t.Context(), "a.parquet")
	for _, r := range rows {
		if err := w.Add("ann", r); err != nil {
			return 0, nil, err
		}
	}
	return w.Finish()
}

func TestLargeObject(t *testing.T) {
	t.Parallel()
	s, bucket := open(t)
	s.partSize = 5 << 20                    // the least that S3 accepts
	rows := manyRows(2*groupRows + perUser) // three row groups and two parts
	size, checksums, err := write(t, s, rows)
	require.NoError(t, err)
	require.Greater(t, size, int64(s.partSize))
	scan := func(f Filter) (found []Row, err error) {
		for r, err := range s.Scan(t.Context(), "a.parquet", size, checksums, f) {
			if err != nil {
				return found, err
			}
			found = append(found, r)
		}
		return found, nil
	}
	var requests atomic.Int32
	bucket.Inject(func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Header.Get("Range") != "" {
			requests.Add(1)
		}
		store.ServeHTTP(w, r)
	})
	for _, c := range []struct {
		filter   Filter
		want     []Row
		requests int32
	}{
		{Filter{}, rows, 4},
		{Filter{User: 7, First: 10, Last: 2000}, rows[3*perUser+10 : 3*perUser+2001], 2},
		{Filter{User: 21, First: math.MinInt64, Last: math.MaxInt64}, rows[10*perUser : 11*perUser], 3}, // in two row groups
		{Filter{User: 8, Last: math.MaxInt64}, nil, 2},
		{Filter{User: 1000, Last: math.MaxInt64}, nil, 1},
	} {
		requests.Store(0)
		found, err := scan(c.filter)
		require.NoError(t, err)
		require.Len(t, found, len(c.want))
		for i := range found {
			if found[i] != c.want[i] {
				t.Fatalf("%+v: row %d differs", c.filter, i)
			}
		}
		require.Equal(t, c.requests, requests.Load(), "%+v", c.filter)
	}

	var counted []struct{ Rows, Seqs int }
	bucket.Query("SELECT count(*) AS rows, count(DISTINCT seq) AS seqs FROM archive", &counted)
	require.Equal(t, []struct{ Rows, Seqs int }{{len(rows), len(rows)}}, counted)

	requests.Store(0)
	bucket.Inject(func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		if requests.Add(1) > 2 {
			s3test.Midway(w, r, store)
		}
		store.ServeHTTP(w, r)
	})
	_, err = scan(Filter{})
	require.ErrorIs(t, err, store.ErrUnavailable, "the second row group is cut short")
}

// With checksums, every flipped bit is an error. Without them, one in the footer is an error or has no effect.
func TestFlippedBits(t *testing.T) {
	t.Parallel()
	s, bucket := open(t)
	rows := manyRows(2)
	size, checksums, err := write(t, s, rows)
	require.NoError(t, err)
	content := bucket.Get("a.parquet")
	scan := func(c Checksums, f Filter) (found []Row, err error) {
		o := object{size: size, checksums: c, fetch: func(p []byte, offset int64) error {
			copy(p, content[offset:])
			return nil
		}}
		err = o.scan(f, func(r Row) bool {
			found = append(found, r)
			return true
		})
		return found, err
	}
	footer, _, _ := checksums.find(size - 1)
	for i := int64(0); i < size; i += 7 {
		content[i] ^= 1 << (i % 8)
		_, err := scan(checksums, Filter{})
		require.ErrorIs(t, err, ErrDamaged, "byte %d", i)
		if i >= footer {
			if found, err := scan(nil, Filter{User: 1, Last: perUser}); err == nil {
				require.Equal(t, rows, found, "byte %d", i)
			}
		}
		content[i] ^= 1 << (i % 8)
	}
	for _, c := range []Checksums{checksums, nil} {
		found, err := scan(c, Filter{})
		require.NoError(t, err)
		require.Equal(t, rows, found)
	}
}

func TestOwnerIsReplacedOnlyByItsReader(t *testing.T) {
	t.Parallel()
	s, _ := open(t)
	require.NoError(t, s.WriteOwner(t.Context(), "", []byte("first"), ""))
	require.ErrorIs(t, s.WriteOwner(t.Context(), "", []byte("late"), ""), ErrChanged)
	_, version, err := s.ReadOwner(t.Context(), "")
	require.NoError(t, err)
	require.NoError(t, s.WriteOwner(t.Context(), "", []byte("second"), version))
	require.ErrorIs(t, s.WriteOwner(t.Context(), "", []byte("late"), version), ErrChanged)
}

func TestRemoveDeletesAnUnfinishedUpload(t *testing.T) {
	t.Parallel()
	s, bucket := open(t)
	s.partSize = 64 << 10
	bucket.Inject(func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.URL.Query().Get("partNumber") == "2" {
			s3test.Down(w, r, store)
		}
		store.ServeHTTP(w, r)
	})
	_, _, err := write(t, s, manyRows(perUser))
	require.ErrorIs(t, err, store.ErrUnavailable)
	require.Len(t, bucket.Keys(), 1)
	require.NoError(t, s.Remove(t.Context(), "a.parquet"))
	require.Empty(t, bucket.Keys())
}

func TestProbe(t *testing.T) {
	t.Parallel()
	s, bucket := open(t)
	require.NoError(t, s.Probe(t.Context()))
	require.Empty(t, bucket.Keys())

	bucket.Variables = append([]string{"AWS_SECRET_ACCESS_KEY=mistaken"}, bucket.Variables...)
	s, err := Open(bucket.URL, bucket.Getenv, time.Minute)
	require.NoError(t, err)
	defer s.Close()
	err = s.Probe(t.Context())
	require.ErrorContains(t, err, "signature")
	require.NotContains(t, err.Error(), "mistaken")

	bucket.Variables = []string{"AWS_ENDPOINT_URL=localhost:9000"}
	_, err = Open(bucket.URL, bucket.Getenv, time.Minute)
	require.ErrorContains(t, err, "write https://HOST")
}

func TestCredentialsAreRequired(t *testing.T) {
	bucket, file := s3test.New(t), filepath.Join(t.TempDir(), "config")
	require.NoError(t, os.WriteFile(file, []byte("[profile ops]\nrole_arn = arn:aws:iam::1:role/ops\n[profile half]\naws_access_key_id = A\n"), 0o600))
	t.Setenv("AWS_CONFIG_FILE", file)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file+".absent")
	bucket.Inject(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		t.Error("a request without credentials was sent")
		s3test.Refuse(w, http.StatusForbidden, "AccessDenied")
	})
	endpoint := bucket.Getenv("AWS_ENDPOINT_URL_S3")
	for _, c := range []struct{ profile, key, reason string }{
		{"ops", "", "role_arn"},
		{"half", "", "partial"},
		{"absent", "", "absent"},
		{"ops", "A", "AWS_SECRET_ACCESS_KEY"},
	} {
		t.Setenv("AWS_PROFILE", c.profile)
		bucket.Variables = []string{
			"AWS_ENDPOINT_URL=" + endpoint, "AWS_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true",
			"AWS_PROFILE=" + c.profile, "AWS_ACCESS_KEY_ID=" + c.key,
		}
		s, err := Open(bucket.URL, bucket.Getenv, time.Minute)
		require.NoError(t, err)
		err = s.Remove(t.Context(), "a.parquet")
		s.Close()
		require.ErrorContains(t, err, "no credentials")
		require.ErrorContains(t, err, c.reason)
	}
}
