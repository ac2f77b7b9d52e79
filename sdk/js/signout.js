// @ts-check
// Ends a client for good.

import { shown } from "./choices.js";
import { within } from "./clock.js";
import { KithError } from "./errors.js";

/**
 * @typedef {object} Parts
 * @property {Pick<import("./kith.js").KithClient, "state" | "on">} client
 * @property {import("./reporter.js").Reporter} reporter
 * @property {import("./outbox.js").Outbox} outbox
 * @property {import("./store.js").Store} store
 * @property {import("./kith.js").Clock} clock
 * @property {number} limit Milliseconds in which a connected client may send its choices.
 * @property {() => Promise<void>} stop Closes the client.
 */

/** The error of every call after a sign-out. */
export const signedOut = () => new KithError("not_connected", "The user has signed out. Create a new client.");

/** Resolves with the unsent choices and the number of discarded fixes. @param {Parts} parts */
export async function signOut(parts) {
  const { client, reporter, outbox, store, stop } = parts;
  const discarded = new Set(reporter.discard());
  if (client.state === "open") await sendChoices(parts);
  const own = outbox.discard(signedOut());
  await stop();
  const stored = await store.erase();
  for (const { seq } of stored.fixes) discarded.add(seq);
  const others = stored.choices.filter((entry) => !own.some(({ key }) => key === entry.key));
  return { choices: [...others.map(shown), ...own], fixes: discarded.size };
}

/** @param {Parts} parts */
async function sendChoices({ client, outbox, clock, limit }) {
  /** @type {(() => void)[]} */
  const subscriptions = [];
  const sent = new Promise((resolve) => {
    const look = () => (outbox.clear || client.state === "closed") && resolve(undefined);
    subscriptions.push(client.on("choices", look), client.on("state", look));
    look();
  });
  await within(sent, limit, clock, "the outbox").catch(() => {});
  for (const end of subscriptions) end();
}
