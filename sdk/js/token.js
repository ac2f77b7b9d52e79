// Calls the application's token function.

import { within } from "./clock.js";
import { KithError } from "./errors.js";

/**
 * Resolves with a token or an invite, or rejects with the code "token".
 * @param {import("./kith.js").Options["token"]} source
 * @param {number} ms The time limit.
 * @param {import("./kith.js").Clock} clock
 */
export async function getToken(source, ms, clock) {
  try {
    const token = await within(source(), ms, clock, "the token function");
    if (typeof token === "string" ? token !== "" : token?.invite) return token;
    throw new Error("the token function returned none");
  } catch (error) {
    throw new KithError("token", `could not get a token: ${/** @type {Error} */ (error)?.message ?? error}`, { temporary: true });
  }
}
