package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/kith-nearby/kith/internal/gateway/ports"
)

type whyCommand struct {
	Viewer string `arg:"" help:"Id of the user who looks."`
	User   string `arg:"" help:"Id of the user who should appear."`
	adminFlag
	source
}

// Help shows examples.
func (whyCommand) Help() string {
	return "The answer contains no position. Any node of a cluster gives it.\nTo find a user's id, run kith user list.\n\nExamples:\n\n  kith why alice bob --config kith.yaml"
}

// Run prints the node's answer.
func (cmd *whyCommand) Run(c *console) error {
	if cmd.Viewer == "" || cmd.User == "" {
		return usageError{errors.New("a user id is empty; name two users, as in: kith why alice bob")}
	}
	cfg, _, err := cmd.load(c, nil)
	if err != nil {
		return err
	}
	var answer ports.Explanation
	path := "/v1/users/" + url.PathEscape(cmd.Viewer) + "/sees/" + url.PathEscape(cmd.User)
	if err := cmd.port(&cfg).call(context.Background(), http.MethodGet, path, &answer, http.StatusOK); err != nil {
		return err
	}
	_, err = fmt.Fprintln(c.out, answer.Text)
	return err
}
