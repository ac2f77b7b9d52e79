package cli

import (
	"cmp"
	"fmt"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/node/config"
)

type configCommand struct {
	Check configCheckCommand `cmd:"" help:"Validate the configuration and list all errors."`
	Print configPrintCommand `cmd:"" help:"Print all keys with their values and where each comes from. Secrets are masked."`

	PushKey configPushKeyCommand `cmd:"" name:"push-key" help:"Print a new random value for push.private_key."`
}

type configCheckCommand struct{ settings }

// Help shows examples.
func (configCheckCommand) Help() string {
	return "Examples:\n\n  kith config check --config kith.yaml"
}

// Run checks.
func (cmd *configCheckCommand) Run(c *console) error {
	cfg, origin, err := cmd.forNode(c)
	if found := mapFindings(cfg.UI); len(found) > 0 && found[0].Level != doctor.Fine {
		err = config.Join(err, config.Faults{{Key: "ui.map_file", Wrong: found[0].What, Do: found[0].Do}})
	}
	if err != nil {
		return err
	}
	set := 0
	for _, from := range origin {
		if from != "default" {
			set++
		}
	}
	_, err = fmt.Fprintf(c.out, "%s is valid: %d of %d keys are set; the rest use their defaults\n", cmp.Or(cmd.Config, "the configuration"), set, len(origin))
	return err
}

type configPrintCommand struct{ settings }

// Help shows examples.
func (configPrintCommand) Help() string {
	return "Examples:\n\n  kith config print\n  kith config print --config kith.yaml --node.name n2"
}

// Run prints.
func (cmd *configPrintCommand) Run(c *console) error {
	cfg, origin, err := cmd.read(c)
	if err != nil {
		return err
	}
	return config.Print(c.out, cfg, origin)
}

type configPushKeyCommand struct{}

// Help shows examples.
func (configPushKeyCommand) Help() string {
	return "It changes no file. Give all nodes of a cluster the same key.\n\nExamples:\n\n  kith config push-key"
}

// Run prints a key.
func (*configPushKeyCommand) Run(c *console) error {
	_, err := fmt.Fprintln(c.out, push.NewKey())
	return err
}
