package table

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

func gzipped(t testing.TB, text string) string {
	var out strings.Builder
	w := gzip.NewWriter(&out)
	_, err := io.WriteString(w, text)
	require.NoError(t, errors.Join(err, w.Close()))
	return out.String()
}

func decompressed(data string) (string, error) {
	text, err := io.ReadAll(Decompress(iotest.DataErrReader(strings.NewReader(data))))
	return string(text), err
}

func TestDecompress_ReadsConcatenatedFiles(t *testing.T) {
	text, err := decompressed(gzipped(t, "a,b\n") + gzipped(t, "c,d\n"))
	require.NoError(t, err)
	require.Equal(t, "a,b\nc,d\n", text)
}

func TestDecompress_NamesTheFault(t *testing.T) {
	whole := gzipped(t, "id,lat\nann,1\n")
	for n := len(gzipSignature); n < len(whole); n++ {
		_, err := readAll(Decompress(strings.NewReader(whole[:n])))
		require.Equal(t, ErrCutOff, err, "%d bytes", n)
	}
	for _, at := range []int{2, 10, len(whole) - 5} { // in the header, the data and the checksum
		_, err := decompressed(whole[:at] + "\xff" + whole[at+1:])
		require.Equal(t, errDamaged, err, "byte %d", at)
	}
	broken := errors.New("input/output error")
	for _, n := range []int{0, 1, 5, 15} {
		_, err := io.ReadAll(Decompress(io.MultiReader(strings.NewReader(whole[:n]), iotest.ErrReader(broken))))
		require.Equal(t, broken, err, "%d bytes", n)
	}
}

func TestDecompress_StopsABombEarly(t *testing.T) {
	bomb := strings.Repeat(gzipped(t, strings.Repeat("\n", 1<<20)), 10_000)
	n, err := io.Copy(io.Discard, Decompress(strings.NewReader(bomb)))
	require.Equal(t, errBomb, err)
	require.Less(t, n, int64(ratioFrom+1<<20))
}

func TestDecompress_ReadsLargeFilesOfAnOrdinaryRatio(t *testing.T) {
	part := gzipped(t, strings.Repeat("\n", 4<<10))
	const parts = 2 * ratioFrom / (4 << 10)
	n, err := io.Copy(io.Discard, Decompress(strings.NewReader(strings.Repeat(part, parts))))
	require.NoError(t, err)
	require.EqualValues(t, 2*ratioFrom, n)
}

func TestOtherArchivesAreRefused(t *testing.T) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	require.NoError(t, errors.Join(w.WriteHeader(&tar.Header{Name: "a.csv"}), w.Close()))
	for _, data := range []string{gzipped(t, archive.String()), gzipped(t, gzipped(t, "a,b")), "\xfd7zXZ\x00\x00\x04", "\x28\xb5\x2f\xfd\x04\x58\x21"} {
		_, err := readAll(Decompress(strings.NewReader(data)))
		require.ErrorIs(t, err, ErrEncoding)
	}
}

func FuzzDecompress(f *testing.F) {
	for _, seed := range []string{"", "\x1f", gzipSignature, "a,b\n", gzipped(f, "a,b\n")} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data string) {
		text, err := decompressed(data)
		if strings.HasPrefix(data, gzipSignature) {
			require.Contains(t, []error{nil, ErrCutOff, errDamaged, errBomb}, err)
		} else {
			require.NoError(t, err)
			require.Equal(t, data, text)
		}
		text, err = decompressed(gzipped(t, data))
		require.NoError(t, err)
		require.Equal(t, data, text)
	})
}
