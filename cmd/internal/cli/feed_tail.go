package cli

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"sync"

	"github.com/alecthomas/kong"

	"github.com/kith-nearby/kith/feed"
	"github.com/kith-nearby/kith/geo"
)

type feedTailCommand struct {
	Users []string  `arg:"" optional:"" name:"user" help:"Ids of the users to follow."`
	Near  placeFlag `placeholder:"LAT,LNG" help:"Follow the strangers in the nine cells around a place."`
	Count uint      `short:"n" placeholder:"N" help:"Exit after N positions."`
	source
}

// Help shows examples.
func (feedTailCommand) Help() string {
	return `Positions go to stdout and notices to stderr. Hidden users are not published. Strangers
are published once per strangers.tick, and only where strangers.min_people share a 1 km cell.

Examples:

  kith feed tail alice bob --config kith.yaml
  kith feed tail --near 47.141,9.521 --config kith.yaml`
}

// placeFlag is a LAT,LNG flag.
type placeFlag struct {
	geo.Point
	set bool
}

// Decode implements kong.MapperValue. It takes the next argument even if that starts with a
// minus sign, as southern latitudes do.
func (p *placeFlag) Decode(ctx *kong.DecodeContext) (err error) {
	p.Point, err = parsePlace(ctx.Scan.Pop().String())
	p.set = true
	return err
}

func parsePlace(text string) (geo.Point, error) {
	first, second, _ := strings.Cut(text, ",")
	lat, err1 := strconv.ParseFloat(strings.TrimSpace(first), 64)
	lng, err2 := strconv.ParseFloat(strings.TrimSpace(second), 64)
	p, err3 := geo.FromDegrees(lat, lng)
	if errors.Join(err1, err2, err3) != nil {
		return geo.Point{}, errors.New("expected a latitude from -90 to 90, a comma and a longitude from -180 to 180, such as 47.141,9.521")
	}
	return p, nil
}

// Run prints positions until it is interrupted.
func (cmd *feedTailCommand) Run(c *console) error {
	cfg, err := cmd.loadFeed(c)
	switch {
	case err != nil:
		return err
	case len(cmd.Users) == 0 && !cmd.Near.set:
		return usageError{errors.New("name a user, or a place with --near LAT,LNG")}
	case cmd.Near.set && !cfg.Strangers.Enabled:
		return usageError{errors.New("--near follows strangers, but strangers.enabled is false")}
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	log := newLogger(c.err, cfg.Log)
	s, err := feed.Open(ctx, feed.Options{
		Ring: cfg.Feed.Ring, Etcd: cfg.Feed.Etcd, Stage: cfg.Redis.Stage, StrangersRadiusM: cfg.Strangers.Radius(), Log: log,
	})
	if err != nil {
		return err
	}
	var notice sync.WaitGroup
	defer notice.Wait()
	defer s.Close()
	if _, err = s.Follow(cmd.Users...); err == nil && cmd.Near.set {
		_, err = s.FollowNear(cmd.Near.Degrees())
	}
	if err != nil {
		return usageError{err}
	}
	reading, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	notice.Go(func() {
		err := s.Wait(ctx)
		denied := len(s.Denied())
		switch allowed := s.Stats().Channels - denied; {
		case err != nil && !errors.Is(err, feed.ErrDenied): // interrupted
		case allowed == 0:
			fail(err)
		default:
			log.Info("subscribed; waiting for positions", "channels", allowed, "denied", denied, "stage", cfg.Redis.Stage)
		}
	})
	out := json.NewEncoder(c.out)
	for n := uint(0); cmd.Count == 0 || n < cmd.Count; n++ {
		position, err := s.Next(reading)
		if err != nil {
			if cause := context.Cause(reading); errors.Is(cause, feed.ErrDenied) {
				return cause
			}
			return nil // interrupted
		}
		if err := out.Encode(position); err != nil {
			return err
		}
	}
	return nil
}
