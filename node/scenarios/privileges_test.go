package scenarios

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node/config"
)

func TestPrivileges_ARevocationIsNamedEverywhere(t *testing.T) {
	t.Parallel()
	address := pgtest.Role(t)
	tw := newTown(t, func(c *config.Config) { c.Store.URL = address })
	tw.befriend("ann", "bob")
	ann := tw.as("ann", 0)
	socket := ann.connect("phone")

	pgtest.Exec(t, address, "REVOKE INSERT ON sos FROM CURRENT_USER")
	require.Contains(t, ann.expect(503, "POST /v1/me/sos", nil), "database privilege")
	socket.send(msg{"type": "sos", "id": "1", "on": true})
	require.Contains(t, fmt.Sprint(socket.await("error", nil)), "database privilege")
	require.Contains(t, tw.log.String(), "permission denied for table sos")
	eventually(t, func() bool { return tw.unready(0) == "privilege_missing" })
	const remedy = `GRANT INSERT ON TABLE \w+\.sos`
	require.Regexp(t, remedy, tw.log.String())
	require.Regexp(t, remedy, tw.node.Ready.Problem())
	findings, _ := doctor.LookAtPostgres(t.Context(), &tw.cfg)
	require.Regexp(t, "FAULT[^}]*"+remedy, gradesAndTexts(findings))
	tw.as("bob", 0).connect("phone").at(0) // the rest still works

	pgtest.Exec(t, address, "REVOKE INSERT ON history_fresh_1, history_fresh_2 FROM CURRENT_USER")
	require.Contains(t, ann.expect(503, "POST /v1/fixes", msg{"fixes": []msg{{"seq": 1, "lat": latNorth(0), "lng": 13.4}}}), "database privilege")

	pgtest.Exec(t, address, "GRANT INSERT ON sos, history_fresh_1, history_fresh_2 TO CURRENT_USER")
	ann.ok("POST", "/v1/me/sos", nil)
	eventually(t, func() bool { return tw.unready(0) == "" })
}

func gradesAndTexts(findings []doctor.Finding) (text string) {
	for _, f := range findings {
		text += fmt.Sprintf("{%v %v}", f.Level, f)
	}
	return text
}
