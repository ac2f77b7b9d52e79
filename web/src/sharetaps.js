// Which mode follows a timed share. A mode and a duration are two taps, and their order must not matter.

/** @import { Personal } from "./personal.js" */
/** @typedef {{mode: string, until?: number, then?: string}} Share */
/**
 * @typedef {object} Taps
 * @property {string} mode The mode that this browser has set last.
 * @property {string} [previous] The last mode without an end before it.
 * @property {number} [chosenAt]
 * @property {number} [timedAt]
 */

/** Taps within this time belong to one decision, in ms. */
const togetherMs = 120_000;
/** Taps within this time follow each other at once, in ms. */
const atOnceMs = 15_000;
/** The taps for this many friends are kept. */
const mostKept = 200;

/** @param {number} [at] */
const isRecent = (at = 0) => Math.abs(Date.now() - at) < togetherMs;

/** In all methods, the user "" stands for everyone. */
export class ShareTaps {
  #personal;

  /** @param {Personal} personal */
  constructor(personal) {
    this.#personal = personal;
  }

  /** @returns {Map<string, Taps>} oldest first */
  get #all() {
    return new Map(this.#personal.get("shareTaps"));
  }

  /** Another device may have changed the mode since. @param {string} user @param {Share} share @returns {Taps} */
  #of(user, { mode }) {
    const taps = this.#all.get(user);
    return taps?.mode === mode ? taps : { mode };
  }

  /** Records a change of the share. @param {string} user @param {Share} was @param {Share} is */
  note(user, was, is) {
    const taps = this.#of(user, was);
    if (is.mode !== was.mode) {
      Object.assign(taps, { mode: is.mode, previous: was.until ? was.then : was.mode, chosenAt: Date.now() });
    } else if (!was.until) {
      taps.timedAt = Date.now();
    } else if (is.then !== was.then) {
      taps.timedAt = undefined; // the user has said what follows
    }
    const all = this.#all;
    all.delete(user);
    this.#personal.set("shareTaps", [...all.set(user, taps)].slice(-mostKept));
  }

  /** The mode before the present one, if it is known. @param {string} user @param {Share} share */
  earlier(user, share) {
    const { previous } = this.#of(user, share);
    if (previous && previous !== share.mode) return previous;
    const isLastingHide = share.mode === "none" && !share.until;
    return isLastingHide ? share.then ?? "exact" : undefined;
  }

  /** What follows when a duration is chosen. @param {string} user @param {Share} share */
  afterDuration(user, share) {
    const keepsItsEnd = Boolean(share.until) && share.then !== share.mode;
    return (keepsItsEnd ? share.then : this.earlier(user, share)) ?? "none";
  }

  /** What follows when the mode of a timed share is changed. @param {string} user @param {Share} share */
  afterMode(user, share) {
    const { chosenAt = 0, timedAt = 0 } = this.#of(user, share);
    // A mode that was chosen together with the duration must not outlast it.
    const followsAtOnce = Date.now() - timedAt < atOnceMs && timedAt - chosenAt > atOnceMs;
    const durationCameFirst = isRecent(timedAt) && (followsAtOnce || !isRecent(chosenAt));
    return durationCameFirst ? share.mode : share.then ?? "none";
  }
}
