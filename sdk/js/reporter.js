// @ts-check
// Sends fixes and stills, but only while no restriction waits, here or in the storage.

import { Buffer, fixOf } from "./buffer.js";
import { Pacer } from "./pacer.js";
import { RestFilter } from "./rest.js";
import { Stills } from "./stills.js";
import { Timers } from "./timers.js";

/** @import { Clock, Connected, Fix, FixInput } from "./kith.js" */
/**
 * @typedef {object} Parts
 * @property {Clock} clock
 * @property {{repeat: number}} times
 * @property {import("./servertime.js").ServerTime} time
 * @property {import("./store.js").Store} store
 * @property {import("./outbox.js").Outbox} outbox
 * @property {import("./requests.js").Requests} requests
 * @property {(frame: object | string) => void} send
 * @property {(size: number) => void} pending
 */

const DEFAULT_FIX_S = 30;
const DEFAULT_STALE_S = 600;
// After a longer stop the device may have moved unnoticed, and a still would show its last fix, even a restricted one.
const LONGEST_STOP_MS = 30_000;
const PEEK_MS = 1_000; // a position waits no longer for a look at the stored choices

export class Reporter {
  buffer;
  #parts;
  #stills;
  #pacer;
  #timers;
  #filter = new RestFilter();
  #open = false;
  #preparing = false;
  #again = false; // prepare once more
  #discarded = false;
  #leftOver = false; // the storage holds fixes that the buffer could not take in
  #maxFrame = 65_536;
  #staleMs = DEFAULT_STALE_S * 1000;
  #still = false; // one is to be sent
  #rested = false; // a still has followed the last fix
  #early = false; // the application reported before the server's time was known
  /** @type {number | undefined} */
  #session;
  /** The session that knows where the device is, and when it was last told. @type {{session: number | undefined, at: number} | undefined} */
  #told;
  #delivered = false; // this connection has carried the last fix
  #placedAt = -Infinity; // when a still told it, to which there is no answer
  /** When the pending look at the stored choices began. @type {number | undefined} */
  #peekedAt;
  /** When the client was closed, unless the application has reported since. @type {number | undefined} */
  #stoppedAt;

  /** @param {Parts} parts @param {{buffer: number, perS: number, stills: boolean, page: unknown}} options */
  constructor(parts, { buffer, perS, stills, page }) {
    const { clock, store, time } = (this.#parts = parts);
    this.buffer = new Buffer(buffer, store.journal, time);
    this.#pacer = new Pacer(perS, () => clock.now());
    this.#timers = new Timers(clock);
    if (stills) this.#stills = new Stills(clock, page, () => this.#rest());
  }

  /** Returns the fix's seq, or 0 if it is left out. @param {FixInput} given @param {boolean} maySkip */
  fix(given, maySkip) {
    const { clock, time, pending } = this.#parts;
    const now = clock.now();
    this.#stoppedAt = undefined;
    const measured = time.correct(/** @type {Fix} */ (fixOf(given, 0, now)), now);
    const taken = measured.ts - (time.ahead ?? 0);
    if (this.#filter.skips({ ...measured, ts: taken }, maySkip && this.#open && this.#known && this.#stills !== undefined)) {
      this.#stills?.confirmed(taken);
      return 0;
    }
    const { seq } = this.buffer.add(given, now);
    this.#rested = false;
    this.#early ||= time.ahead === undefined;
    pending(this.buffer.size);
    this.flush();
    this.#stills?.reported(true, time.ahead === undefined ? -Infinity : taken);
    return seq;
  }

  still() {
    this.#stoppedAt = undefined;
    this.#rest();
    this.#stills?.reported(false, this.#parts.clock.now());
  }

  pauseStills() {
    this.#early = false;
    this.#stills?.pause();
  }

  /** Sends a still if one is due within so many milliseconds. @param {number} ms */
  sendStillIfDue(ms) {
    this.#stills?.sendIfDue(ms);
  }

  /** @param {Parameters<import("./store.js").Options["loaded"]>[0]} contents @param {boolean} first */
  restore(contents, first) {
    if (this.#discarded) return;
    const before = this.buffer.size;
    this.#leftOver = !this.buffer.restore(contents, first, this.#parts.clock.now());
    if (first || this.buffer.size !== before) this.#parts.pending(this.buffer.size);
  }

  /** Forgets all fixes for good, and returns the seq of those that the server does not have. @returns {number[]} */
  discard() {
    const { waiting } = this.buffer;
    this.#discarded = true;
    this.#still = false;
    this.pauseStills();
    this.buffer.clear();
    this.#parts.pending(0);
    return waiting;
  }

  /** A connection is ready. Nothing is sent before prepare(). @param {Partial<Connected>} connected */
  begin({ session, config }) {
    const { clock } = this.#parts;
    if (Math.abs(clock.now() - (this.#stoppedAt ?? clock.now())) > LONGEST_STOP_MS) this.pauseStills();
    this.#stoppedAt = undefined;
    this.#open = true;
    this.#again = true;
    const isNew = session !== this.#session;
    this.#session = session;
    this.#maxFrame = config?.max_frame_bytes ?? this.#maxFrame;
    this.#staleMs = (config?.stale_s ?? DEFAULT_STALE_S) * 1000;
    this.#stills?.begin((config?.fix_s ?? DEFAULT_FIX_S) * 1000, this.#staleMs);
    this.buffer.remind(this.#staleBefore);
    // The last fix may be stale or from a hide. Only the still that has followed it shows the user.
    if (isNew && this.#rested) this.#stills?.sendIfDue(Infinity);
  }

  /** Whether a queued fix is recent enough to become the position. */
  get locates() {
    return this.buffer.size > 0 && this.buffer.lastAt >= this.#staleBefore;
  }

  get #staleBefore() {
    return this.#parts.clock.now() + (this.#parts.time.ahead ?? 0) - this.#staleMs;
  }

  /** The connection has ended. @param {number} heard When the server was last heard. @param {boolean} forGood No other follows before start(). */
  end(heard, forGood) {
    if (forGood) this.#stoppedAt ??= this.#parts.clock.now();
    if (this.#open && this.#told !== undefined) this.#told = this.#placedAt >= heard ? undefined : { ...this.#told, at: Math.min(this.#told.at, heard) };
    this.#parts.time.doubt(heard);
    this.#placedAt = -Infinity;
    this.#open = this.#still = this.#delivered = false;
    this.#timers.cancelAll();
    this.#stills?.end();
    this.buffer.rewind();
  }

  /** @param {number} seq */
  acked(seq) {
    const { clock, pending } = this.#parts;
    if (!this.buffer.acked(seq)) return;
    this.#delivered = true;
    if (this.buffer.newestAt > this.#staleBefore) this.#told = { session: this.#session, at: clock.now() };
    pending(this.buffer.size);
  }

  /** Returns false if the fix must be resent on a new connection. @param {number} seq @param {boolean} temporary */
  refused(seq, temporary) {
    if (!this.buffer.refused(seq, temporary)) return false;
    if (this.buffer.repeats && this.#open) this.#timers.after("repeat", this.#parts.times.repeat, () => void this.prepare());
    this.#parts.pending(this.buffer.size);
    return true;
  }

  /** Reads the storage, which an upload may have changed, gives the fixes their final seq and ts, and sends them. */
  async prepare() {
    this.#again = true;
    if (this.#preparing) return;
    const { store } = this.#parts;
    this.#preparing = true;
    while (this.#again) {
      this.#again = false;
      if (!store.stalled && (store.unread || this.#leftOver || store.journal.keepsChoices)) await store.load();
      if (this.#open && !this.#again && this.#finalize() && !store.stalled) await store.journal.flush();
    }
    this.#preparing = false;
    this.flush(true);
  }

  /** Looks for choices that another client of the storage has made and cannot send. */
  async peek() {
    const { store, clock } = this.#parts;
    if (this.#peekedAt !== undefined || !store.loaded || !store.journal.keepsChoices) return;
    this.#peekedAt = clock.now();
    await store.peek();
    this.#peekedAt = undefined;
    this.#timers.cancel("peek");
    this.flush(true);
  }

  /** @param {boolean} [justRead] The stored choices have just been read. */
  flush(justRead = false) {
    const { requests, outbox, store, times, send } = this.#parts;
    if (!this.#open || this.#preparing || this.#again || !requests.released || outbox.holdsFixes) return;
    if (this.buffer.uncorrected || (store.choiceWaits && !store.failing)) return void this.prepare();
    if (store.withholds) return this.#timers.after("storage", times.repeat, () => void this.prepare());
    if (!justRead && (this.buffer.unsent || this.#still) && this.#awaitsPeek()) return;
    while (this.buffer.unsent) {
      const { text, n } = this.buffer.frame(this.#maxFrame);
      if (!this.#admit(n)) return;
      this.buffer.sent(n);
      send(text);
    }
    if (this.#still && this.#admit(0)) this.#sendStill();
  }

  // A storage without an index is read before each position.
  #awaitsPeek() {
    const { store, clock } = this.#parts;
    if (store.choiceWaits !== undefined) return false;
    void this.peek();
    const left = PEEK_MS - Math.abs(clock.now() - (this.#peekedAt ?? -Infinity));
    if (left > 0) this.#timers.after("peek", left, () => this.flush(true));
    return left > 0;
  }

  get #known() {
    return this.#told !== undefined && this.#told.session === this.#session && this.#parts.clock.now() - this.#told.at < this.#staleMs;
  }

  // A new seq or ts is stored before it is used. Otherwise a page that ends in between
  // comes back with the old one, and both may end up in history.
  #finalize() {
    const { clock, time } = this.#parts;
    const changes = this.buffer.repeats || this.buffer.uncorrected;
    this.buffer.repeat(clock.now());
    this.buffer.correct(clock.now());
    if (this.#early) this.#stills?.reported(true, this.buffer.lastAt - (time.ahead ?? 0));
    this.#early = false;
    return changes;
  }

  /** @param {number} fixes */
  #admit(fixes) {
    const wait = this.#pacer.admit(fixes);
    if (wait > 0) this.#timers.after("flush", wait, () => this.flush());
    return wait <= 0;
  }

  #rest() {
    this.#still = this.#open;
    this.#rested ||= this.#open;
    this.flush();
  }

  // A session that does not know the position is given the last fix, with its own time. So is a new
  // connection, because the server shows a fix that it has withheld only if the same one has carried it.
  #sendStill() {
    const known = this.#known;
    const place = known && this.#delivered ? null : this.buffer.place;
    this.#delivered ||= place !== null;
    this.#still = false;
    if (known || place !== null) this.#told = { session: this.#session, at: this.#parts.clock.now() };
    if (place !== null && !known) this.#placedAt = this.#parts.clock.now();
    this.#parts.send({ type: "still", ...place });
  }
}
