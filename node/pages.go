package node

import (
	"context"
	"net/http"

	"github.com/kith-nearby/kith/internal/node/pages"
	"github.com/kith-nearby/kith/web"
)

func (n *Node) openSite(context.Context) (closer, error) { return n.site.Open(n.cfg.UI, n.log), nil }

// pages serves the map page, if ui.enabled, and the personas of kith dev.
func (n *Node) pages() http.Handler {
	dev := n.opt.Command.Personas != nil
	page := n.site.Handler(&n.cfg, web.Options{Dev: dev, Nodes: dev && n.opt.Command.Cluster != nil, Push: n.pushPort() != nil})
	if !dev {
		return page
	}
	mux := http.NewServeMux()
	mux.Handle("GET "+pages.PersonasPath, n.opt.Command.Personas)
	if page != nil {
		mux.Handle("/", page)
	}
	return mux
}
