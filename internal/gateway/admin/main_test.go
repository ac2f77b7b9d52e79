package admin

import (
	"net/http"
	"os"
	"testing"

	"github.com/kith-nearby/kith/internal/testkit/leak"
)

// No test leaves a goroutine behind.
func TestMain(m *testing.M) {
	os.Exit(leak.Check(m.Run, http.DefaultTransport.(*http.Transport).CloseIdleConnections))
}
