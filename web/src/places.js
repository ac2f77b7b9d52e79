// One position per friend, from the near and far lists. A friend moves from one list to the
// other in two messages, which may arrive in either order.

/** @typedef {import("../../sdk/js/kith.js").Near | import("../../sdk/js/kith.js").Far} Listed */
/** @typedef {Omit<Listed, "state"> & {state: string}} Place */

/** How long a position is kept while the other list may still take it over. */
const handoverMs = 2000;

/** Whether this is a last known position. @param {{state?: string} | undefined} place */
export const isOffline = (place) => place?.state === "offline";

export class Places {
  /** @type {Map<string, Place>} */
  all = new Map();
  /** @type {Map<string, ReturnType<typeof setTimeout>>} */
  #handovers = new Map();
  #listed;
  #onExpired;

  /**
   * @param {(user: string) => Listed | undefined} listed the friend's entry in either list
   * @param {(user: string) => void} onExpired no list took the friend over
   */
  constructor(listed, onExpired) {
    this.#listed = listed;
    this.#onExpired = onExpired;
  }

  /**
   * Applies a change of either list.
   * @param {{entered: Listed[], updated: Listed[], gone: {user: string, reason: string}[]}} change
   * @param {boolean} hasFar whether the server has a far list
   */
  apply({ entered, updated, gone }, hasFar) {
    for (const { user } of [...entered, ...updated]) this.#read(user);
    for (const { user, reason } of gone) {
      const last = this.all.get(user);
      const offline = reason === "offline" || reason === "stale";
      this.#read(user);
      if (!hasFar || !last || this.all.has(user) || !(offline || reason === "away" || reason === "near")) continue;
      this.all.set(user, offline ? { ...last, state: "offline" } : last);
      this.#handovers.set(user, setTimeout(() => {
        this.#read(user);
        this.#onExpired(user);
      }, handoverMs));
    }
  }

  /** @param {string} user */
  #read(user) {
    const handover = this.#handovers.get(user);
    if (this.#handovers.delete(user)) clearTimeout(handover);
    const place = this.#listed(user);
    if (place) this.all.set(user, place);
    else this.all.delete(user);
  }
}
