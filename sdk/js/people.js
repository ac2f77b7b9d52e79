// @ts-check
// Loads the user's friends, requests and blocks over HTTP, for the option `people`.

import { meURL } from "./address.js";
import { within } from "./clock.js";
import { temporaryError } from "./errors.js";

/** @typedef {(url: string) => Promise<Response>} Get */

/**
 * @typedef {object} Parts
 * @property {import("./me.js").Me} me
 * @property {{url: string, times: {request: number}, clock: import("./timers.js").Clock}} opt
 * @property {import("./timers.js").Timers} timers Those of the connection.
 * @property {() => number} life Changes with each connection.
 * @property {Get} http A request on behalf of the current connection.
 * @property {(error: Error) => void} failed
 */

export class PeopleLoader {
  #parts;

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** Loads them, and tries again after a failure for as long as this connection lasts. */
  async read() {
    const { opt, timers, life, http, failed } = this.#parts;
    const began = life();
    try {
      await this.load(http);
    } catch (error) {
      if (began !== life()) return;
      const cause = /** @type {Partial<Error> | undefined} */ (error)?.message ?? error;
      failed(temporaryError("people", `could not load friends, requests and blocks: ${cause}`));
      timers.after("people", opt.times.request, () => void this.read());
    }
  }

  /** One attempt, in which `get` fetches each page. @param {Get} get */
  load(get) {
    const { me, opt } = this.#parts;
    /** @param {string | undefined} cursor */
    const readPage = async (cursor) => (await get(meURL(opt.url, [], cursor))).json();
    return me.read((/** @type {string | undefined} */ cursor) => within(readPage(cursor), opt.times.request, opt.clock, "the request"));
  }
}
