// Turns stored fixes into lines for the map.
import { distance, nearestCopy } from "./geo.js";

/** @typedef {{device: string, ts: number, lat: number, lng: number, acc?: number, mock?: boolean}} Fix */
/** @typedef {{device: string, fixes: Fix[], segments: Fix[][], metres: number}} Route */

/** A longer pause starts a new segment, as in the GPX export. */
const gapMs = 3_600_000;
/** Less accurate fixes come from cell towers and would draw spikes. */
export const worstAccuracy = 500;
/** About this many points of a route are drawn. The map projects each of them again at every zoom. */
export const mostDrawn = 10_000;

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
    const lng = nearestCopy(fix.lng, (own.at(-1) ?? fix).lng); // continuous across 180°
    own.push(lng === fix.lng ? fix : { ...fix, lng });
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

/**
 * The segments of a route as they are drawn. Of a long one, each stretch keeps its ends and its sharpest corner.
 * @param {Route} route @returns {Fix[][]}
 */
export function linesOf({ fixes, segments }) {
  if (fixes.length <= mostDrawn) return segments;
  const stretch = Math.ceil((2 * fixes.length) / mostDrawn);
  return segments.map((segment) => {
    const line = [segment[0]];
    for (let i = 0; i < segment.length - 1; i += stretch) {
      const end = Math.min(i + stretch, segment.length - 1);
      if (end > i + 1) line.push(cornerOf(segment, i, end));
      line.push(segment[end]);
    }
    return line;
  });
}

/** The fix between two others that makes the longest detour. @param {Fix[]} fixes @param {number} from @param {number} to */
function cornerOf(fixes, from, to) {
  const squeeze = Math.cos((fixes[from].lat * Math.PI) / 180); // a stretch is short enough to be flat
  const apart = (/** @type {Fix} */ a, /** @type {Fix} */ b) => Math.sqrt((a.lat - b.lat) ** 2 + ((a.lng - b.lng) * squeeze) ** 2);
  let [corner, longest] = [fixes[from + 1], 0];
  for (let i = from + 1; i < to; i++) {
    const way = apart(fixes[from], fixes[i]) + apart(fixes[i], fixes[to]);
    if (way > longest) [corner, longest] = [fixes[i], way];
  }
  return corner;
}
