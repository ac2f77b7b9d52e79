// Words for what the server says that the user allows. The page has no rules of its own for that.
import { timeText } from "./days.js";
import { reasonFor } from "./discovery.js";

/** @import { Allowance, Allowed } from "../../sdk/js/kith.js" */
/** @import { Pin } from "./pin.js" */
/** @import { Live } from "./types.js" */

/** @type {Record<string, string>} */
const gets = { exact: "sees your location", area: "sees only your area", none: "cannot see your location" };
/** @type {Record<string, string>} */
const afterwards = { exact: "your location", area: "your area", none: "nothing" };
/** The chip, and a sentence, while the server has no current position. @type {Record<string, [string, string] | undefined>} */
const missing = {
  none: ["No location", "You are not sharing a current location"],
  stale: ["Not live", "Your last location is too old to share"],
};

/** @param {number} n @param {string} noun */
const count = (n, noun) => `${n} ${noun}${n === 1 ? "" : "s"}`;

/** @param {Iterable<Allowance>} entries */
const countSeeing = (entries) => [...entries].filter(({ mode }) => mode !== "none").length;

/** The number of friends who now get something else than the rest. @param {Allowed} allowed */
const countExceptions = ({ friends, exceptions }) => [...exceptions.values()].filter(({ mode }) => mode !== friends.mode).length;

/** @param {Live} live @param {Allowed} allowed */
const hidesFromAll = (live, { friends, rooms }) => (live.me.guest ? countSeeing(rooms.values()) === 0 && rooms.size > 0 : friends.mode === "none");

/** Whether the position is from this browser, which no longer reports. The server learns that only once it is stale. @param {Allowed} allowed @param {Pin} pin */
export const isStopped = ({ position }, pin) => Boolean(position.this_device) && !pin.reports;

/** For example "sees only your area until 19:04, then your location". @param {Live} live @param {Allowance} allowance */
export function allowanceText(live, { mode, until, then = "none" }) {
  if (!until) return gets[mode];
  return `${gets[mode]} until ${timeText(until - live.clockAhead, Date.now())}, then ${mode === "none" ? "sees " : ""}${afterwards[then]}`;
}

/** The mark of a friend's row. There is none while every friend gets the exact position without an end. @param {Live} live @param {string} user */
export function markOf(live, user) {
  const { allowed } = live;
  if (!allowed || live.replaced) return ""; // a tab without the connection learns of no change
  const isPlain = allowed.exceptions.size === 0 && allowed.friends.mode === "exact" && !allowed.friends.until;
  return isPlain ? "" : allowanceText(live, allowed.exceptions.get(user) ?? allowed.friends);
}

/** The chip of a connected page. @param {Live} live @param {Pin} pin @returns {{short: string, tone: string}} */
export function chipOf(live, pin) {
  const { allowed } = live.client;
  if (!allowed) return { short: "Connected", tone: "busy" };
  if (hidesFromAll(live, allowed)) return { short: "Hidden", tone: "off" };
  const lack = missing[allowed.position.state];
  if (lack) return { short: lack[0], tone: "bad" };
  if (isStopped(allowed, pin)) return { short: "Stopped", tone: "off" };
  if (allowed.position.state === "withheld") return { short: "Delayed", tone: "busy" };
  const exceptions = countExceptions(allowed);
  const state = allowed.friends.mode === "area" ? "Area only" : "Live";
  return { short: exceptions > 0 ? `${state} · ${count(exceptions, "exception")}` : state, tone: "good" };
}

/** One sentence about who sees the user, without its full stop. @param {Live} live @param {Pin} pin */
export function seenBy(live, pin) {
  const { allowed } = live.client;
  if (live.link.state !== "open" || live.cutOff) return live.pending > 0 ? `${count(live.pending, "update")} waiting to be sent` : "Not connected";
  if (!allowed) return "Connected";
  if (hidesFromAll(live, allowed)) return "Your location is hidden";
  const lack = missing[allowed.position.state];
  if (lack) return lack[1];
  const withheld = allowed.position.state === "withheld" ? "; some will get only a later one" : "";
  const caveat = isStopped(allowed, pin) ? "; this browser has stopped updating it" : withheld;
  if (live.me.guest) return `Your room can see your location${caveat}`;
  const some = (/** @type {number} */ n, /** @type {string} */ noun) => (n === 1 ? `your ${noun}` : n > 1 ? count(n, noun) : []);
  const who = new Intl.ListFormat("en-GB").format(["Friends", some(countSeeing(allowed.rooms.values()), "room"), some(countSeeing(allowed.links.values()), "link")].flat());
  const exceptions = countExceptions(allowed);
  const except = exceptions > 0 ? `, with ${count(exceptions, "exception")}` : "";
  const strangers = live.client.strangers?.on && reasonFor(live).listed ? "; strangers can see that you are nearby" : "";
  return `${who} can see ${allowed.friends.mode === "area" ? "only your area" : "your location"}${except}${caveat}${strangers}`;
}

/** Names the device whose position counts. @param {{device?: string, this_device?: boolean}} position */
export function deviceText({ device, this_device }) {
  if (this_device) return "this browser";
  if (!device) return "another device";
  return device.startsWith("js-") ? "another browser" : `“${device}”`;
}
