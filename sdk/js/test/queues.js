// What the tests of choices, storage and uploads share.

import { fakeClient, settle } from "./fakes.js";

/** @typedef {Record<string, any>} Frame */
/** @typedef {Omit<ReturnType<typeof fakeClient>, "client"> & {client: import("../kith.js").KithClient}} World */

/** @param {string} sub */
export const jwt = (sub) => `e30.${Buffer.from(JSON.stringify({ sub })).toString("base64url")}.c2ln`;

export const noToken = () => Promise.reject(new Error("offline"));

/** A fake client of alice. @param {object} [options] */
export const alice = (options) => /** @type {World} */ (/** @type {unknown} */ (fakeClient({ token: () => jwt("alice"), ...options })));

/** The same, started but not connected. @param {object} [options] */
export async function offline(options) {
  const w = alice(options);
  w.client.start();
  await settle();
  return w;
}

/** The same, connected. @param {object} [options] */
export async function online(options) {
  const w = alice(options);
  await w.open();
  return w;
}

/** The frames that were sent since the last call, except the hello. @param {Pick<World, "ws">} w @returns {Frame[]} */
export const sent = (w) => w.ws.sent.splice(0).filter((/** @type {Frame} */ frame) => frame.type !== "connect");

/** @param {Frame[]} frames @returns {Frame[]} */
export const fixesIn = (frames) => frames.flatMap(({ type, ...frame }) => (type === "fix" ? [frame] : (frame.fixes ?? [])));

/** Confirms every request until nothing more is sent, and returns all frames. @param {Pick<World, "ws">} w */
export async function confirm(w) {
  const all = [];
  for (let frames = sent(w); frames.length > 0; frames = sent(w)) {
    all.push(...frames);
    for (const { id } of frames) if (id) w.ws.say({ type: "ok", id, friends: 2 });
    await settle();
  }
  return all;
}

/** Follows a call: `code` is "pending", "ok" or that of its error. @param {Promise<unknown>} call */
export function follow(call) {
  /** @type {{code: string, waiting?: boolean, value?: unknown}} */
  const result = { code: "pending" };
  call.then((value) => Object.assign(result, { code: "ok", value }), ({ code, waiting }) => Object.assign(result, { code, waiting }));
  return result;
}

/** Collects the `choice` events. @param {World} w */
export function outcomes(w) {
  /** @type {string[]} */
  const all = [];
  w.client.on("choice", ({ state, error }) => all.push(error?.code ?? state));
  return all;
}
