// The options of a client, checked and with their defaults.

import { socketURL } from "./address.js";
import { CLOCK } from "./clock.js";
import { identify } from "./device.js";
import { TIMES, checkRanges } from "./rules.js";

/** @param {import("./kith.js").Options} options */
export function withDefaults(options) {
  const { url, token, radius_m, ack_delay_ms = 1000, ping_s = 300, people = false, self = false, allowed = false, WebSocket = globalThis.WebSocket } = options;
  const { fetch = (...args) => globalThis.fetch(...args) } = options;
  if (typeof token !== "function") throw new TypeError("token must be a function that returns a token");
  if (typeof WebSocket !== "function") throw new TypeError("WebSocket is not available; pass an implementation in the WebSocket option");
  checkRanges(options);
  const { clock = CLOCK, random = Math.random, page = globalThis, buffer = 10_000, perS = 4, stills = true, times } = options;
  const connection = { url: socketURL(url), token, radius_m, ack_delay_ms, ping_s, people, self, allowed, WebSocket, fetch };
  const { device, storage, name } = options;
  return { ...connection, ...identify({ device, storage, name, clock }, page), clock, random, page, buffer, perS, stills, times: { ...TIMES, ...times } };
}
