// What this browser keeps for one user or guest until they sign out. All tabs share it. It holds no sign-in,
// because a token that the user has not chosen to keep must end with its tab.
import { adoptOldEntries } from "./oldentries.js";
import { load, save } from "./saved.js";

/** @param {string} user */
const keyOf = (user) => `kith.personal.${user}`;

/** The stores of those whom this tab has been, until each signs out. @type {Map<string, Personal>} */
const opened = new Map();

/** @param {string} user "" for a guest whom the server has not named yet */
export function personalOf(user) {
  return opened.get(user) ?? new Personal(user);
}

export class Personal {
  /** The values, while they have no owner or the storage refuses them. @type {Record<string, unknown> | undefined} */
  #unsaved;
  #cleared = false;
  #user = "";

  /** @param {string} user */
  constructor(user) {
    if (user) this.assign(user);
  }

  get #values() {
    return this.#unsaved ?? load(keyOf(this.#user)) ?? {};
  }

  /** Names the owner, once. The entry is created even if it is empty, so that other tabs notice its removal. @param {string} user */
  assign(user) {
    if (this.#user || this.#cleared) return;
    this.#user = user;
    opened.set(user, this);
    this.#write({ ...load(keyOf(user)), ...this.#unsaved });
    adoptOldEntries(user, this);
  }

  /** @param {string} name @returns {any} undefined if absent */
  get(name) {
    return this.#values[name];
  }

  /** @param {string} name @param {unknown} value */
  set(name, value) {
    if (this.#cleared) return; // a call may end after the sign-out
    const values = this.#values;
    // A needless write could undo one that another tab makes at the same time.
    if (JSON.stringify(values[name]) !== JSON.stringify(value)) this.#write({ ...values, [name]: value });
  }

  /** Calls fn after another tab has changed the store, and returns what ends that. @param {(cleared: boolean) => void} fn */
  watch(fn) {
    const onStorage = (/** @type {StorageEvent} */ { key }) => {
      // A frozen tab gets its events late, so the entry is read again.
      if (key === keyOf(this.#user)) fn(load(key) === null);
    };
    addEventListener("storage", onStorage);
    return () => removeEventListener("storage", onStorage);
  }

  clear() {
    this.#cleared = true;
    this.#unsaved = undefined;
    opened.delete(this.#user);
    save(keyOf(this.#user), null);
  }

  /** @param {Record<string, unknown>} values */
  #write(values) {
    const saved = this.#user !== "" && save(keyOf(this.#user), values);
    this.#unsaved = saved ? undefined : values;
  }
}
