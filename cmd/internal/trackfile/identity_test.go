package trackfile

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/model"
)

func TestTF2_ADeviceSurvivesSavingTheFileAgain(t *testing.T) {
	for saved, want := range map[model.DeviceID]model.DeviceID{
		"Zoe\u0308": "import:Zoë", "my\u00a0phone": "import:my phone", "-123456.0": "import:-123456", "watch 2.0": "import:watch 2.0",
	} {
		row := Row{Device: deviceFor(saved)}
		assert.Equal(t, want, row.Device)
		for _, row.Fix.Seq = range []uint64{7, seqFor(row.Fix.At)} {
			assert.True(t, row.Repeats("import:"+saved, &row.Fix), "earlier releases stored the name unchanged")
		}
	}
}
