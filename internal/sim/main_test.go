package sim

import (
	"os"
	"testing"

	"github.com/kith-nearby/kith/internal/testkit/leak"
)

func TestMain(m *testing.M) { os.Exit(leak.Check(m.Run, nil)) }
