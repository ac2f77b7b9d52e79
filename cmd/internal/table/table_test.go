package table

import (
	"encoding/csv"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// readAll returns the rows from the header on.
func readAll(r io.Reader) (rows []Row, err error) {
	in, err := Open(Decode(r), Options{IsHeader: func(fields []string) bool { return slices.Contains(fields, "lat") }})
	if err != nil {
		return nil, err
	}
	from := 0
	if in.Header >= 0 {
		from = in.Sample[in.Header].Line
	}
	for row, err := range in.Rows(from) {
		if err != nil {
			return rows, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func TestEveryDialectGivesTheSameRows(t *testing.T) {
	const text = "Tracks, 5\" screen\n\nid¦note¦lat\n Zoë ¦¦\"1,5\" \n¦¦\n  \nbob¦\"two\n\nlines\"¦2"
	want := []Row{{3, []string{"id", "note", "lat"}}, {4, []string{"Zoë", "", "1,5"}}, {7, []string{"bob", "two\n\nlines", "2"}}}
	for _, enc := range []encoding.Encoding{
		unicode.UTF8, unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		for _, separator := range []string{",", ", ", ";", "\t"} {
			for _, end := range []string{"\n", "\r\n", "\r"} {
				file, err := enc.NewEncoder().String(strings.NewReplacer("¦", separator, "\n", end).Replace(text))
				require.NoError(t, err)
				got, err := readAll(iotest.OneByteReader(strings.NewReader(file)))
				require.NoError(t, err)
				require.Equal(t, want, got, "%v %q %q", enc, separator, end)
			}
		}
	}
}

func TestOtherEncodingsAreRefused(t *testing.T) {
	for _, enc := range []encoding.Encoding{
		charmap.Windows1252, utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), utf32.UTF32(utf32.BigEndian, utf32.UseBOM),
		unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
	} {
		for _, text := range []string{"Title\nHöhe,lat\n1,2\n", "Zoë,1\n"} {
			file, err := enc.NewEncoder().String(text)
			require.NoError(t, err)
			_, err = readAll(strings.NewReader(file))
			require.ErrorIs(t, err, ErrEncoding, "%v %q", enc, text)
		}
	}
}

func TestOversizedRowsAreRefusedEarly(t *testing.T) {
	for filler, want := range map[string]string{"ann,bob\n": "line 2 has an unclosed", "xxxxxxxx": "line 2 is longer than"} {
		file := strings.NewReader("a,b\n\"" + strings.Repeat(filler, MaxRow/2))
		_, err := readAll(file)
		require.ErrorContains(t, err, want)
		require.Greater(t, file.Len(), 2*MaxRow, "the rest is not read")
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	_, err := readAll(strings.NewReader("a,b\n\n\"c,d\ne,f\n"))
	require.ErrorContains(t, err, "line 3 has an unclosed")
	_, err = readAll(io.MultiReader(strings.NewReader("ann,bob\nann,ca"), iotest.ErrReader(io.ErrClosedPipe)))
	require.ErrorIs(t, err, io.ErrClosedPipe)
}

func TestNumber(t *testing.T) {
	for text, want := range map[string]float64{
		"12.5": 12.5, "12,5": 12.5, "−１２.5": -12.5, "1,25E+01": 12.5, "0,125": 0.125, "1.234": 1.234,
		"1,234.5": 1234.5, "1.234,5": 1234.5, "1\u00a0234,5": 1234.5, "1'234": 1234, "1.234.567": 1234567, "1,234,567": 1234567,
	} {
		got, err := Number(text, false)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"", "NaN", "inf", "1,2,3", "1.234.5", "12 5", "(3)", "3-", "12 m"} {
		_, err := Number(text, false)
		require.ErrorIs(t, err, ErrNumber, text)
	}
	for text, decimalComma := range map[string]bool{"1,234": false, "1.234": true} {
		_, err := Number(text, decimalComma)
		require.ErrorIs(t, err, ErrThousands)
	}
}

func FuzzRead(f *testing.F) {
	for _, seed := range []string{"a,b\r\n", "sep=;\nid;lat\n\"x\n\";1", "\xff\xfea\x00", "\"", "# x\n;;\r"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		rows, _ := readAll(strings.NewReader(text))
		for i, row := range rows {
			require.NotEmpty(t, row.Values())
			require.True(t, i == 0 || row.Line > rows[i-1].Line)
		}
		// Whatever a field contains, it does not disturb its neighbours.
		var file strings.Builder
		w := csv.NewWriter(&file)
		w.Comma = ';'
		note := strings.ReplaceAll(text[:min(len(text), 1000)], "lat", "")
		require.NoError(t, w.WriteAll([][]string{{"id", "note", "lat"}, {"ann", note, "1,5"}}))
		rows, err := readAll(strings.NewReader(file.String()))
		require.NoError(t, err)
		require.Len(t, rows, 2)
		require.Equal(t, "1,5", rows[1].Field(2))
	})
}

func FuzzNumber(f *testing.F) {
	f.Add("1.234,5", true)
	f.Fuzz(func(t *testing.T, text string, decimalComma bool) {
		v, err := Number(text, decimalComma)
		if err != nil {
			return
		}
		require.False(t, math.IsInf(v, 0))
		again, err := Number(strings.Replace(strconv.FormatFloat(v, 'f', -1, 64), ".", ",", 1), true)
		require.NoError(t, err)
		require.Equal(t, v, again)
	})
}
