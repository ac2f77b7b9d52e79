// Package configs holds example configuration files.
package configs

import _ "embed"

// Nginx is the configuration of a load balancer for three nodes.
//
//go:embed nginx.conf
var Nginx string

// HAProxy is the same for HAProxy.
//
//go:embed haproxy.cfg
var HAProxy string
