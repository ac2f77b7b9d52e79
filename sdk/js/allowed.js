// What the user allows others to see, as the `allowed` messages tell.

/** Entries by their member `key`. */
const byKey = (entries, key) => new Map(entries.map((entry) => [entry[key], Object.freeze(entry)]));

export class Allowed {
  now; // undefined until this connection has told it
  #earlier = []; // exceptions of the messages with `more`
  #changed;

  constructor(changed) {
    this.#changed = changed;
  }

  apply({ more, friends, exceptions, rooms, links, position }) {
    this.#earlier.push(...exceptions);
    if (more) return;
    this.now = Object.freeze({
      friends: Object.freeze(friends),
      exceptions: byKey(this.#earlier.splice(0), "user"),
      rooms: byKey(rooms, "room"),
      links: byKey(links, "link"),
      position: Object.freeze(position),
    });
    this.#changed(this.now);
  }

  /** The entry that applies to a friend. */
  of(user) {
    return this.now?.exceptions.get(user) ?? this.now?.friends;
  }

  /** The connection has ended, so changes would go unnoticed. Returns whether anything was known. */
  forget() {
    const known = this.now !== undefined;
    this.now = undefined;
    this.#earlier = [];
    return known;
  }
}
