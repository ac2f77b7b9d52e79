// Says by itself that the device has not moved: many devices report a position only
// when it changes, and who says nothing is gone for their friends after stale_s.

const LONGEST = 3_600_000; // ms; the server, too, lets a silent device stay no longer than this
const OF_STALE = 0.3; // the longest interval: two stills in a row can be lost

export class Stills {
  #clock;
  #page;
  #say;
  #every = 0; // ms, the server's fix interval; 0 = there is no connection
  #stale = 0;
  #sureAt = -Infinity; // when it was last known that the position holds
  #saidAt = 0;
  #fixedAt = 0;
  #timer;

  constructor(clock, page, say) {
    this.#clock = clock;
    this.#page = page;
    this.#say = say;
  }

  /** There is a connection, with the server's fix_s and stale_s in ms. */
  begin(every, stale) {
    this.#every = every;
    this.#stale = stale;
    this.reported(true); // the session may not know the position
  }

  end() {
    this.begin(0, 0);
  }

  /** A fix or a still has been sent. The position is known to have held at sureAt, by the device's clock. */
  reported(fix, sureAt = -Infinity) {
    this.#saidAt = this.#clock.now();
    this.#vouch(sureAt);
    if (fix) this.#fixedAt = this.#saidAt;
    this.#wait();
  }

  /** The application's fix was left out, as it repeats the position. */
  confirmed(takenAt) {
    this.#vouch(takenAt);
    if (!this.sendIfDue(0)) this.#wait(); // React Native runs no timers in the background
  }

  /** Sends a still if one is due within so many ms, and returns whether it did. */
  sendIfDue(within) {
    return this.#every > 0 && this.#left <= within && this.#beat();
  }

  pause() {
    this.#sureAt = -Infinity;
    this.#wait();
  }

  #vouch(at) {
    const setBack = this.#sureAt > this.#clock.now();
    if (at > this.#sureAt || (setBack && at > -Infinity)) this.#sureAt = at;
  }

  // A tab that was forgotten must not keep an old position alive for ever. One that
  // is looked at is not forgotten.
  get #sure() {
    return Math.abs(this.#clock.now() - this.#sureAt) < LONGEST; // the clock may be set back
  }

  // The interval starts short, so that an arrival is confirmed soon, and grows with the rest.
  get #left() {
    const interval = Math.max(this.#every, Math.min(this.#saidAt - this.#fixedAt, OF_STALE * this.#stale));
    return interval - Math.max(this.#clock.now() - this.#saidAt, 0);
  }

  #wait() {
    this.#clock.clearTimeout(this.#timer);
    if (this.#every > 0 && this.#sure) this.#timer = this.#clock.setTimeout(() => this.#beat(), this.#left);
  }

  #beat() {
    if (!this.#sure) return false; // the device slept
    this.#say();
    this.reported(false, this.#page?.document?.visibilityState === "visible" ? this.#clock.now() : undefined);
    return true;
  }
}
