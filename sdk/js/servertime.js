// @ts-check
// Converts times between the device's clock and the server's. Times are Unix milliseconds.

import { aheadBy } from "./clock.js";

/** @import { Fix } from "./kith.js" */

const FUTURE = 5_000; // a fresh fix may be this far ahead
const FRESH = 60_000;
const MOST_GIVEN = 1024;

export class ServerTime {
  /** How far the server's clock is ahead of the device's; undefined until it is known. @type {number | undefined} */
  ahead;
  /** The clock by which fixes were last found to be dated. @type {"device" | "satellite" | undefined} */
  #reading;
  /** @type {Set<number>} */
  #given = new Set();

  /**
   * Takes the server's time from an answer.
   * @param {number} now @param {number} asked @param {number} answered The last two by the device's clock.
   */
  measure(now, asked, answered) {
    this.ahead = aheadBy(now, asked, answered, this.ahead);
  }

  /** Remembers a time that the server gave, since the application may pass it back. @param {number | undefined} time */
  note(time) {
    if (time === undefined) return;
    this.#given.delete(time);
    this.#given.add(time);
    if (this.#given.size > MOST_GIVEN) this.#given.delete(this.#given.values().next().value ?? time);
  }

  /** @param {number} time */
  gave(time) {
    return this.#given.has(time);
  }

  /**
   * An uncorrected fix with its time by the server's clock, which must be known.
   * @param {Fix} fix
   * @param {number} now By the device's clock.
   * @returns {Fix}
   */
  correct(fix, now) {
    const { ts, called } = fix;
    const taken = called === undefined ? Math.min(ts, now) : Math.min(called, now) - Math.max(this.#age(ts, called), 0);
    const corrected = { ...fix, ts: taken + (this.ahead ?? 0) };
    delete corrected.uncorrected;
    delete corrected.called;
    return corrected;
  }

  /**
   * How old a fix was when it was reported. A receiver dates it by the device's clock or by satellite time.
   * @param {number} ts @param {number} called
   */
  #age(ts, called) {
    const ages = { device: called - ts, satellite: called + (this.ahead ?? 0) - ts };
    const [device, satellite] = [ages.device, ages.satellite].map((age) => age >= -FUTURE && age <= FRESH);
    if (device !== satellite) this.#reading = device ? "device" : "satellite";
    if (this.#reading !== undefined && ages[this.#reading] >= -FUTURE) return ages[this.#reading];
    const past = Object.values(ages).filter((age) => age >= 0);
    return past.length > 0 ? Math.min(...past) : 0;
  }
}
