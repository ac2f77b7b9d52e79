// @ts-check
// Sends the stored choices and fixes over HTTP, without a client or a socket.

import { apiURL, socketURL, userOf } from "./address.js";
import { fixOf } from "./buffer.js";
import { answered, frameOf, shown, startsSOS } from "./choices.js";
import { CLOCK, within } from "./clock.js";
import { KithError, storageError } from "./errors.js";
import { callAPI } from "./http.js";
import { endByRoute, needsLinkRoute } from "./linkroute.js";
import { Queues, UNKNOWN, keepsChoices } from "./owner.js";
import { TIMES, checkRanges } from "./rules.js";
import { ServerTime } from "./servertime.js";
import { indexedDBStorage } from "./storage.js";
import { getToken } from "./token.js";

/** @import { Entry } from "./choices.js" */
/** @import { Fix, FixStorage, UploadOptions, UploadResult } from "./kith.js" */

const MOST_IN_REQUEST = 1000;
const OPEN_MS = 3 * TIMES.storage; // for the first read, with its repetitions
const RETRY_MS = 1_000;

// A client numbers its fixes from the current time upwards. Those of an upload are numbered from
// a random moment of the recent past downwards, so that neither overwrites the other's.
const SEQ_GAP = 1_000;
const SEQ_SPREAD = 4_000;

/** @param {UploadOptions} options @returns {Promise<UploadResult>} */
export async function upload(options) {
  const clock = /** @type {typeof CLOCK | undefined} */ (options.clock); // the storage treats timer handles as opaque
  const { token, device, timeout_ms = 20_000, storage = globalThis.indexedDB && indexedDBStorage(undefined, undefined, clock) } = options;
  if (typeof token !== "function") throw new TypeError("token must be a function that returns a token");
  if (typeof device !== "string" || device === "") throw new TypeError("device must be the name that the client uses");
  if (!keepsChoices(storage)) throw new TypeError("upload needs a storage with loadChoices and saveChoices, or it could send fixes ahead of a hide");
  if (!(Number.isFinite(timeout_ms) && timeout_ms > 0)) throw new RangeError("timeout_ms must be a number above 0");
  checkRanges(options);
  return new Upload({ ...options, timeout_ms, storage }).run();
}

class Upload {
  #opt;
  #url;
  #clock;
  #deadline;
  #queues;
  #time = new ServerTime();
  #user = UNKNOWN;
  /** @type {string | undefined} */
  #token;
  #seq = 0;
  #readable = false;
  /** Why the server has just refused an SOS for the moment. @type {KithError | undefined} */
  #sosError;
  /** @type {Fix[]} */
  #fixes = [];
  /** Those that could not be stored. @type {Fix[]} */
  #unstored = [];
  /** @type {Entry[]} */
  #choices = [];
  /** @type {Omit<UploadResult, "waiting">} */
  #result = { sent: { choices: [], fixes: 0 }, refused: { choices: [], fixes: 0 } };

  /** @param {UploadOptions & {timeout_ms: number, storage: FixStorage}} options */
  constructor(options) {
    this.#opt = options;
    this.#url = socketURL(options.url);
    this.#clock = options.clock ?? CLOCK;
    this.#deadline = this.#clock.now() + options.timeout_ms;
    this.#queues = new Queues(options.storage, options.device);
  }

  async run() {
    const now = this.#clock.now();
    const added = (this.#opt.fixes ?? []).map((given) => /** @type {Fix} */ (fixOf(given, 0, now)));
    if (this.#opt.user) this.#user = this.#opt.user;
    else await this.#attempt(() => this.#signIn());
    const maySend = await this.#open(added.length > 0);
    await this.#store(added);
    if (maySend && this.#user !== UNKNOWN && this.#fixes.length + this.#choices.length > 0) await this.#attempt(() => this.#send());
    return { ...this.#result, waiting: { choices: this.#choices.map(shown), fixes: this.#fixes.length } };
  }

  /** @param {() => Promise<unknown>} step */
  async #attempt(step) {
    try {
      await step();
    } catch (error) {
      const unreachable = () => new KithError("not_connected", `Could not reach the server: ${/** @type {Error} */ (error)?.message ?? error}`, { temporary: true });
      this.#result.error = error instanceof KithError ? error : unreachable();
    }
  }

  /**
   * Gets a token. Half of the remaining time is kept for storing and sending.
   * @param {{refused: true}} [why]
   * @returns {Promise<string>}
   */
  async #signIn(why) {
    const source = () => (why ? this.#opt.token(why) : this.#opt.token());
    const token = await getToken(source, Math.max(this.#deadline - this.#clock.now(), 0) / 2, this.#clock);
    if (typeof token !== "string") throw new KithError("token", "upload needs a user token, not an invite");
    let user = userOf(token);
    try {
      user ??= (await this.#http("me", token)).user;
    } catch (error) {
      if (why || /** @type {{code?: string}} */ (error).code !== "unauthorized") throw error;
      return this.#signIn({ refused: true });
    }
    if (typeof user !== "string" || (this.#user !== UNKNOWN && user !== this.#user)) throw new KithError("token", "the token belongs to another user");
    this.#user = user;
    return (this.#token = token);
  }

  /**
   * Reads the storage, and resolves with whether fixes may be sent. Without the storage, a client's rule applies:
   * they may only if its index shows that no choice waits.
   * @param {boolean} hasFixes
   */
  async #open(hasFixes) {
    const end = Math.min(this.#clock.now() + OPEN_MS, this.#deadline);
    const left = () => end - this.#clock.now();
    const known = () => this.#queues.knownChoices(this.#user);
    const read = async () => {
      if (this.#user !== UNKNOWN) await this.#queues.claim(this.#user);
      return this.#queues.read(this.#user);
    };
    for (;;) {
      try {
        this.#take(await within(read(), known()?.length === 0 ? this.#storageLimit : left(), this.#clock, "the storage"));
        return (this.#readable = true);
      } catch (error) {
        if (!hasFixes || known() !== undefined || left() < RETRY_MS) {
          this.#result.error ??= storageError(error);
          return known()?.length === 0;
        }
        await new Promise((resolve) => this.#clock.setTimeout(() => resolve(undefined), RETRY_MS));
      }
    }
  }

  /** @param {Fix[]} added */
  async #store(added) {
    const taken = new Set(this.#fixes.map((fix) => fix.seq));
    let seq = Math.trunc(this.#clock.now() - SEQ_GAP - Math.random() * SEQ_SPREAD);
    for (const fix of [...added].reverse()) {
      while (taken.has(seq)) seq--;
      fix.seq = seq--;
    }
    if (!(await this.#storage(() => this.#queues.put(this.#user, { fixes: added }, this.#seq)))) this.#unstored = added;
    this.#fixes = this.#fixes.concat(added);
    const dropped = this.#fixes.splice(0, Math.max(this.#fixes.length - (this.#opt.buffer ?? 10_000), 0));
    await this.#storage(() => this.#queues.remove(this.#user, { fixes: dropped }, this.#seq));
  }

  /** @param {import("./owner.js").Contents} contents */
  #take({ fixes, seq, choices }) {
    const stored = new Set(fixes.map((fix) => fix.seq));
    this.#fixes = fixes.concat(this.#unstored.filter((fix) => !stored.has(fix.seq)));
    this.#seq = seq;
    this.#choices = choices;
  }

  async #send() {
    if (this.#token === undefined) await this.#signIn();
    const asked = this.#clock.now();
    const { now } = await this.#http("time", undefined);
    if (!Number.isFinite(now)) throw new Error("its answer has no time");
    this.#time.measure(now, asked, this.#clock.now());
    const stored = await this.#storage(() => this.#queues.read(this.#user)); // a client may have sent or corrected some meanwhile
    if (stored) this.#take(stored.value);
    const uncorrected = this.#fixes.filter((fix) => fix.uncorrected);
    const corrected = this.#time.correctAll(uncorrected, this.#clock.now());
    this.#fixes = this.#fixes.filter((fix) => !fix.uncorrected).concat(corrected).sort((a, b) => a.ts - b.ts);
    await this.#storage(() => this.#queues.put(this.#user, { fixes: corrected }, this.#seq));
    while (this.#choiceDue || this.#fixes.length > 0) {
      if (this.#choiceDue) await this.#sendChoice().catch((error) => this.#passSOS(error));
      else if (this.#result.error && this.#hasUnreadChoice) return;
      else await this.#sendFixes();
      // A client may have made a choice, or cancelled an SOS, meanwhile.
      const choices = await this.#storage(() => this.#queues.choices(this.#user));
      if (choices) this.#choices = choices.value.filter(({ key }) => !this.#answered(key));
    }
    if (this.#sosError && this.#choices.length > 0) throw this.#sosError;
  }

  /** Whether a choice must be sent before the next fix. */
  get #choiceDue() {
    return this.#choices.some((entry) => !startsSOS(entry) || this.#sosError === undefined);
  }

  /** Whether the storage's index has a choice that could not be read. */
  get #hasUnreadChoice() {
    const isRead = (/** @type {string} */ key) => this.#answered(key) || this.#choices.some((entry) => entry.key === key);
    return this.#queues.knownChoices(this.#user)?.some((key) => !isRead(key));
  }

  /**
   * Lets the fixes pass an SOS that the server cannot store now. Any other failure of a choice ends the upload.
   * @param {KithError} error
   */
  #passSOS(error) {
    if (!error?.temporary || !this.#choices.every(startsSOS)) throw error;
    this.#sosError = error;
  }

  /** @param {string} key */
  #answered(key) {
    return [...this.#result.sent.choices, ...this.#result.refused.choices].some((choice) => choice.key === key);
  }

  async #sendChoice() {
    const [entry] = this.#choices;
    const { refused, ...answer } = await this.#post("me/choices", { choice: frameOf(entry, { now: this.#clock.now(), ahead: this.#time.ahead ?? 0 }) });
    let error = refused && new KithError(refused.code, refused.message, { field: refused.field });
    if (needsLinkRoute(entry.message, error)) error = await endByRoute(entry.message, (path) => this.#http(path, this.#token, { method: "DELETE" }));
    this.#result[error ? "refused" : "sent"].choices.push(answered(entry, error, answer));
    this.#choices.shift();
    await this.#storage(() => this.#queues.remove(this.#user, { choices: [entry] }, this.#seq));
  }

  async #sendFixes() {
    const fixes = this.#fixes.slice(0, MOST_IN_REQUEST);
    const { refused } = await this.#post("fixes", { fixes, ...(fixes.length < this.#fixes.length && { more: true }) });
    this.#sosError = undefined; // the server stores again
    const refusals = refused?.length ?? 0;
    this.#result.refused.fixes += refusals;
    this.#result.sent.fixes += fixes.length - refusals;
    this.#fixes.splice(0, fixes.length);
    await this.#storage(() => this.#queues.remove(this.#user, { fixes }, this.#seq));
  }

  /** @param {string} path @param {object} body */
  #post(path, body) {
    return this.#http(path, this.#token, { method: "POST", body: { device: this.#opt.device, ...body }, renew: () => this.#signIn({ refused: true }) });
  }

  /** @param {string} path @param {string | undefined} token @param {Parameters<typeof callAPI>[3]} [request] */
  async #http(path, token, request) {
    const { fetch = globalThis.fetch } = this.#opt;
    const left = this.#deadline - this.#clock.now();
    if (left <= 0) throw new KithError("timeout", "The upload reached its time limit.", { temporary: true });
    const abort = new AbortController();
    const answer = callAPI(fetch, apiURL(this.#url, path), token, { ...request, signal: abort.signal }).then((response) => (response.status === 204 ? {} : response.json()));
    return within(answer, left, this.#clock, "the request").finally(() => abort.abort());
  }

  /** A storage that hangs must leave time for the requests. */
  get #storageLimit() {
    return Math.min(TIMES.storage, Math.floor(Math.max(this.#deadline - this.#clock.now(), 0) / 3));
  }

  /**
   * Uses the storage, and resolves with undefined if that fails: a storage that is full or slow must not hold back an SOS.
   * @template T
   * @param {() => Promise<T>} use
   * @returns {Promise<{value: T} | undefined>}
   */
  async #storage(use) {
    try {
      return this.#readable ? { value: await within(use(), this.#storageLimit, this.#clock, "the storage") } : undefined;
    } catch (error) {
      this.#result.error ??= storageError(error);
      return undefined;
    }
  }
}
