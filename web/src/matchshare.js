// Which shares with matches end with the user's opt-in to strangers, and which outlast it.

/** @import { Live } from "./types.js" */
/** @typedef {{mode: string, until?: number, then?: string}} Share */

/**
 * Whether a friendship has followed a greeting. A node of release 0.11 says so only in the list of greetings.
 * @param {Live} live @param {string} user
 */
export const isMatch = (live, user) => Boolean(live.mine.friends?.get(user)?.match || live.greetings.of(user));

/** Whether a friend is a match whose share can end with the opt-in. @param {Live} live @param {string} user */
const isTimedMatch = (live, user) => live.greetings.rules?.match_share === "opt_in" && isMatch(live, user);

/** The end of the opt-in that a share with this friend can belong to, or 0. @param {Live} live @param {string} user */
export function optInEnd(live, user) {
  const { on, until = 0 } = live.client.strangers;
  return on && until > live.now() && isTimedMatch(live, user) ? until : 0;
}

/** Whether the server ends a share when the user stops Discover. @param {Live} live @param {string} user @param {Share} share */
export const endsAtStop = (live, user, { until = 0, then = "none" }) => until > 0 && then === "none" && until <= optInEnd(live, user);

/** The share that is in effect. The server may not have announced its end yet. @param {Live} live @param {Share} share @returns {Share} */
export const inEffect = (live, share) => (share.until && share.until <= live.now() ? { mode: share.then ?? "none" } : share);

/** The matches who get the user's position now or after a timed hide. @param {Live} live @returns {string[]} */
export function sharedMatches(live) {
  const friends = [...(live.mine.friends?.keys() ?? [])];
  return friends.filter((user) => {
    const stored = isMatch(live, user) && live.shareWith(user);
    if (!stored) return false;
    const { mode, until, then = "none" } = inEffect(live, stored);
    const resumes = Boolean(until) && then !== "none";
    return mode !== "none" || resumes;
  });
}

/** The matches whose share would outlast a stop of Discover. @param {Live} live */
export const lastingMatches = (live) => sharedMatches(live).filter((user) => !endsAtStop(live, user, live.shareWith(user) ?? { mode: "none" }));
