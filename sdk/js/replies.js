// @ts-check
// Repeats a reply to a greeting. The server stores it once for each key.

import { randomName } from "./device.js";
import { KithError } from "./errors.js";

/** The pauses before the second and the third attempt, in ms. */
const PAUSES = [1000, 3000];

export const newReplyKey = () => randomName() + randomName();

/** @param {unknown} error */
function isWorthRepeating(error) {
  if (!(error instanceof KithError)) return true; // fetch has failed, perhaps only the response
  // The client has already waited for a connection, or is closed.
  return error.temporary && error.code !== "not_connected";
}

/** @param {() => Promise<unknown>} send @param {(ms: number) => Promise<void>} pause */
export async function sendReply(send, pause) {
  for (const ms of PAUSES) {
    try {
      return await send();
    } catch (error) {
      if (!isWorthRepeating(error)) throw error;
    }
    await pause(ms);
  }
  return send();
}
