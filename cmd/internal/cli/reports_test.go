package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
)

func TestReports_TextsCannotControlTheTerminal(t *testing.T) {
	const text = "é🙂\x1b[2J\u009b0m\r\nReport x\u202e\u2028\x7f"
	card, err := json.Marshal(map[string]string{"about": text})
	require.NoError(t, err)
	r := httpapi.ListedReportBody{ID: "id", By: "ann", Reason: text, Name: text, Card: card, Earlier: card, Messages: []greeting.ReportedMessage{{From: "ann", Text: text}}}
	var out bytes.Buffer
	writeReport(&out, &r)
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	require.Len(t, lines, 6)
	require.Contains(t, lines[0], "ann reported an erased user")
	for _, line := range lines[1:] {
		require.Contains(t, line, "é🙂")
		require.False(t, strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }), "%q", line)
	}
	require.JSONEq(t, string(card), printable(string(card)), "--json stays valid")
}

func TestReports_CloseTakesAnIDOrAReporter(t *testing.T) {
	for _, cmd := range []reportsCloseCommand{{}, {ID: "id", By: "ann"}} {
		require.ErrorAs(t, cmd.Run(nil), new(usageError), "%+v", cmd)
	}
}
