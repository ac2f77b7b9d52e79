// The addresses of the follow links that this browser has created. The server stores only their hashes.

/** @import { Live } from "./types.js" */
/** @typedef {{id: string, url: string, until: number}} Address */

/** A link that another device has ended stays listed until its time is up, so the list needs a bound. */
const most = 100;

/** @param {Live} live @returns {Address[]} */
const unexpired = (live) => (live.personal.get("links") ?? []).filter((/** @type {Address} */ { until }) => until > live.now());

/** @param {Live} live @param {string} id */
export const addressOf = (live, id) => unexpired(live).find((link) => link.id === id)?.url;

/** @param {Live} live @param {Address} address */
export const keepAddress = (live, address) => live.personal.set("links", [...unexpired(live), address].slice(-most));

/** @param {Live} live @param {string} id */
export const forgetAddress = (live, id) => live.personal.set("links", unexpired(live).filter((link) => link.id !== id));
