// Package httpapi serves the HTTP API of the public port (docs/openapi.json).
// Its invariants are listed in server.go.
//
// A status tells the client whether the same request can succeed later. The API never redirects.
//
//   - A valid token of an unknown user gets 404, because on 401 clients would fetch a new token.
//   - 429 is for rate limits only, and always has Retry-After.
//   - A compressed or non-JSON body gets 415. A missing Content-Type means JSON.
//   - A modifying request from an unlisted origin gets 403, because a browser may remember the password for
//     /owntracks. An Origin equal to Host is allowed, so that the map page works under any name.
//   - An unfinished erasure gets 503. The user is already deleted, and a repeated call waits until the remaining
//     data is too.
//
// OwnTracks for Android retries any failure and blocks its queue meanwhile. On iOS it deletes a message on any
// 4xx, including 429. Calls with fixes therefore get 503 for every temporary failure, and an OwnTracks message
// that can never be accepted gets 200. On /owntracks, an expired token and an unknown user get 503 too.
// Both apps identify a friend by tid alone. Two characters derived from the
// user id would collide, so the server stores each friend's tid per viewer.
//
// User ids allow the usual values of a token's sub claim, and are case-sensitive like them, so an application
// needs no mapping table. They exclude characters that would need escaping everywhere. Browsers cannot put the ids
// "." and ".." in a URL path.
package httpapi
