package httpapi

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

type gpxFile struct {
	Tracks []struct {
		Name     string `xml:"name"`
		Segments []struct {
			Times []string `xml:"trkpt>time"`
		} `xml:"trkseg"`
	} `xml:"trk"`
}

func encodeRows(format string, rows []ports.HistoryRow, next string) []byte {
	var out bytes.Buffer
	w := bufio.NewWriter(&out)
	document := exports[format].begin(w)
	for i := range rows {
		document.row(&rows[i])
	}
	document.end(next)
	_ = w.Flush()
	return out.Bytes()
}

func TestExportHasTheWholeRange(t *testing.T) {
	const n = exportPage + 1
	b := newBench(t, nil)
	b.history[b.id("ann")] = manyRows(n)
	get := func(format string) []byte {
		w := b.call("ann", "GET", "/v1/history?format="+format, "")
		require.Empty(t, w.Header().Get("Link"))
		return w.Body.Bytes()
	}
	require.Equal(t, 1+n, bytes.Count(get("csv"), []byte("\n")))
	var collection struct{ Features []struct{} }
	require.NoError(t, json.Unmarshal(get("geojson"), &collection))
	require.Len(t, collection.Features, n)
	var file gpxFile
	require.NoError(t, xml.Unmarshal(get("gpx"), &file))
	require.Len(t, file.Tracks[0].Segments[0].Times, n)

	w := b.call("ann", "GET", "/v1/history", "")
	require.Contains(t, w.Header().Get("Link"), "limit=1000")
	require.Len(t, body[HistoryBody](t, w, 200).Fixes, 1000, "JSON is always paged")
}

func TestExportLeavesOutFixesAtZeroZero(t *testing.T) {
	b := newBench(t, nil)
	rows := manyRows(4)
	rows[0].Fix.At, rows[2].Fix.At.Lat, rows[3].Fix.At.Lng = point(t, 0, 0), 0, 0
	b.history[b.id("ann")] = rows
	for format, mark := range map[string]string{"gpx": "<trkpt", "geojson": `"Point"`, "csv": "phone"} {
		require.Equal(t, 3, strings.Count(b.call("ann", "GET", "/v1/history?format="+format, "").Body.String(), mark), format)
	}
	require.Len(t, body[HistoryBody](t, b.call("ann", "GET", "/v1/history", ""), 200).Fixes, 4, "JSON has every accepted fix")
}

// hookedHistory calls before for each page.
type hookedHistory struct {
	*bench
	before func(context.Context, ports.HistoryQuery) error
}

func (h hookedHistory) History(ctx context.Context, user presence.PublicID, q ports.HistoryQuery) ([]ports.HistoryRow, string, error) {
	if err := h.before(ctx, q); err != nil {
		return nil, "", err
	}
	q.Limit = 500
	return h.bench.History(ctx, user, q)
}

// exportOverTCP downloads 1500 fixes from a server whose deadlines are all one second.
func exportOverTCP(t *testing.T, protocol, format string, before func(context.Context, ports.HistoryQuery) error) ([]byte, error) {
	b := newBench(t, nil)
	b.history[b.id("ann")] = manyRows(1500)
	ports := HTTPPorts{Accounts: b, Histories: hookedHistory{b, before}, Hub: b.hub}
	cfg := HTTPConfig{Within: time.Second, Now: func() time.Time { return edgetest.Now }}
	server := httptest.NewUnstartedServer(NewPublicHandler(cfg, ports, b.auth, http.NotFoundHandler(), slog.New(slog.DiscardHandler), prometheus.NewRegistry()))
	server.Config.ReadHeaderTimeout, server.Config.ReadTimeout, server.Config.WriteTimeout = time.Minute, time.Second, time.Second
	server.Start()
	defer server.Close()
	token, err := b.auth.Issue("ann", time.Hour, edgetest.Now)
	require.NoError(t, err)
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	require.NoError(t, err)
	defer conn.Close()
	fmt.Fprintf(conn, "GET /v1/history?format=%s %s\r\nHost: kith\r\nAuthorization: Bearer %s\r\n\r\n", format, protocol, token)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}

func TestExportOutlastsRequestDeadlines(t *testing.T) {
	file, err := exportOverTCP(t, "HTTP/1.1", "csv", func(ctx context.Context, q ports.HistoryQuery) error {
		if q.Cursor == "" {
			<-ctx.Done()
			return nil
		}
		return ctx.Err()
	})
	require.NoError(t, err)
	require.Equal(t, 1501, bytes.Count(file, []byte("\n")))
}

func TestExportFailureAbortsTheResponse(t *testing.T) {
	for _, protocol := range []string{"HTTP/1.1", "HTTP/1.0"} {
		for _, format := range []string{"csv", "gpx", "geojson"} {
			_, err := exportOverTCP(t, protocol, format, func(_ context.Context, q ports.HistoryQuery) error {
				if q.Cursor != "" {
					return ports.ErrUnavailable
				}
				return nil
			})
			require.Error(t, err, "%s, %s", protocol, format)
		}
	}
}

func TestExportToASlowClient(t *testing.T) {
	b := newBench(t, nil)
	b.history[b.id("ann")] = manyRows(3 * exportPage)
	token, err := b.auth.Issue("ann", time.Hour, edgetest.Now)
	require.NoError(t, err)
	synctest.Test(t, func(t *testing.T) {
		download := func(perPiece time.Duration) {
			r := newRequest("GET", "/v1/history?format=csv", "")
			r.Header.Set("Authorization", "Bearer "+token)
			b.handler.ServeHTTP(&reluctant{ResponseWriter: httptest.NewRecorder(), after: perPiece}, r)
		}
		began := time.Now()
		require.NotPanics(t, func() { download(3 * time.Second) })
		require.Greater(t, time.Since(began), edge.AnswerWithin)
		require.PanicsWithValue(t, http.ErrAbortHandler, func() { download(15 * time.Second) })
	})
}

func TestExportGPXFollowsTheSchema(t *testing.T) {
	rows := manyRows(3)
	rows[0].Fix.Altitude, rows[0].Fix.At.Lng = 0.00003, 1_800_000_000
	rows[1].Fix.TS += 15 * 60_000
	rows[2].Fix.TS += 24 * 3_600_000
	text := encodeRows("gpx", rows, "")
	require.Contains(t, string(text), `lon="-180"><ele>0.00003</ele>`)
	var file gpxFile
	require.NoError(t, xml.Unmarshal(text, &file))
	require.Len(t, file.Tracks[0].Segments, 2)
	require.Len(t, file.Tracks[0].Segments[0].Times, 2)
}

func TestExportGPXBoundsHeldFixes(t *testing.T) {
	rows := manyRows(gpxMaxHeld + 10)
	for i := range rows {
		rows[i].Device = "phone"
	}
	rows[0].Device, rows[2].Device, rows[len(rows)-2].Device = "tablet", "watch", "tablet"
	var got []string
	for _, track := range strings.Split(string(encodeRows("gpx", rows, "")), "<name>")[1:] {
		name, _, _ := strings.Cut(track, "<")
		got = append(got, fmt.Sprint(name, " ", strings.Count(track, "<trkpt")))
	}
	require.Equal(t, []string{"tablet 1", "watch 1", "phone 20007", "tablet 1"}, got)
}

func TestExportKeepsDeviceNames(t *testing.T) {
	for name, cell := range map[string]string{
		"pixel": "pixel", "Zoë’s iPhone": `"Zoë’s iPhone"`, "x;=1+1": `"x;=1+1"`, "x;=1+1;": `"x;'=1+1;"`, " =1": `"' =1"`,
	} {
		rows := manyRows(1)
		rows[0].Device = model.DeviceCalled(name)
		require.Contains(t, string(encodeRows("csv", rows, "")), ","+cell+",")
		require.Contains(t, string(encodeRows("gpx", rows, "")), "<name>"+name+"</name>")
	}
}
