// Moves overlapping pins apart on the screen.

/** @typedef {{x: number, y: number}} Point */

/** Rings of moved pins are this many gaps apart, which leaves room for a line to the true position. */
const ringStep = 1.3;

/**
 * Where to draw each point so that no two are closer than gap. Earlier points keep their
 * place, and later ones move around them.
 * @param {Point[]} points
 * @param {number} gap pixels
 * @param {Point[]} [fixed] occupied by something else
 * @returns {Point[]} a point that has not moved is returned itself
 */
export function spread(points, gap, fixed = []) {
  const taken = [...fixed];
  /** @param {Point} p */
  const covering = (p) => taken.find((q) => (p.x - q.x) ** 2 + (p.y - q.y) ** 2 < gap * gap - 0.01);
  // Two passes, so that a moved pin never displaces one that had room.
  const covers = points.map((p) => covering(p) ?? void taken.push(p));
  return points.map((p, i) => {
    const cover = covers[i];
    if (!cover) return p;
    const slots = slotsAround(cover, p, gap);
    for (;;) {
      const slot = slots.next().value;
      if (covering(slot)) continue;
      taken.push(slot);
      return slot;
    }
  });
}

/**
 * Places for p around the pin that covers it, best first.
 * @param {Point} centre @param {Point} p @param {number} gap
 * @returns {Generator<Point, never>}
 */
function* slotsAround(centre, p, gap) {
  /** @param {number} radius @param {number} angle anticlockwise from the right */
  const at = (radius, angle) => ({ x: centre.x + radius * Math.cos(angle), y: centre.y - radius * Math.sin(angle) });
  // A partly covered pin keeps its direction. Within one house, the direction is GPS noise.
  if (Math.hypot(p.x - centre.x, p.y - centre.y) > gap / 3) yield at(gap, Math.atan2(centre.y - p.y, p.x - centre.x));
  // The place below the centre is left to its name.
  for (const degrees of [0, 180, 90]) yield at(ringStep * gap, (degrees * Math.PI) / 180);
  for (let ring = 1.5; ; ring += 0.5) {
    const count = 8 * ring;
    for (let i = 0; i < count; i++) yield at(ring * ringStep * gap, (2 * Math.PI * (i + 0.5)) / count);
  }
}
