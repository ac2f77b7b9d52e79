// @ts-check
// Finds the fixes of a device at rest that say nothing new. The Go client has the same rules.

/** @typedef {{lat: number, lng: number, ts: number, acc?: number, speed?: number, battery?: number}} Measured */

const SETTLE_MS = 120_000; // a device is at rest after this long at one place
const WALKING = 0.7; // m/s
const BATTERY_STEP = 0.05;
const METRES_PER_DEGREE = 111_195;

// A fix is at the same place within its accuracy, but between these bounds, in metres.
const LEAST_NOISE = 20;
const MOST_NOISE = 100;

/** @param {Measured} from @param {Measured} to */
function moved(from, to) {
  const noise = Math.min(Math.max(to.acc ?? 0, LEAST_NOISE), MOST_NOISE);
  const east = (((to.lng - from.lng + 540) % 360) - 180) * Math.cos((from.lat * Math.PI) / 180);
  return Math.hypot(to.lat - from.lat, east) * METRES_PER_DEGREE > noise;
}

/** @param {Measured} sent @param {Measured} fix */
function isNews(sent, fix) {
  const { acc = NaN, battery = NaN } = sent;
  const sharper = acc > LEAST_NOISE && (fix.acc ?? NaN) < acc / 2;
  return sharper || Math.abs((fix.battery ?? NaN) - battery) >= BATTERY_STEP || moved(sent, fix);
}

export class RestFilter {
  /** @type {Measured | undefined} */
  #anchor;
  /** @type {Measured | undefined} */
  #sent;

  /**
   * Returns whether a fix is left out. It must see every fix, also while none may be.
   * @param {Measured} fix
   * @param {boolean} allowed
   */
  skips(fix, allowed) {
    let anchor = this.#anchor;
    if (!anchor || fix.ts < anchor.ts || (fix.speed ?? 0) >= WALKING || moved(anchor, fix)) anchor = this.#anchor = fix;
    if (allowed && this.#sent && !isNews(this.#sent, fix) && fix.ts - anchor.ts >= SETTLE_MS) return true;
    this.#sent = fix;
    return false;
  }
}
