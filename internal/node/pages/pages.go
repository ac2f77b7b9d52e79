// Package pages serves what the public port has besides the API: the map page and its street map.
package pages

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/kith-nearby/kith/internal/mapfile"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/web"
)

// PersonasPath is where the map page of kith dev asks for its people to try.
const PersonasPath = "/dev/personas.json"

// Site is the pages of one node. Its zero value has no street map.
type Site struct{ streets *mapfile.Server }

// Open watches ui.map_file, if the page uses one. A problem with the file is only logged.
func (s *Site) Open(ui config.UI, log *slog.Logger) (end func(context.Context) error) {
	if !ui.Enabled || ui.MapFile == "" {
		return func(context.Context) error { return nil }
	}
	s.streets = &mapfile.Server{Path: ui.MapFile, Log: log}
	s.streets.Reload()
	stop := task.Start(context.Background(), task.Every(10*time.Second, func(context.Context) { s.streets.Reload() }))
	return func(context.Context) error { stop(); return nil }
}

// Handler returns nil unless ui.enabled. o has the options that are not in the configuration.
func (s *Site) Handler(cfg *config.Config, o web.Options) http.Handler {
	if !cfg.UI.Enabled {
		return nil
	}
	o.PublicURL, o.MemberInvites, o.Introductions = cfg.Node.PublicURL != "", cfg.Auth.MemberInvites, cfg.Auth.MemberInvites && cfg.Auth.AllowsClientFriends()
	o.BackendFriends = !cfg.Auth.AllowsClientFriends()
	o.TilesURL, o.TilesAttribution, o.MapFile = cfg.UI.TilesURL, cfg.UI.TilesAttribution, s.streets != nil
	o.LastKnown, o.KeepArrivals, o.RadiusM, o.MaxRadiusM = cfg.Presence.LastKnown, cfg.Presence.KeepArrivals, cfg.Presence.RadiusM, cfg.Presence.MaxRadiusM
	if s.streets == nil {
		return web.Pages(o)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /map.pmtiles", s.streets)
	mux.Handle("/", web.Pages(o))
	return mux
}
