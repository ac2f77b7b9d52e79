// Package edge holds what sockets, the HTTP API and the admin port share: authentication,
// rate limits, origins, error responses and HTTP middleware.
package edge
