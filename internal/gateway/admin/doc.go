// Package admin serves the admin port: metrics, statistics, cluster status and draining.
//
// It omits pprof's command line, which may hold secrets. The operator's page is plain ES modules and SVG without a
// build step, because it has to work when other things fail.
package admin
