// The user's own settings and people, and how everybody is shown.

const LISTS = ["requests", "asked", "blocked"];
const NOBODY = { friends: new Map(), requests: new Set(), asked: new Set(), blocked: new Set() };

/** cards with what rows of {user, name, color} say. A row without both removes a card. */
function shown(cards, rows) {
  if (rows.length === 0) return cards;
  const after = new Map(cards);
  for (const { user, name, color } of rows) {
    if (name || color) after.set(user, { name, color });
    else after.delete(user);
  }
  return after;
}

/** What `before` becomes by a `me` or `people` message, or by a page of GET /v1/me. */
function changed(before, message) {
  const after = { ...before };
  for (const key of ["share", "name", "color", "pools", "history"]) if (message[key] !== undefined) after[key] = message[key];
  if (message.people !== undefined) after.cards = shown(before.cards, message.people);
  if (before.friends === undefined) return after; // people are not read, or not yet
  if (message.friends !== undefined) {
    after.friends = new Map(before.friends);
    for (const { removed, ...friend } of message.friends) {
      if (removed) after.friends.delete(friend.user);
      else after.friends.set(friend.user, { ...after.friends.get(friend.user), ...friend });
    }
  }
  for (const list of LISTS) {
    if (message[list] === undefined) continue;
    after[list] = new Set(before[list]);
    for (const { user, removed } of message[list]) after[list][removed ? "delete" : "add"](user);
  }
  for (const { user, via } of message.requests ?? []) {
    if (via) after.introducers = new Map(after.introducers).set(user, via);
    else if (after.introducers?.has(user)) (after.introducers = new Map(after.introducers)).delete(user);
  }
  return after;
}

/** A page of GET /v1/me as a message: there the names stand in the rows of people. */
function asMessage(page) {
  // These lists may withhold a name that the socket has sent, such as that of somebody in a room.
  const named = [...page.asked, ...page.blocked].filter(({ name, color }) => name || color);
  const people = [...page.friends, ...page.requests, ...named];
  return { ...page, friends: page.friends.map(({ name, color, ...friend }) => friend), people };
}

/** The events of a `me` message about what the snapshot does not hold, as [name, value]. */
export function* eventsOf({ links, signed_in, introductions, greetings }) {
  if (links) yield ["links", {}];
  if (signed_in) yield ["signedIn", {}];
  if (introductions) yield ["introductions", {}];
  if (greetings) yield ["greetings", { ids: greetings }];
}

/** A snapshot, replaced with each change. */
export class Me {
  #now = Object.freeze({ cards: new Map() });
  #heard = null; // messages since a reading began
  #tell;

  constructor(tell) {
    this.#tell = tell;
  }

  get now() {
    return this.#now;
  }

  /** Takes in a `me` or `people` message. */
  apply(message) {
    this.#heard?.push(message);
    this.#set(changed(this.#now, message));
  }

  /**
   * Reads everybody anew. page(cursor) promises a page of GET /v1/me. A page may be
   * older than what was heard while it came, so that is applied once more.
   */
  async read(page) {
    const heard = (this.#heard = []);
    try {
      let all = { ...NOBODY, name: "", color: "", cards: this.#now.cards };
      let cursor;
      do {
        const got = await page(cursor);
        if (this.#heard !== heard) return; // another reading has begun
        all = changed(all, asMessage(got));
        cursor = got.next;
      } while (cursor !== undefined);
      this.#set(heard.reduce(changed, all));
    } finally {
      if (this.#heard === heard) this.#heard = null;
    }
  }

  #set(now) {
    this.#now = Object.freeze(now);
    this.#tell(now);
  }
}
