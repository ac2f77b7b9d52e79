// The canvas of people: friends, where they came from, and how well that is known.
import { onMap } from "./canvaslayer.js";
import { nearestCopy } from "./geo.js";
import { Glide } from "./glide.js";
import { areaRadius, circle, dot as dotRadius, halo, label, labelHigh, labelWide, person, pin as pinRadius, pixelMetres, towards } from "./marks.js";
import { worldAt } from "./streets.js";
import { reducedMotion, theme } from "./theme.js";

/** More friends in sight than this are drawn small and without letters. */
const crowd = 60;
/** At most this many names stand on the map, those of the nearest first. */
const mostNames = 40;
const fewNames = 16; // in a crowd
/** Who is slower than this does not go anywhere, m/s. */
const moves = 0.5;

export class People {
  constructor(live, redraw) {
    this.live = live;
    this.glide = new Glide();
    this.selected = "";
    this.redraw = redraw;
    this.frame = 0;
    this.widths = new Map();
    this.offs = ["view", "far"].map((event) => live.on(event, (change) => this.onView(change)));
    for (const item of live.located) this.glide.put(item, performance.now());
  }

  onView({ full, entered, updated, gone }) {
    const now = performance.now();
    const still = reducedMotion();
    // A friend who crosses the radius leaves one list and enters the other.
    const show = (user, options) => {
      const item = this.live.locate(user);
      if (item) this.glide.put(item, now, options);
      else this.glide.remove(user, now, still);
    };
    for (const item of entered) show(item.user, { still, entered: !full || item.entered === true });
    for (const { user } of [...updated, ...gone]) show(user, { still });
    this.wake();
  }

  /** Paints until nothing moves any more. */
  wake() {
    if (this.frame) return;
    const tick = () => {
      this.frame = 0;
      this.redraw();
      if (this.glide.moving(performance.now())) this.frame = requestAnimationFrame(tick);
    };
    this.frame = requestAnimationFrame(tick);
  }

  shut() {
    for (const off of this.offs) off();
    cancelAnimationFrame(this.frame);
  }

  /** The friend whose pin is at a point of the map, or "". */
  hit(map, point) {
    const now = performance.now();
    let best = pinRadius * theme().unit;
    let user = "";
    for (const dot of this.glide.dots.values()) {
      const d = point.distanceTo(this.project(map, this.glide.at(dot, now)));
      if (d < best) [best, user] = [d, dot.user];
    }
    return user;
  }

  project(map, at) {
    return onMap(map, at.lat, nearestCopy(at.lng, map.getCenter().lng));
  }

  paint(ctx, map, size, pin) {
    const c = theme();
    const now = performance.now();
    const mpp = pixelMetres(map);
    const inSight = this.inSight(map, size, now);
    const small = inSight.length > crowd;
    for (const s of inSight) {
      if (small && s.dot.user !== this.selected) continue;
      accuracy(ctx, s, mpp, c);
      trail(ctx, map, this, s, c);
    }
    for (const dot of this.glide.leaving.values()) this.ghost(ctx, map, dot, now, c);
    const r = (small ? dotRadius : pinRadius) * c.unit;
    for (const s of inSight) {
      if (s.entering < 1) halo(ctx, s.at, r + 30 * s.entering, s.look.color, 4, (1 - s.entering) * 0.8);
      if (s.dot.user === this.selected) halo(ctx, s.at, r + 4, c.ink, 2.5, 1);
      if (!small && s.item.speed > moves && Number.isFinite(s.item.heading)) towards(ctx, s.at, s.item.heading, s.look.color, c);
      person(ctx, s.look, s.at, small, c);
    }
    this.names(ctx, map, size, inSight, r, pin, c);
  }

  /** Whom one sees, the nearest last: they are drawn on top. */
  inSight(map, size, now) {
    const list = [];
    const { lng: middle } = map.getCenter();
    const [left, top] = worldAt(0, 0);
    const corner = onMap(map, 0, 0);
    const scale = 2 ** map.getZoom();
    for (const dot of this.glide.dots.values()) {
      const { lat, lng } = this.glide.at(dot, now);
      const [x, y] = worldAt(lat, nearestCopy(lng, middle)); // a thousand times a frame: Leaflet takes longer
      const at = { x: (x - left) * scale + corner.x, y: (y - top) * scale + corner.y };
      if (at.x < -60 || at.y < -60 || at.x > size.x + 60 || at.y > size.y + 60) continue;
      list.push({ dot, at, item: dot.item, look: this.live.look(dot.user), entering: this.glide.entering(dot, now) });
    }
    const rank = (s) => (s.dot.user === this.selected ? -1 : s.item.distance_m);
    return list.length > crowd ? nearestLast(list, rank) : list.sort((a, b) => rank(b) - rank(a));
  }

  // Where a friend was when it went: an empty outline that fades.
  ghost(ctx, map, dot, now, c) {
    const t = this.glide.goneBy(dot, now);
    ctx.setLineDash([4, 4]);
    halo(ctx, this.project(map, dot.to), pinRadius * c.unit + 8 * t, this.live.look(dot.user).color, 2.5, 1 - t);
    ctx.setLineDash([]);
  }

  // Names of the nearest, where there is room for them.
  names(ctx, map, size, inSight, r, pin, c) {
    // Of a crowd only who is named keeps names away.
    const taken = inSight.slice(inSight.length > crowd ? -fewNames : 0).map(({ at }) => around(at, r));
    if (pin.at) taken.push(mine(this.project(map, pin.at), c));
    const most = inSight.length > crowd ? fewNames : mostNames;
    for (let i = inSight.length - 1; i >= 0 && i >= inSight.length - most; i--) {
      const { dot, at, look } = inSight[i];
      const w = this.wide(ctx, look.name, c);
      const places = labelBoxes(at, r, w, labelHigh(c), size);
      // The side that it had is tried first, so that labels do not hop about.
      const side = [dot.side ?? 0, 0, 1, 2, 3].find((k) => places[k] && !taken.some((o) => overlap(o, places[k])));
      if (side === undefined) continue;
      dot.side = side;
      taken.push(places[side]);
      label(ctx, look.name, places[side][0], places[side][1], w, c);
    }
  }

  wide(ctx, words, c) {
    if (this.widthsOf !== c || this.widths.size > 4000) {
      this.widthsOf = c;
      this.widths.clear();
    }
    let w = this.widths.get(words);
    if (w === undefined) this.widths.set(words, (w = labelWide(ctx, words, c)));
    return w;
  }
}

/** Of a crowd only those are put in order who get names. */
function nearestLast(list, rank) {
  const named = new Set();
  let farthest = Infinity;
  for (const s of list) {
    if (named.size === fewNames && rank(s) >= farthest) continue;
    named.add(s);
    if (named.size > fewNames) named.delete([...named].reduce((a, b) => (rank(a) > rank(b) ? a : b)));
    if (named.size === fewNames) farthest = Math.max(...[...named].map(rank));
  }
  return [...list.filter((s) => !named.has(s)), ...[...named].sort((a, b) => rank(b) - rank(a))];
}

// Boxes are [left, top, right, bottom] in pixels.
const around = (at, r) => [at.x - r, at.y - r, at.x + r, at.y + r];
const overlap = (a, b) => a[0] < b[2] && a[2] > b[0] && a[1] < b[3] && a[3] > b[1];

/** My own pin with the word below it. */
const mine = (at, { unit }) => [at.x - 24 * unit, at.y - 24 * unit, at.x + 24 * unit, at.y + 46 * unit];

/** Where a label may stand, w × h: below, right, left, above. null = out of sight. */
function labelBoxes(at, r, w, h, size) {
  return [
    [at.x - w / 2, at.y + r + 1],
    [at.x + r + 4, at.y - h / 2],
    [at.x - r - 4 - w, at.y - h / 2],
    [at.x - w / 2, at.y - r - 1 - h],
  ].map(([x, y]) => (x < 0 || y < 0 || x + w > size.x || y + h > size.y ? null : [x, y, x + w, y + h]));
}

function accuracy(ctx, { at, item, look }, mpp, c) {
  const r = (item.precision === "area" ? areaRadius : (item.acc ?? 0)) / mpp;
  if (r > (pinRadius + 4) * c.unit) circle(ctx, at, r, look.color);
}

function trail(ctx, map, people, { dot, at, look }, c) {
  if (!dot.trail.length) return;
  ctx.beginPath();
  for (const p of dot.trail) {
    const { x, y } = people.project(map, p);
    ctx.lineTo(x, y);
  }
  ctx.lineTo(at.x, at.y);
  ctx.lineCap = ctx.lineJoin = "round";
  ctx.lineWidth = 4 * c.unit;
  ctx.strokeStyle = look.color;
  ctx.globalAlpha = 0.35;
  ctx.stroke();
  ctx.globalAlpha = 1;
}
