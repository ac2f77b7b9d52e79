// @ts-check
// A node of release 0.12 refuses the message `link`, and the link would stay active. The route that
// all releases have then ends it.

import { KithError } from "./errors.js";

/** @param {{type: string}} message @param {{code: string} | undefined} refusal */
export const needsLinkRoute = ({ type }, refusal) => type === "link" && refusal?.code === "unknown_type";

/**
 * Resolves with the server's refusal, if any. It is rejected if the choice must be sent again.
 * @param {{[field: string]: unknown}} message
 * @param {(path: string) => Promise<unknown>} remove Sends DELETE to a path below /v1.
 * @returns {Promise<KithError | undefined>}
 */
export async function endByRoute({ link }, remove) {
  // An id such as ".." would name another route.
  const isID = typeof link === "string" && /^\w+$/.test(link);
  if (!isID) return new KithError("not_found", "No such link.");
  try {
    await remove(`me/links/${link}`);
    return undefined;
  } catch (error) {
    // Any other error may be a proxy's, and leaves the link active.
    if (error instanceof KithError && error.code === "not_found") return error;
    throw error;
  }
}
