package httpapi

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
)

type brokenKeys struct{ ports.Keys }

func (brokenKeys) Watch(string, func()) func() { return func() {} }

func (brokenKeys) Check(context.Context, string) (model.DeviceKey, error) {
	return model.DeviceKey{}, errors.New("disk I/O error")
}

func TestHT9_AKeyThatCannotBeCheckedIsNotRefused(t *testing.T) {
	mux, w := http.NewServeMux(), httptest.NewRecorder()
	newPublicAPI(HTTPConfig{}, HTTPPorts{Keys: brokenKeys{}}, nil, slog.New(slog.DiscardHandler)).register(mux)
	mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/in/kd_KEY?lat=1&lon=2", nil))
	require.Equal(t, http.StatusServiceUnavailable, w.Code)
	require.NotEmpty(t, w.Header().Get("Retry-After"))
}
