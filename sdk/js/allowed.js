// @ts-check
// What the user allows others to see, as the `allowed` messages tell.

/** @import { Allowance, Allowed as Snapshot, FriendAllowance, PositionStatus } from "./kith.js" */

/**
 * @typedef {object} Message With `more`, it has only `exceptions`.
 * @property {boolean} [more]
 * @property {Allowance} friends
 * @property {FriendAllowance[]} exceptions
 * @property {(Allowance & {room: string})[]} rooms
 * @property {(Allowance & {link: string})[]} links
 * @property {PositionStatus} position
 */

/** @template T @param {T[]} entries @param {(entry: T) => string} keyOf */
const frozenBy = (entries, keyOf) => new Map(entries.map((entry) => [keyOf(entry), Object.freeze(entry)]));

export class Allowed {
  /** @type {Snapshot | undefined} Undefined until this connection has told it. */
  now;
  /** @type {FriendAllowance[]} Those of the messages with `more`. */
  #exceptions = [];
  #time;
  #changed;

  /** @param {import("./servertime.js").ServerTime} time @param {(now: Snapshot) => void} changed */
  constructor(time, changed) {
    this.#time = time;
    this.#changed = changed;
  }

  /** @param {Message} message */
  apply({ more, friends, exceptions, rooms, links, position }) {
    this.#exceptions.push(...exceptions);
    if (more) return;
    const all = this.#exceptions.splice(0);
    for (const { until } of [...all, ...rooms, ...links, friends]) this.#time.note(until);
    this.now = Object.freeze({
      friends: Object.freeze(friends),
      exceptions: frozenBy(all, (entry) => entry.user),
      rooms: frozenBy(rooms, (entry) => entry.room),
      links: frozenBy(links, (entry) => entry.link),
      position: Object.freeze(position),
    });
    this.#changed(this.now);
  }

  /** The entry that applies to a friend. @param {string} user */
  of(user) {
    return this.now?.exceptions.get(user) ?? this.now?.friends;
  }

  /** The connection has ended, so changes would go unnoticed. Returns whether anything was known. */
  forget() {
    const known = this.now !== undefined;
    this.now = undefined;
    this.#exceptions = [];
    return known;
  }
}
