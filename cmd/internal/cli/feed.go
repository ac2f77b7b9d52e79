package cli

import (
	"errors"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/redisbridge"
)

type feedCommand struct {
	Tail feedTailCommand `cmd:"" help:"Print live positions as JSON lines."`
	Ring struct {
		Status  ringStatusCommand  `cmd:"" help:"Show the feed's servers and the nodes that use them."`
		Add     ringAddCommand     `cmd:"" help:"Add feed servers or standbys."`
		Remove  ringRemoveCommand  `cmd:"" help:"Remove a feed slot or standby."`
		Replace ringReplaceCommand `cmd:"" help:"Replace the server of a feed slot."`
	} `cmd:"" help:"Show or change the feed's Redis servers."`
}

// loadFeed reads a configuration in which the feed must be on.
func (s *source) loadFeed(c *console) (config.Config, error) {
	redisbridge.SilenceClient()
	cfg, _, err := s.load(c, nil)
	if err == nil && !cfg.Feed.Enabled() {
		err = usageError{errors.New("the feed is off; pass the nodes' configuration with --config, or set KITH_FEED_RING or KITH_FEED_ETCD")}
	}
	return cfg, err
}
