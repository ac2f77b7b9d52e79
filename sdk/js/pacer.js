// @ts-check
// Keeps frames with fixes within the server's rate limits.

import { Bucket } from "./rules.js";

const BURST = 20; // frames with fixes at once; the server takes 50
const FIXES_PER_S = 400; // in `fixes` frames; the server takes 500
const FIXES_BURST = 8_000; // the server takes 10 000

export class Pacer {
  #frames;
  #bulk;

  /** @param {number} perS Sustained frames per second. @param {() => number} now */
  constructor(perS, now) {
    this.#frames = new Bucket(perS, BURST, now);
    this.#bulk = new Bucket(FIXES_PER_S, FIXES_BURST, now);
  }

  /**
   * Counts a frame and returns 0, or returns the milliseconds until it can be sent.
   * @param {number} fixes The number of fixes in the frame.
   */
  admit(fixes) {
    const bulk = fixes > 1 ? fixes : 0;
    const wait = Math.max(this.#frames.wait(1), this.#bulk.wait(bulk));
    if (wait > 0) return wait;
    this.#frames.take(1);
    this.#bulk.take(bulk);
    return 0;
  }
}
