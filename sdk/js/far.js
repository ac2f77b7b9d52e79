// @ts-check
// Friends who are not in the near view, kept across connections: those beyond the radius, those
// not clearly within it, and last known positions (state "offline").

const RETRY_MS = 2_000;

/** @typedef {import("./kith.js").Far} Pin */
/** @typedef {import("./kith.js").FarGone} Gone */

export class FarFriends {
  #client;
  #wanted = false;
  #frames = 0;

  /**
   * @param {import("./view.js").View} view
   * @param {object} client
   * @param {(on: boolean) => Promise<unknown>} client.send
   * @param {(ms: number, fn: () => void) => void} client.later Runs fn unless the connection ends first.
   */
  constructor(view, client) {
    this.view = view;
    this.#client = client;
  }

  /** @param {boolean} on */
  async watch(on) {
    this.#wanted = on;
    if (!on) this.#clear();
    try {
      await this.#client.send(on);
    } catch (error) {
      const { code, temporary } = /** @type {import("./kith.js").KithError} */ (error);
      if (!temporary) throw error;
      if (code !== "not_connected") this.#client.later(RETRY_MS, () => this.#repeat());
    }
  }

  /**
   * A connection begins. The old pins stay until its first list replaces them.
   * @param {boolean} offered Whether the server has presence.far set.
   */
  begin(offered) {
    if (!offered) this.#clear();
    else if (this.#wanted) this.#repeat();
  }

  /** @param {{full: boolean, far: Pin[], gone: Gone[]}} frame */
  apply({ full, far, gone }) {
    if (this.#wanted) this.view.apply({ v: this.#frames++, full, near: far, gone });
  }

  #repeat() {
    this.watch(this.#wanted).catch(() => this.#clear());
  }

  #clear() {
    if (this.view.size > 0) this.view.clear();
  }
}
