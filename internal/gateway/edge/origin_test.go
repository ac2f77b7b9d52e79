package edge

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOrigins_OfAppsAndProxies(t *testing.T) {
	o := NewOrigins([]string{"capacitor://localhost", "https://*.example.org", "https://app.example.com:443"}, false)
	for origin, allowed := range map[string]bool{
		"capacitor://localhost": true, "https://a.example.org": true, "https://a.b.example.org": true, "https://app.example.com": true, "https://kith.test": true,
		"https://example.org": false, "https://evilexample.org": false, "http://a.example.org": false, "https://a.example.org:8443": false,
		"https://a.example.org.evil.test": false, "https://evil.test/.example.org": false, "http://kith.test": false, "null": false,
	} {
		r := httptest.NewRequest(http.MethodOptions, "https://kith.test:443/v1/me", nil)
		r.Header.Set("Origin", origin)
		r.Header.Set("Access-Control-Request-Method", "GET")
		r.Header.Set("Access-Control-Request-Headers", "authorization,baggage,traceparent")
		w := httptest.NewRecorder()
		o.CORS(http.NotFoundHandler()).ServeHTTP(w, r)
		if assert.Equal(t, allowed, w.Code == http.StatusNoContent, origin) && allowed {
			assert.Contains(t, w.Header().Get("Access-Control-Allow-Headers"), "baggage,traceparent")
		}
	}
}
