// Turns stored fixes into lines for the map.
import { distance, nearestCopy } from "./geo.js";

/** @typedef {{device: string, ts: number, lat: number, lng: number, acc?: number, mock?: boolean}} Fix */
/** @typedef {{device: string, fixes: Fix[], segments: Fix[][], metres: number}} Route */

/** A longer pause starts a new segment, as in the GPX export. */
const gapMs = 3_600_000;
/** Less accurate fixes come from cell towers and would draw spikes. */
export const worstAccuracy = 500;

/**
 * One route per device, the longest first. A single line would zigzag between a phone and a
 * tablet left at home.
 * @param {Fix[]} fixes in time order
 */
export function routesOf(fixes) {
  /** @type {Map<string, Fix[]>} */
  const byDevice = new Map();
  for (const fix of fixes) {
    if ((fix.acc ?? 0) > worstAccuracy) continue;
    const own = byDevice.get(fix.device) ?? [];
    own.push({ ...fix, lng: nearestCopy(fix.lng, (own.at(-1) ?? fix).lng) }); // continuous across 180°
    byDevice.set(fix.device, own);
  }
  return [...byDevice.values()].map(routeOf).sort((a, b) => b.metres - a.metres);
}

/** @param {Fix[]} fixes of one device, at least one @returns {Route} */
function routeOf(fixes) {
  /** @type {Fix[][]} */
  const segments = [];
  let metres = 0;
  let anchor = fixes[0];
  for (const [i, fix] of fixes.entries()) {
    if (i === 0 || fix.ts - fixes[i - 1].ts > gapMs) {
      segments.push([]);
      anchor = fix;
    }
    segments[segments.length - 1].push(fix);
    const moved = distance(anchor, fix);
    if (moved <= (anchor.acc ?? 0) + (fix.acc ?? 0)) continue; // GPS noise is not travel
    metres += moved;
    anchor = fix;
  }
  return { device: fixes[0].device, fixes, segments, metres };
}
