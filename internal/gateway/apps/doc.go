// Package apps decodes the requests of tracking apps and lists the settings that make
// each app send them. It does no I/O.
//
// An app resends a request until it gets 2xx, and sends nothing else meanwhile. So a
// point that can never be stored is refused within a successful Report. Decode fails only
// if the format is not understood, in which case the app should keep its data.
//
// Errors never quote the request. docs/phones.md lists the formats and their sources.
package apps
