// Turns a push message into a notification.
import { timeText } from "./days.js";

/** @typedef {{type?: string, user?: string, user_name?: string, ts?: number, on?: boolean, name?: string, event?: string}} Message */
/** @typedef {{title: string, body: string, tag: string, requireInteraction?: boolean, timestamp?: number}} Notice */

/** Browsers require a notification for every message, including one from a newer server. @type {Notice} */
const unknown = { title: "Kith", body: "Open Kith to see the update.", tag: "unknown" };

/** @param {string} payload @param {number} now @returns {Notice} */
export function noticeOf(payload, now) {
  try {
    return describe(JSON.parse(payload), now);
  } catch {
    return unknown;
  }
}

/** @param {Message} message @param {number} now @returns {Notice} */
function describe({ type, user, user_name, ts, on, name, event }, now) {
  if (!user) return unknown;
  const [who, time] = [user_name || user, timeText(ts || now, now)];
  // A notification replaces the last one about the same friend and subject.
  const common = { tag: `${type} ${user}`, timestamp: ts || now, body: time };
  switch (type) {
    case "sos":
      if (on === false) return { ...common, title: `${who}’s SOS has ended` };
      return { ...common, title: `SOS: ${who} needs help`, body: "Open Kith to see the map. SOS does not call emergency services.", requireInteraction: true };
    case "place":
      return { ...common, title: `${who} ${event === "left" ? "left" : "arrived at"} ${name || "a place"}` };
    case "near":
      return { ...common, title: `${who} is nearby` };
    case "silent": // hiding and a dead phone look alike, so the text gives no cause
      return { ...common, title: `No recent location from ${who}`, body: `Last seen ${time}` };
    case "battery":
      return { ...common, title: `${who}’s battery is low` };
    default:
      return unknown;
  }
}
