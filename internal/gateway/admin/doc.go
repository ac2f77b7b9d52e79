// Package admin serves the admin port: metrics, statistics, cluster status and draining.
package admin
