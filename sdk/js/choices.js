// @ts-check
// Which commands are choices, and the form in which they are stored and sent.

/** @import { Choice, ChoiceEvent, KithError } from "./kith.js" */
/** @typedef {{type: string, until?: number, [field: string]: unknown}} Message */
/**
 * A choice as it is stored.
 * @typedef {object} Entry
 * @property {string} key
 * @property {Message} message
 * @property {number} made When the application called, by the device's clock.
 * @property {number} order Rises with each choice, even if the clock is set back.
 * @property {number} [ahead] How far the server's clock was ahead at the call, if that was known.
 * @property {true} [serverUntil] The message's `until` came from the server, and is not converted.
 */

/** Whether the server orders a command among the user's choices. @param {Message} message */
export function isChoice({ type, op }) {
  if (type === "room") return op === "leave" || op === "position" || op === "join";
  return ["share", "friend", "strangers", "sos", "link"].includes(type);
}

/** Whether a command must never be lost. @param {Message} message */
export function isProtective({ type, op, on, mode, until }) {
  switch (type) {
    case "share":
      return mode !== "exact" || Boolean(until);
    case "friend":
      return op === "remove" || op === "block";
    case "strangers":
      return on === false;
    case "room":
      return op === "leave" || (op === "position" && on === false);
    case "link":
      return op === "end";
    default:
      return type === "sos" && on === true;
  }
}

/** Whether a waiting choice is an SOS. Every other one is a restriction, which no fix may overtake. @param {Entry} entry */
export const startsSOS = ({ message }) => message.type === "sos";

/** Whether an earlier choice need not be sent because of a later one. @param {Message} later @param {Message} earlier */
export function replaces(later, earlier) {
  if (Object.keys({ ...later, ...earlier }).every((field) => later[field] === earlier[field])) return true;
  const hides = [later, earlier].every(({ type, mode }) => type === "share" && mode === "none");
  return hides && later.user === earlier.user && !later.until && !earlier.then;
}

/**
 * The entries among what a storage returned, oldest first.
 * @param {Partial<Entry>[]} records
 */
export function entriesOf(records) {
  const valid = records.filter((r) => typeof r?.key === "string" && [r.made, r.order].every(Number.isFinite) && r.message && isProtective(r.message));
  return /** @type {Entry[]} */ (valid).sort((a, b) => a.order - b.order);
}

/**
 * The message with `until` by the server's clock. If the offset has changed since
 * the call, it is unknown which one applies, so the more protective is used.
 * @param {Entry} entry
 * @param {number} ahead How far the server's clock is ahead now.
 * @returns {Message}
 */
export function inServerTime({ message, serverUntil, ahead: atCall }, ahead) {
  if (serverUntil || typeof message.until !== "number" || message.until <= 0) return message;
  const protective = message.mode === "none" ? Math.max : Math.min;
  return { ...message, until: message.until + protective(atCall ?? ahead, ahead) };
}

/**
 * A choice as it is sent.
 * @param {Entry} entry
 * @param {{now: number, ahead: number, atOnce?: boolean, awaited?: boolean}} sending
 */
export function frameOf(entry, { now, ahead, atOnce, awaited }) {
  const age_ms = Math.max(Math.trunc(now - entry.made + Math.min(ahead - (entry.ahead ?? ahead), 0)), 0);
  return { ...inServerTime(entry, ahead), key: entry.key, ...(!atOnce && { age_ms }), ...(awaited && { awaited }) };
}

/** What the application sees of an entry. @param {Entry} entry */
export function shown({ key, message, made }) {
  return /** @type {Choice} */ (Object.freeze({ key, message: Object.freeze({ ...message }), made }));
}

/**
 * @param {Entry} entry
 * @param {KithError | undefined} error
 * @param {object} [answer]
 * @returns {ChoiceEvent}
 */
export function answered(entry, error, answer = {}) {
  if (error !== undefined) return { ...shown(entry), state: "refused", error };
  const fields = Object.entries(answer).filter(([field]) => field !== "type" && field !== "id");
  return { ...shown(entry), state: "confirmed", answer: Object.fromEntries(fields) };
}
