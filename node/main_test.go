package node

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/kith-nearby/kith/internal/testkit/leak"
)

// leakChecked runs the tests and fails if they leave a goroutine behind.
type leakChecked struct{ *testing.M }

func (m leakChecked) Run() int { return leak.Check(m.M.Run, nil) }

// TestMain makes the test binary serve as a member of a cluster too (member_test.go).
func TestMain(m *testing.M) {
	testscript.Main(leakChecked{m}, map[string]func(){
		"member": member,
	})
}
