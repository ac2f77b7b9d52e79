// What this browser keeps for one user until they sign out. All tabs share it.
import { load, save } from "./saved.js";

export class Personal {
  /** The values, while the storage refuses them. @type {Record<string, unknown> | undefined} */
  #unsaved;
  #cleared = false;
  #key;

  /** @param {string} user */
  constructor(user) {
    this.#key = `kith.personal.${user}`;
  }

  get #values() {
    return this.#unsaved ?? load(this.#key) ?? {};
  }

  /** @param {string} name @returns {any} undefined if absent */
  get(name) {
    return this.#values[name];
  }

  /** @param {string} name @param {unknown} value */
  set(name, value) {
    if (this.#cleared) return; // a call may end after the sign-out
    const values = { ...this.#values, [name]: value };
    this.#unsaved = save(this.#key, values) ? undefined : values;
  }

  clear() {
    this.#cleared = true;
    this.#unsaved = undefined;
    save(this.#key, null);
  }
}
