package scenarios

import (
	"encoding/csv"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The export spans two queries, and fixes of the same millisecond lie on both sides.
func TestExportHasEveryFixOnce(t *testing.T) {
	t.Parallel()
	t.Run("sqlite", func(t *testing.T) { onOneNode(t, func(t *testing.T, tw *town) { testExport(t, tw.start()) }) })
	t.Run("postgres", func(t *testing.T) { testExport(t, newTown(t, onPostgres(t))) })
}

func testExport(t *testing.T, tw *town) {
	const n = 5100
	began, device := presence.Millis(time.Now().UnixMilli()-n), strings.Repeat("📱", presence.MaxIDLength)
	ann, _, err := tw.node.Store.Ensure(t.Context(), "ann", began)
	require.NoError(t, err)
	batch := &model.Batch{User: ann.ID, Device: model.DeviceCalled(device)}
	for i := range n {
		batch.Fixes = append(batch.Fixes, model.Fix{At: geo.Point{Lat: 1}, Seq: uint64(i + 1), TS: began + presence.Millis(i/7)})
	}
	require.NoError(t, tw.node.Store.Append(t.Context(), []*model.Batch{batch}))

	status, file := tw.call(http.MethodGet, "/v1/history?format=csv", tw.token("ann"), nil)
	require.Equal(t, http.StatusOK, status)
	rows, err := csv.NewReader(strings.NewReader(file)).ReadAll()
	require.NoError(t, err)
	require.Equal(t, 1+n, len(rows))
	for i, row := range rows[1:] {
		require.Equal(t, []string{device, strconv.Itoa(i + 1)}, row[2:4])
	}
}
