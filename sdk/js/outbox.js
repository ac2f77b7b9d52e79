// @ts-check
// Keeps protective choices until the server has answered them, and keeps all requests in the order of their calls.

import { answered, frameOf, inServerTime, isChoice, isProtective, replaces, shown, startsSOS } from "./choices.js";
import { within } from "./clock.js";
import { randomName } from "./device.js";
import { KithError } from "./errors.js";
import { endByRoute, needsLinkRoute } from "./linkroute.js";
import { Timers } from "./timers.js";

/** @import { Entry, Message } from "./choices.js" */
/** @import { Choice, ChoiceEvent, Clock } from "./kith.js" */
/** @typedef {{resolve(answer: unknown): void, reject(error: Error): void, timer?: unknown}} Call */
/**
 * @typedef {object} Waiting
 * @property {Entry} entry
 * @property {Set<Call>} calls Those that are still pending.
 * @property {number} after The last ordinary request that was made before it.
 */
/**
 * @typedef {object} Parts
 * @property {Clock} clock
 * @property {{connect: number, request: number}} times
 * @property {import("./servertime.js").ServerTime} time
 * @property {import("./requests.js").Requests} requests
 * @property {import("./journal.js").Journal} journal
 * @property {(frame: object) => void} send
 * @property {(path: string) => Promise<unknown>} remove Sends DELETE to a path below /v1.
 * @property {() => void} silent Ends a connection that has not answered.
 * @property {() => void} flush Sends the fixes that are no longer held back.
 * @property {(choices: readonly Choice[]) => void} changed
 * @property {(event: ChoiceEvent) => void} left
 */

const MOST = 64;
const LONGEST = 4096; // characters; a frame that the server cannot read would never leave
const RETRY_MS = 1_000;
const MOST_RETRY_MS = 10_000;
const STORED = "The choice is kept, and will be sent when that is possible.";
const IN_MEMORY = "The choice is not confirmed, and is kept only in memory. Keep this client running until it has been sent, or it is lost.";

/** @param {Waiting} waiting */
const isSOS = ({ entry }) => startsSOS(entry);
/** @param {Waiting} waiting */
const endsLink = ({ entry }) => entry.message.type === "link";

export class Outbox {
  /** @type {readonly Choice[]} */
  now = Object.freeze([]);
  #parts;
  #timers;
  #name = `${randomName()}${randomName()}${randomName()}`;
  #made = 0;
  #sent = 0;
  /** @type {Waiting[]} */
  #queue = [];
  /** @type {{id: string, waiting: Waiting} | undefined} */
  #flight;
  #connected = false;
  #loading; // earlier choices may still come from the storage
  #restored;
  #endedSOS = false; // before the stored choices were restored
  #retryMs = 0;
  #pausing = false;
  #discarded = false;

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    this.#timers = new Timers(parts.clock);
    this.#loading = parts.journal.keepsChoices;
    this.#restored = !this.#loading;
  }

  /** Whether no choice waits here. An unread storage may hold some. */
  get empty() {
    return this.#queue.length === 0;
  }

  /** Whether it is certain that no choice waits. */
  get clear() {
    return this.#restored && this.empty;
  }

  /** Whether a choice waits, and no earlier one can still come from the storage. */
  get ready() {
    return !this.empty && !this.#loading;
  }

  /** Whether an SOS waits, and no other choice. */
  get onlySOS() {
    return !this.empty && this.#queue.every(isSOS);
  }

  /** Whether fixes and stills must wait. */
  get holdsFixes() {
    if (this.empty) return false;
    if (!this.onlySOS) return true;
    // Friends need the positions most when the server cannot store the SOS.
    const sosFailed = this.#retryMs > 0;
    if (sosFailed) return false;
    // A request behind the SOS, such as the end of a hide, decides how the server treats later fixes.
    return this.#parts.requests.queued;
  }

  /** Returns the oldest choice for a request over HTTP, and the function that takes its answer. */
  lend() {
    const { clock, time, requests } = this.#parts;
    const [waiting] = this.#queue;
    if (!isSOS(waiting)) requests.overtake(waiting.after); // sent after this choice, they could undo it
    return {
      choice: frameOf(waiting.entry, { now: clock.now(), ahead: time.ahead ?? 0, awaited: waiting.calls.size > 0 }),
      /** @param {KithError | undefined} error @param {object} answer */
      settle: (error, answer) => this.#queue.includes(waiting) && this.#finish(waiting, error, answer),
    };
  }

  /** @param {string} room */
  leaves(room) {
    return this.#queue.some(({ entry: { message } }) => message.op === "leave" && message.room === room);
  }

  /** Takes a request of the application, and resolves with the server's `ok`. @param {Message} message */
  async request(message) {
    const { clock, time, requests, send } = this.#parts;
    const [made, ahead] = [clock.now(), time.ahead];
    /** @type {Entry} */
    const entry = { key: `${this.#name}#${++this.#made}`, message, made, order: made, ...(ahead !== undefined && { ahead }) };
    if (message.until && time.gave(message.until)) entry.serverUntil = true;
    if (isProtective(message)) return this.#add(entry);
    if (message.type === "sos" && message.on === false) this.#cancelSOS();
    let atOnce = true;
    const answer = requests.queue((id) => {
      const sending = { now: clock.now(), ahead: time.ahead ?? 0, atOnce, awaited: true };
      send({ ...(isChoice(message) ? frameOf(entry, sending) : inServerTime(entry, sending.ahead)), id });
    });
    atOnce = false;
    return answer;
  }

  /** Takes in the stored choices. The first time, they go before all that were made since. @param {Entry[]} entries */
  restore(entries) {
    if (this.#discarded) return;
    const known = new Set(this.#queue.map(({ entry }) => entry.key));
    /** @type {Waiting[]} */
    const found = entries.filter(({ key }) => !known.has(key)).map((entry) => ({ entry, calls: new Set(), after: 0 }));
    const first = !this.#restored;
    const own = this.#queue;
    this.#queue = [...found, ...own];
    if (first) this.#follow(found, own);
    else this.#queue.sort((a, b) => a.entry.order - b.entry.order);
    this.#loading = false;
    this.#restored = true;
    if (first || found.length > 0) this.#changed();
    this.#advance();
  }

  /** Requests no longer wait for the stored choices. */
  release() {
    this.#loading = false;
    this.#advance();
  }

  /** A connection is ready. */
  begin() {
    this.#connected = true;
    this.#advance();
  }

  /** The connection has ended. */
  interrupt() {
    const flight = this.#flight;
    this.#connected = this.#pausing = false;
    this.#flight = undefined;
    this.#timers.cancelAll();
    if (flight) this.#defer(flight.waiting.calls, "not_connected", "The connection was lost.");
  }

  /** The client is closed. */
  stop() {
    for (const { calls } of this.#queue) this.#defer(calls, "not_connected", "The client is not connected.");
  }

  /** Drops all choices, and returns them. @param {Error} error For their calls. */
  discard(error) {
    const unsent = this.now;
    this.#discarded = true;
    for (const { calls } of this.#queue.splice(0)) this.#settle(calls, error);
    this.interrupt();
    this.#changed();
    return unsent;
  }

  /**
   * Takes the server's answer, and returns whether it was for a choice.
   * @param {string | undefined} id
   * @param {KithError | undefined} error
   * @param {object} [answer]
   */
  answer(id, error, answer) {
    if (this.#flight === undefined || this.#flight.id !== id) return false;
    const { waiting } = this.#flight;
    if (needsLinkRoute(waiting.entry.message, error)) {
      this.#answerByRoute(this.#flight.id, waiting.entry.message);
      return true;
    }
    this.#flight = undefined;
    this.#timers.cancel("answer");
    if (error?.temporary) {
      this.#defer(waiting.calls, error.code, error.message);
      this.#pause();
      this.#parts.flush();
      return true;
    }
    this.#finish(waiting, error, answer);
    return true;
  }

  /** Takes the route's answer for that of the socket, before the socket would count as silent. @param {string} id @param {Message} message */
  #answerByRoute(id, message) {
    const { clock, times, remove } = this.#parts;
    const failed = () => new KithError("unavailable", "The link could not be ended yet.", { temporary: true });
    void within(endByRoute(message, remove), times.request / 2, clock, "the request").catch(failed).then((error) => this.answer(id, error));
  }

  /** @param {Waiting} waiting @param {KithError | undefined} error @param {object} [answer] */
  #finish(waiting, error, answer) {
    this.#retryMs = 0;
    this.#settle(waiting.calls, error, answer);
    this.#remove(waiting);
    this.#announce(answered(waiting.entry, error, answer));
  }

  /** @param {Entry} entry */
  #add(entry) {
    const text = JSON.stringify(entry.message);
    if (text.length > LONGEST) throw new KithError("bad_field", "The request is too long.");
    const { until, type } = (entry.message = JSON.parse(text));
    const now = entry.made + (entry.serverUntil ? (entry.ahead ?? 0) : 0);
    if (type === "share" && typeof until === "number" && until !== 0 && until <= now) throw new KithError("bad_time", "until must be in the future.", { field: "until" });
    const joined = type === "sos" ? this.#queue.find(isSOS) : undefined;
    if (joined) return this.#call(joined);
    const last = this.#queue.at(-1);
    const replaced = last && last !== this.#flight?.waiting && replaces(entry.message, last.entry.message) ? last : undefined;
    if (!replaced && type !== "sos" && this.#queue.length >= MOST) throw new KithError("too_many", "Too many choices are waiting for the server.", { temporary: true });
    entry.order = Math.max(entry.made, (last?.entry.order ?? 0) + 1);
    const waiting = { entry, calls: new Set(), after: this.#parts.requests.last };
    this.#queue.push(waiting);
    this.#parts.journal.putChoice(entry);
    const answer = this.#call(waiting);
    if (replaced) {
      for (const { timer, resolve, reject } of replaced.calls) {
        this.#parts.clock.clearTimeout(timer);
        answer.then(resolve, reject);
      }
      this.#remove(replaced);
    }
    this.#advance(waiting);
    this.#changed();
    return answer;
  }

  /** @param {Waiting} waiting */
  #call(waiting) {
    const { clock, times, requests } = this.#parts;
    return new Promise((resolve, reject) => {
      /** @type {Call} */
      const call = { resolve, reject };
      /** @param {string} reason */
      const fail = (reason) => {
        for (const { calls } of this.#queue) calls.delete(call);
        this.#defer(new Set([call]), "not_connected", reason);
      };
      if (!requests.started) return fail("The client is not running. Call start().");
      waiting.calls.add(call);
      if (waiting !== this.#flight?.waiting) call.timer = clock.setTimeout(() => fail("The request could not be sent in time."), times.connect);
    });
  }

  /**
   * Puts this run's choices behind those of an earlier one.
   * @param {Waiting[]} earlier @param {Waiting[]} own
   */
  #follow(earlier, own) {
    let order = earlier.at(-1)?.entry.order ?? 0;
    for (const { entry } of own) {
      order = entry.order = Math.max(entry.order, order + 1);
      this.#parts.journal.putChoice(entry);
    }
    const storedSOS = earlier.find(isSOS);
    if (storedSOS && this.#endedSOS) this.#cancel(storedSOS);
    else this.#join(storedSOS, own.find(isSOS));
    // A link can end only once, and an application may ask for that after each start.
    for (const again of own.filter(endsLink)) {
      this.#join(earlier.find(({ entry }) => replaces(again.entry.message, entry.message)), again);
    }
  }

  /** Lets a stored choice stand for the same one of this run. @param {Waiting | undefined} stored @param {Waiting | undefined} again */
  #join(stored, again) {
    if (!stored || !again || again === this.#flight?.waiting) return;
    stored.calls = new Set([...stored.calls, ...again.calls]);
    this.#remove(again);
  }

  #cancelSOS() {
    this.#endedSOS = true;
    for (const waiting of this.#queue.filter(isSOS)) this.#cancel(waiting);
  }

  /** @param {Waiting} waiting */
  #cancel(waiting) {
    this.#settle(waiting.calls, new KithError("cancelled", "The SOS was cancelled before the server confirmed it."));
    this.#remove(waiting);
    this.#announce({ ...shown(waiting.entry), state: "cancelled" });
  }

  /** @param {Waiting} waiting */
  #remove(waiting) {
    if (waiting === this.#queue[0] && this.#flight === undefined) this.#resume();
    if (waiting === this.#flight?.waiting) {
      this.#flight = undefined;
      this.#timers.cancel("answer");
    }
    this.#queue = this.#queue.filter((other) => other !== waiting);
    this.#parts.journal.removeChoice(waiting.entry.key);
  }

  /** @param {ChoiceEvent} event */
  #announce(event) {
    this.#advance();
    this.now = this.#list();
    this.#parts.left(event);
    this.#changed();
  }

  /** Sends what is next in order. @param {Waiting} [justMade] */
  #advance(justMade) {
    const { clock, times, time, requests, send, silent } = this.#parts;
    if (!this.#connected) return;
    const waiting = this.#queue[0];
    requests.release(this.#loading ? 0 : (waiting?.after ?? Infinity));
    if (waiting === undefined || this.#loading || this.#pausing || this.#flight !== undefined) return;
    const id = `c${++this.#sent}`;
    this.#flight = { id, waiting };
    for (const { timer } of waiting.calls) clock.clearTimeout(timer);
    this.#timers.after("answer", times.request, () => {
      this.#defer(waiting.calls, "timeout", "The server did not answer in time.");
      silent();
    });
    send({ ...frameOf(waiting.entry, { now: clock.now(), ahead: time.ahead ?? 0, atOnce: waiting === justMade, awaited: waiting.calls.size > 0 }), id });
  }

  #pause() {
    this.#retryMs = Math.min(2 * this.#retryMs || RETRY_MS, MOST_RETRY_MS);
    this.#pausing = true;
    this.#timers.after("retry", this.#retryMs, () => {
      this.#resume();
      this.#advance();
    });
  }

  #resume() {
    this.#pausing = false;
    this.#timers.cancel("retry");
  }

  /** Rejects calls whose choice still waits. @param {Set<Call>} calls @param {string} code @param {string} reason */
  #defer(calls, code, reason) {
    const error = new KithError(code, `${reason} ${this.#parts.journal.keepsChoices ? STORED : IN_MEMORY}`, { temporary: true });
    this.#settle(calls, Object.assign(error, { waiting: true }));
  }

  /** @param {Set<Call>} calls @param {Error | undefined} error @param {object} [answer] */
  #settle(calls, error, answer) {
    for (const { resolve, reject, timer } of calls) {
      this.#parts.clock.clearTimeout(timer);
      if (error === undefined) resolve(answer);
      else reject(error);
    }
    calls.clear();
  }

  #list() {
    return Object.freeze(this.#queue.map(({ entry }) => shown(entry)));
  }

  #changed() {
    this.now = this.#list();
    this.#parts.changed(this.now);
    this.#parts.flush();
  }
}
