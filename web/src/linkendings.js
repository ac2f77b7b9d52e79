// The follow links that the user has ended without reaching the server.
import { APIError } from "./api.js";

/** @import { Live } from "./types.js" */

/** A connection or an SOS waits at most this long for the endings, in ms. */
const withinMs = 2000;

/** @param {Live} live @returns {string[]} */
export const waitingEndings = (live) => live.personal.get("endedLinks") ?? [];

/** Ends a link. If that fails, the ending waits in the user's store. @param {Live} live @param {string} id */
export async function endLink(live, id) {
  const others = () => waitingEndings(live).filter((other) => other !== id);
  live.personal.set("endedLinks", [...others(), id]);
  await live.call("DELETE", `me/links/${id}`).catch((error) => {
    const isGone = error instanceof APIError && error.status === 404;
    if (!isGone) throw new Error("The link is still active. This page tries again when it reconnects.", { cause: error });
  });
  live.personal.set("endedLinks", others());
}

/** @param {PromiseSettledResult<unknown>} result */
const foundNoServer = (result) => result.status === "rejected" && [0, 502, 503, 504].includes(result.reason.status);

/** @param {Live} live */
const repeatEndings = (live) => Promise.allSettled(waitingEndings(live).map((id) => live.call("DELETE", `me/links/${id}`, { signal: AbortSignal.timeout(withinMs) })));

/**
 * Precedes each connection, which would send the viewers the positions that have waited too. If the server
 * is unreachable, the attempt to connect fails with it, unless an SOS or another choice depends on it.
 * @param {Live} live
 */
export async function endBeforeConnecting(live) {
  if (!(await repeatEndings(live)).some(foundNoServer)) return;
  const isUrgent = live.choices.waiting.length > 0 || live.client.sosCalls.has(live.me.user);
  if (!isUrgent) throw new Error("the server is unreachable");
}

/** The client's fetch. Without a connection, it carries the positions of an SOS. @param {Live} live @returns {typeof fetch} */
export const fetchAfterEndings = (live) => (url, init) => repeatEndings(live).then(() => fetch(url, init));
