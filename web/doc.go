// Package web is Kith's pages: the map at the node's public port, built from src
// by build.mjs into dist, which is committed and embedded.
//
// Invariants:
//
//	W1  The page loads nothing and sends nothing anywhere but to the node that
//	    served it, and to the tile server if the operator set one. The
//	    Content-Security-Policy says so, and so does a test with a browser.
//	    A link to a maps app passes on coordinates only when the user follows it.
//	    With notifications on, the browser itself contacts its push service.
//	W2  No script and no style stands in the page itself: the policy has no
//	    unsafe-inline and no unsafe-eval.
//	W3  A file under /assets has the hash of its content in its name and may be
//	    kept for ever; the page itself and the service worker, /sw.js, are asked
//	    for each time, by their ETags.
//	W4  All files together are below 650 KB as they cross the network, and those of
//	    maps are asked for only where they are seen.
//	W5  dist is what src makes.
//	W6  A token or invite is only in the URL's fragment, which browsers do not send.
//	    A token leaves the address bar at once, and an invite once it is used. Nothing
//	    is sent with a token that came by a link before the person has agreed to it.
//	W7  The page shows the position that the server has. It reports only what the
//	    browser has just measured, or, marked as mock, what the person sets by hand.
//	W8  All its URLs are relative, so a proxy may serve it under a path prefix.
//	W9  The page says that the user is hidden, or that an SOS is on, only once the
//	    server has. Until then it shows the choice as waiting, also after a reload.
//	W10 The service worker serves a saved page only while the server does not answer,
//	    and an outdated copy reloads once connected. The copy has no user's data.
//	W11 Wherever the page asks for a position, it says whether the server stores a track.
//	W12 Each control measures at least 44 px, and none is covered or cut off, from a width
//	    of 320 px and with text at 200 %.
//	W13 A person's tabs share one store (src/personal.js) and one connection, which a
//	    visible tab has if there is one (src/handover.js). Only that tab reports.
//	W14 A confirmation says what its action ends and what stays, as src/destructive.js declares it.
package web
