// @ts-check
// The timers of one connection, at most one of each name.

/** @typedef {{setTimeout(fn: () => void, ms: number): unknown, clearTimeout(timer: unknown): void}} Clock */

export class Timers {
  #clock;
  /** @type {Map<string, unknown>} */
  #running = new Map();

  /** @param {Clock} clock */
  constructor(clock) {
    this.#clock = clock;
  }

  /** Runs fn later, unless a timer of that name is running. @param {string} name @param {number} ms @param {() => void} fn */
  after(name, ms, fn) {
    if (this.#running.has(name)) return;
    const timer = this.#clock.setTimeout(() => {
      this.#running.delete(name);
      fn();
    }, ms);
    this.#running.set(name, timer);
  }

  /** @param {string} name */
  cancel(name) {
    this.#clock.clearTimeout(this.#running.get(name));
    this.#running.delete(name);
  }

  cancelAll() {
    for (const name of this.#running.keys()) this.cancel(name);
  }
}
