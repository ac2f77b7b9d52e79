// @ts-check
// Sends the outbox over HTTP while there is no socket. A new socket takes over at once,
// since the server recognizes a repeated choice or fix.

import { apiURL, userOf } from "./address.js";
import { within } from "./clock.js";
import { KithError } from "./errors.js";
import { callAPI } from "./http.js";
import { endByRoute, needsLinkRoute } from "./linkroute.js";
import { Timers } from "./timers.js";

/**
 * @typedef {object} Parts
 * @property {Pick<import("./kith.js").KithClient, "state" | "on">} client
 * @property {{url: string, device: string, fetch: typeof globalThis.fetch}} opt
 * @property {import("./kith.js").Clock} clock
 * @property {{request: number}} times
 * @property {import("./servertime.js").ServerTime} time
 * @property {import("./store.js").Store} store
 * @property {import("./outbox.js").Outbox} outbox
 * @property {import("./buffer.js").Buffer} buffer
 * @property {(refused: boolean) => Promise<unknown>} token Anything but a string is a guest's.
 * @property {(user: string) => boolean} adopt Returns false for another user than the client's.
 * @property {(token: string) => void} sent Choices have been sent with this token.
 */

const SOCKET_MS = 2_000; // how long a choice waits for a socket, and an SOS for its fix
const STORAGE_MS = 250; // a slow storage must not hold back an SOS
const RETRY_MS = 1_000;
const MOST_RETRY_MS = 10_000;

export class Fallback {
  /** A token that is known to be the user's, even if it cannot be read. @type {unknown} */
  ownToken;
  /** An SOS was started over HTTP, and newer fixes follow it. */
  following = false;
  #parts;
  #timers;
  #token = "";
  #retryMs = 0;
  /** The seq of the last fix that was delivered. @type {number | undefined} */
  #posted;
  /** @type {AbortController | undefined} */
  #attempt;

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    this.#timers = new Timers(parts.clock);
    parts.client.on("state", () => this.#needed ? this.#retryMs || this.#schedule() : this.#end());
    parts.client.on("pending", () => this.#retryMs || this.#schedule());
    parts.client.on("choices", () => this.#schedule()); // a new choice does not wait out a long pause
  }

  get #needed() {
    return ["connecting", "waiting"].includes(this.#parts.client.state);
  }

  get #due() {
    const { outbox, buffer } = this.#parts;
    return this.#needed && (!outbox.empty || (this.following && (buffer.uncorrected || buffer.latest?.seq !== this.#posted)));
  }

  #schedule() {
    if (this.#attempt === undefined && this.#due) this.#timers.after("socket", SOCKET_MS, () => void this.#run());
  }

  #end() {
    this.#timers.cancelAll();
    this.#attempt?.abort();
    this.#attempt = this.#posted = undefined;
    this.following = false;
    this.#retryMs = 0;
  }

  async #run() {
    this.#timers.cancelAll();
    const { signal } = (this.#attempt = new AbortController());
    const renew = (/** @type {KithError} */ error) => (error?.code === "unauthorized" ? this.#send(signal, true) : Promise.reject(error));
    const failed = await this.#send(signal, false).catch(renew).then(() => false, () => true);
    if (signal.aborted) return;
    this.#attempt.abort(); // the requests that have timed out
    this.#attempt = undefined;
    this.#retryMs = failed ? Math.min(2 * this.#retryMs || RETRY_MS, MOST_RETRY_MS) : 0;
    if (failed) this.#timers.after("retry", this.#retryMs, () => void this.#run());
    else this.#schedule();
  }

  /** @param {AbortSignal} signal @param {boolean} refused Whether the last token was. */
  async #send(signal, refused) {
    const { outbox, times, sent } = this.#parts;
    if (signal.aborted || !this.#due) return;
    await this.#signIn(signal, refused);
    await this.#dateFixes(signal);
    const hasChoices = !outbox.empty;
    for (let located = false; outbox.ready && !signal.aborted; ) {
      if (!located && outbox.onlySOS) {
        located = true;
        this.#posted = undefined;
        await this.#postFix(signal, SOCKET_MS).catch(() => {}); // the SOS is sent regardless
      } else {
        await this.#postChoice(signal);
      }
    }
    if (hasChoices && !signal.aborted) sent(this.#token);
    if (this.following && outbox.empty) await this.#postFix(signal, times.request);
  }

  /** @param {AbortSignal} signal @param {boolean} refused */
  async #signIn(signal, refused) {
    const token = await this.#parts.token(refused);
    if (typeof token !== "string" || signal.aborted) throw new Error("no user token");
    this.#token = token;
    if (token === this.ownToken) return;
    const user = userOf(token) ?? (await this.#call(signal, "me")).user;
    if (typeof user !== "string" || !this.#parts.adopt(user)) throw new Error("the token belongs to another user");
    this.ownToken = token;
  }

  /** Gives the fixes the time with which the socket will send them too. @param {AbortSignal} signal */
  async #dateFixes(signal) {
    const { clock, time, buffer } = this.#parts;
    const asked = clock.now();
    const { now } = await this.#call(signal, "time");
    if (!Number.isFinite(now)) throw new Error("the answer has no time");
    await this.#syncStorage(); // an upload may have dated some
    if (signal.aborted) return;
    time.measure(now, asked, clock.now());
    buffer.correct(clock.now());
    time.doubt(clock.now());
  }

  /** @param {AbortSignal} signal */
  async #postChoice(signal) {
    const { choice, settle } = this.#parts.outbox.lend();
    const { refused, ...answer } = await this.#call(signal, "me/choices", { choice });
    const error = refused && new KithError(refused.code, refused.message, { field: refused.field });
    settle(needsLinkRoute(choice, error) ? await endByRoute(choice, (path) => this.#remove(signal, path)) : error, answer);
  }

  /** @param {AbortSignal} signal @param {string} path */
  #remove(signal, path) {
    const { opt, clock, times } = this.#parts;
    return within(callAPI(opt.fetch, apiURL(opt.url, path), this.#token, { method: "DELETE", signal }), times.request, clock, "the request");
  }

  /** The fix stays queued, so that the socket sends the backlog in order. @param {AbortSignal} signal @param {number} ms */
  async #postFix(signal, ms) {
    const { outbox, store, buffer } = this.#parts;
    await this.#syncStorage(); // another tab may have stored a hide
    const fix = buffer.latest;
    const allowed = !store.withholds && (outbox.onlySOS || (outbox.empty && this.following));
    if (!allowed || !fix || fix.seq === this.#posted) return;
    buffer.keepSeq(fix);
    await this.#call(signal, "fixes", { fixes: [fix] }, ms);
    this.#posted = fix.seq;
  }

  async #syncStorage() {
    const { store, clock } = this.#parts;
    if (!store.stalled && store.journal.keepsChoices) await within(store.journal.flush().then(() => store.load()), STORAGE_MS, clock, "the storage").catch(() => {});
  }

  /**
   * Rejects unless the server has answered, and no socket has opened meanwhile.
   * @param {AbortSignal} signal @param {string} path @param {object} [body] @param {number} [ms]
   */
  async #call(signal, path, body, ms = this.#parts.times.request) {
    const { opt, clock } = this.#parts;
    if (signal.aborted) throw new Error("aborted");
    const request = { signal, ...(body && { method: "POST", body: { device: opt.device, ...body } }) };
    const token = path === "time" ? undefined : this.#token; // which saves a browser the preflight
    const answer = await within(callAPI(opt.fetch, apiURL(opt.url, path), token, request).then((response) => response.json()), ms, clock, "the request");
    if (signal.aborted || answer === null || typeof answer !== "object") throw new Error("no answer");
    return answer;
  }
}
