// @ts-check
// The application's event handlers.

import { guarded } from "./view.js";

export class Handlers {
  /** @type {Map<string, Set<{fn: (value: unknown) => void}>>} */
  #byEvent = new Map();

  /**
   * Adds a handler, and returns a function that removes it.
   * @param {string} event @param {(value: unknown) => void} fn
   */
  add(event, fn) {
    const handlers = this.#byEvent.get(event) ?? new Set();
    const handler = { fn };
    this.#byEvent.set(event, handlers.add(handler));
    return () => void handlers.delete(handler);
  }

  /** @param {string} event @param {unknown} value */
  emit(event, value) {
    for (const { fn } of [...(this.#byEvent.get(event) ?? [])]) guarded(fn, value);
  }
}
