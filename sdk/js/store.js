// @ts-check
// Reads and writes a client's storage under the current user, and deletes that user's items at a sign-out.

import { within } from "./clock.js";
import { storageError } from "./errors.js";
import { Journal } from "./journal.js";
import { Queues, UNKNOWN } from "./owner.js";

/** @import { Clock, FixStorage, KithError } from "./kith.js" */
/** @import { Contents } from "./owner.js" */
/**
 * @typedef {object} Options
 * @property {string} device
 * @property {Clock} clock
 * @property {number} limit Milliseconds after which the storage counts as failed.
 * @property {() => boolean} running
 * @property {(contents: Contents & {gone: Set<number>}, first: boolean) => void} loaded
 * @property {() => void} release Requests need not wait for the first read, which continues or is repeated.
 * @property {(error: KithError) => void} failed
 */

const RETRY_MS = 2_000;
const LISTED_MS = 1_000; // how long requests wait behind a listed choice that cannot be read

export class Store {
  journal;
  #loaded = false;
  #queues;
  #opt;
  /** @type {string | undefined} */
  #user;
  /** @type {Promise<void> | undefined} */
  #reading;
  #failing = false;
  #erased = false;
  /** @type {unknown} */
  #timer;
  /** The keys that the storage's index had before the last read, which has found them unless they are gone. @type {string[]} */
  #indexed = [];
  /** The keys that peek() has found since the last read. @type {string[]} */
  #peeked = [];

  /** @param {FixStorage | null} storage @param {Options} opt */
  constructor(storage, opt) {
    this.#opt = opt;
    this.#queues = storage === null ? undefined : new Queues(storage, opt.device);
    this.journal = new Journal(storage, { ...opt, failed: (error) => opt.failed(storageError(error)) });
    if (this.journal.keepsChoices) this.journal.writeFor(UNKNOWN);
  }

  /** Whether the first read has neither succeeded nor failed. */
  get unread() {
    return !this.#loaded && !this.#failing;
  }

  /** Whether the first read has succeeded. */
  get loaded() {
    return this.#loaded;
  }

  /** Whether the last read has failed or was late. */
  get failing() {
    return this.#failing;
  }

  /** Whether a failed read still hangs or is repeated anyway, so that load() would only wait. */
  get stalled() {
    return this.#failing && (!this.#loaded || this.#reading !== undefined);
  }

  /** Whether the storage has a choice that this client has not read, such as another tab's. Undefined if only a read can tell. */
  get choiceWaits() {
    if (this.#user === undefined || this.#erased || !this.journal.keepsChoices) return false;
    const indexed = this.#queues?.knownChoices(this.#user)?.filter((key) => !this.#indexed.includes(key));
    if ([...(indexed ?? []), ...this.#peeked].some((key) => !this.journal.knowsChoice(key))) return true;
    return indexed === undefined ? undefined : false;
  }

  /** Whether positions must wait for a read: a choice is known to wait, or the first read may yet find one. */
  get withholds() {
    return this.choiceWaits ?? !this.#loaded;
  }

  /** Updates choiceWaits by reading only the choices, without waiting for writes. */
  async peek() {
    if (this.#user === undefined || this.#queues === undefined) return;
    await this.#queues.choices(this.#user).then((choices) => (this.#peeked = choices.map(({ key }) => key).filter((key) => !this.journal.knowsChoice(key))), () => {});
  }

  /** The user is known. Nothing more is written until their queue has been read. @param {string} user */
  identify(user) {
    this.#user = user;
    this.journal.writeFor(undefined);
    this.#releaseEarly(this.load());
  }

  /**
   * A frozen tab may lock the storage, and an SOS or a hide must not wait for that tab.
   * @param {Promise<unknown>} read The first one.
   */
  #releaseEarly(read) {
    const { clock, release } = this.#opt;
    const waits = this.choiceWaits;
    if (waits === false) release();
    else if (waits) within(read, LISTED_MS, clock, "the storage").catch(release);
  }

  /** Repeats a read or write that failed while the client was closed. */
  start() {
    if (this.#loaded) void this.journal.flush();
    else void this.load();
  }

  /** The client is a guest's, so no user gets what is stored before the guest has a name. */
  disown() {
    if (this.journal.keepsChoices && !this.#erased) this.journal.exclusive(async () => this.#queues?.setLastUser(null)).catch((error) => this.#opt.failed(storageError(error)));
  }

  /** Reads the user's queue, and resolves with whether that succeeded in time. */
  async load() {
    const user = this.#user;
    if (user === undefined || this.#erased) return false;
    const { clock, limit, running, release } = this.#opt;
    clock.clearTimeout(this.#timer);
    try {
      // A read that hangs is not queued again.
      if (this.#reading) await within(this.#reading, limit, clock, "the storage");
      else await this.#begin(user);
      this.#failing = false;
      return true;
    } catch (error) {
      this.#fail(error);
      if (this.#loaded) return false;
      clock.clearTimeout(this.#timer);
      if (running()) this.#timer = clock.setTimeout(() => void this.load(), RETRY_MS);
      release();
      return false;
    }
  }

  /** Writes what is unsaved. */
  async close() {
    if (this.#erased) return;
    if (!this.#loaded && this.#user !== undefined && !(await this.load())) return;
    await this.journal.flush();
  }

  /** Deletes the user's fixes and choices, returns them, and ends all writing. */
  async erase() {
    /** @type {Omit<Contents, "seq">} */
    const found = { fixes: [], choices: [] };
    const queues = this.#queues;
    this.#erased = true;
    this.#opt.clock.clearTimeout(this.#timer);
    this.journal.end();
    if (queues === undefined) return found;
    const erase = async () => {
      const last = await queues.lastUser();
      const user = this.#user ?? last;
      const users = [...(typeof user === "string" ? [user] : []), ...(this.journal.keepsChoices ? [UNKNOWN] : [])];
      for (const owner of users) {
        const contents = await queues.read(owner);
        const { fixes, choices } = this.journal.reconcile(contents);
        if (owner !== UNKNOWN || last === undefined || last === user) Object.assign(found, { fixes: found.fixes.concat(fixes), choices: found.choices.concat(choices) });
        await queues.remove(owner, contents, contents.seq);
      }
      await queues.setLastUser(null);
    };
    await this.journal.exclusive(erase).catch((error) => this.#opt.failed(storageError(error)));
    return found;
  }

  /** @param {string} user */
  #begin(user) {
    /** @type {(result: Promise<void>) => void} */
    let started = () => {};
    this.#reading = new Promise((resolve) => (started = resolve));
    this.#reading.catch(() => {});
    return this.journal.exclusive(() => {
      const result = this.#read(user).finally(() => (this.#reading = undefined));
      started(result);
      return result;
    });
  }

  /** @param {string} user */
  async #read(user) {
    const first = !this.#loaded;
    const [indexed, peeked] = [this.#queues?.knownChoices(user) ?? [], this.#peeked];
    const own = await this.#queues?.claim(user, first ? this.journal.written : undefined);
    const contents = (await this.#queues?.read(user)) ?? { fixes: [], seq: 0, choices: [] };
    if (this.#erased) return;
    if (first) this.journal.resetFixes();
    this.#loaded = true;
    this.#indexed = indexed;
    if (this.#peeked === peeked) this.#peeked = [];
    this.#opt.loaded(this.journal.reconcile(contents), first);
    this.journal.writeFor(user);
    // Queued behind the write for the user, so that a page closed in between loses no fix.
    if (own?.fixes.length) this.journal.exclusive(async () => this.#queues?.remove(UNKNOWN, own, own.seq)).catch((error) => this.#opt.failed(storageError(error)));
  }

  /** @param {unknown} error */
  #fail(error) {
    const first = !this.#failing;
    this.#failing = true;
    if (first) this.#opt.failed(storageError(error));
  }
}
