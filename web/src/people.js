// The canvas of people: friends, where they came from, and how well that is known.
import { onMap, projector } from "./canvaslayer.js";
import { nearestCopy } from "./geo.js";
import { Glide } from "./glide.js";
import { cell, circle, dot as dotRadius, halo, label, labelHigh, labelWide, leader, person, pin as pinRadius, pixelMetres, plate, plateHigh, plateMargin, towards } from "./marks.js";
import { isOffline } from "./places.js";
import { cellOf, isArea } from "./precision.js";
import { spread } from "./spread.js";
import { reducedMotion, theme } from "./theme.js";

/** More friends in sight than this are drawn small and without letters. */
const crowd = 60;
/** At most this many names stand on the map, those of the nearest first. */
const mostNames = 40;
const fewNames = 16; // in a crowd
/** More people than this in one large cell share one plate. */
const mostPlates = 2;
/** Who is slower than this does not go anywhere, m/s. */
const moves = 0.5;
/** The dots of a crowd are moved apart from this zoom on, and only up to this many: the cost is cubic at worst. */
const streetZoom = 16;
const mostSpread = 150;
/** After a slower frame of a crowd, painting rests for a multiple of its time, ms. Otherwise a slow device falls behind the server. */
const slowFrameMs = 8;
const restFactor = 4;
const longestRestMs = 300;

export class People {
  /** onArea(item): an area replaces an exact position, or is the first position of the selected person. */
  constructor(live, redraw, onArea) {
    this.live = live;
    this.onArea = onArea;
    this.glide = new Glide();
    this.selected = "";
    this.peers = new Map(); // user → position, of the room that is shown
    this.drawn = []; // the pins of the last paint
    this.taken = []; // the boxes of its pins and names
    this.redraw = redraw;
    this.frame = 0;
    this.rest = 0; // the timer of a rest between frames
    this.due = false; // another frame is wanted
    this.widths = new Map();
    this.offs = ["view", "far"].map((event) => live.on(event, (change) => this.onView(change)));
    for (const item of live.located) this.glide.put(item, performance.now());
  }

  onView({ full, entered, updated, gone }) {
    for (const item of entered) this.show(item.user, !full || item.entered === true);
    for (const { user } of [...updated, ...gone]) this.show(user);
    this.wake();
  }

  /** Replaces the people and pins of the room that is shown. */
  setPeers(peers) {
    const before = this.peers;
    this.peers = peers;
    const changed = [...new Set([...before.keys(), ...peers.keys()])].filter((user) => before.get(user) !== peers.get(user));
    for (const user of changed) this.show(user);
    if (changed.length > 0) this.wake();
  }

  /** The position of a friend or of somebody in the room. */
  locate(user) {
    const place = this.live.locate(user);
    return place && !isOffline(place) ? place : this.peers.get(user) ?? place;
  }

  // A friend who crosses the radius leaves one list and enters the other.
  show(user, entered = false) {
    const [item, before, now, still] = [this.locate(user), this.glide.dots.get(user)?.item, performance.now(), reducedMotion()];
    if (!item) return this.glide.remove(user, now, still || (before && isArea(before)));
    if (item === before) return;
    this.glide.put(item, now, { still, entered: entered && !isOffline(item) });
    if (isArea(item) && (before ? !isArea(before) : user === this.selected)) this.onArea(item);
  }

  /** Paints until nothing moves any more. */
  wake() {
    this.due = true;
    if (!this.rest) this.frame ||= requestAnimationFrame(() => this.tick());
  }

  tick() {
    const start = performance.now();
    this.frame = 0;
    this.due = false;
    this.redraw();
    const took = performance.now() - start;
    const isSlow = this.crowded && took > slowFrameMs;
    // The timer also waits its turn behind the messages that have piled up.
    if (isSlow) this.rest = setTimeout(() => this.endRest(), Math.min(longestRestMs, restFactor * took));
    if (this.glide.moving(performance.now())) this.wake();
  }

  endRest() {
    this.rest = 0;
    if (this.due) this.wake();
  }

  shut() {
    for (const off of this.offs) off();
    cancelAnimationFrame(this.frame);
    clearTimeout(this.rest);
  }

  /** The friend whose pin is at a point of the map, or "". */
  hit(point) {
    let best = (pinRadius + 2) * theme().unit;
    let user = "";
    for (const { dot, at, plate } of this.drawn) {
      const d = plate && overlap(plate, around(point, 1)) ? 0 : Math.hypot(at.x - point.x, at.y - point.y);
      if (d < best) [best, user] = [d, dot.user];
    }
    return user;
  }

  /** The box of an area's cell. */
  cellBox(map, item) {
    const lng = nearestCopy(item.lng, map.getCenter().lng);
    const [a, b] = cellOf({ lat: item.lat, lng }).map((corner) => onMap(map, corner.lat, corner.lng));
    return [a.x, b.y, b.x, a.y];
  }

  /** Whether a position is an area that reaches into a part of the map. */
  fills(map, item, { min, max }) {
    return isArea(item) && overlap(this.cellBox(map, item), [min.x, min.y, max.x, max.y]);
  }

  project(map, at) {
    return onMap(map, at.lat, nearestCopy(at.lng, map.getCenter().lng));
  }

  /** free is the part of the map that the panel does not cover. */
  paint(ctx, map, size, pin, free) {
    const c = theme();
    const now = performance.now();
    const mpp = pixelMetres(map);
    const me = pin.at && this.project(map, pin.at);
    const inSight = (this.drawn = gather(this.inSight(map, size, now, (box) => tagOf(box, free, c), c)));
    const small = (this.crowded = inSight.length > crowd);
    const hasPlate = (s) => Boolean(s.tag) && !small;
    const pins = inSight.filter((s) => !hasPlate(s));
    const r = (small ? dotRadius : pinRadius) * c.unit;
    for (const s of inSight) {
      const detailed = !small || s.dot.user === this.selected;
      if (s.box) cell(ctx, s.box, s.look.color, detailed);
      if (!detailed) continue;
      accuracy(ctx, s, mpp, c);
      trail(ctx, map, this, s, c);
    }
    for (const dot of this.glide.leaving.values()) this.ghost(ctx, map, dot, now, c);
    if (!small || (map.getZoom() >= streetZoom && inSight.length <= mostSpread)) separate(ctx, pins, r, me, c);
    const plates = this.plates(ctx, inSight.filter(hasPlate), [...pins.map(({ at }) => around(at, r)), ...(me ? [mine(me, c)] : [])], c);
    for (const s of pins) {
      const offline = isOffline(s.item);
      if (s.entering < 1) halo(ctx, s.at, r + 30 * s.entering, s.look.color, 4, (1 - s.entering) * 0.8);
      if (s.dot.user === this.selected) halo(ctx, s.at, r + (s.box ? 7 : 4), c.ink, 2.5, 1);
      if (!small && !offline && s.item.speed > moves && Number.isFinite(s.item.heading)) towards(ctx, s.at, s.item.heading, s.look.color, c);
      ctx.globalAlpha = offline ? 0.75 : 1;
      person(ctx, s.look, s.at, small, c);
      ctx.globalAlpha = 1;
    }
    this.names(ctx, map, size, pins, r, pin, plates, c);
  }

  /** Names the owners of large cells, each below what is already there. Returns the boxes of the plates. */
  plates(ctx, owners, pins, c) {
    const boxes = [];
    for (const s of owners.toSorted((a, b) => (a.dot.user < b.dot.user ? -1 : 1))) {
      const { name } = this.live.peerLook(s.item);
      const words = s.others ? `${name} and ${s.others} others` : isOffline(s.item) ? s.look.name : `${name} is in this area`;
      const [w, h] = [this.wide(ctx, words, c) / 2 + plateMargin(c), plateHigh(c) / 2];
      const boxAt = ({ x, y }) => [x - w, y - h, x + w, y + h];
      // Plates are as far apart as pins, because each has a pin's button.
      const isTaken = (at) => pins.some((box) => overlap(box, boxAt(at))) || boxes.some((box) => overlap(box, around(at, 2 * pinRadius * c.unit - h)));
      while (isTaken(s.at)) s.at = { x: s.at.x, y: s.at.y + h };
      boxes.push((s.plate = boxAt(s.at)));
      plate(ctx, words, s.plate, s.look, c);
    }
    return boxes;
  }

  /** How a pin looks. Its name says if it is not an exact, current position. */
  lookOf(item, c) {
    const look = item.look ?? this.live.peerLook(item);
    if (isOffline(item)) return { ...look, color: c.away, ink: "#ffffff", square: isArea(item), name: `${look.name} (${item.age ?? "offline"})` };
    return isArea(item) ? { ...look, square: true, name: `${look.name} (area)` } : look;
  }

  /** Whom one sees, the nearest last: they are drawn on top. */
  inSight(map, size, now, tagFor, c) {
    const list = [];
    const project = projector(map);
    for (const dot of this.glide.dots.values()) {
      let at = project(this.glide.at(dot, now));
      const box = isArea(dot.item) && this.cellBox(map, dot.item);
      const tag = box && tagFor(box);
      if (tag) at = tag;
      if (at.x < -60 || at.y < -60 || at.x > size.x + 60 || at.y > size.y + 60) continue;
      list.push({ dot, at, box, tag, item: dot.item, look: this.lookOf(dot.item, c), entering: this.glide.entering(dot, now) });
    }
    const rank = (s) => (s.dot.user === this.selected ? -1 : s.item.distance_m ?? Number.MAX_SAFE_INTEGER);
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
  names(ctx, map, size, inSight, r, pin, plates, c) {
    // Of a crowd only who is named keeps names away.
    const taken = inSight.slice(inSight.length > crowd ? -fewNames : 0).map(({ at }) => around(at, r)).concat(plates);
    this.taken = taken;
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

/**
 * Where a large cell has its owner's name: on its upper border, like a caption, or else at the top
 * of its visible part. null = the cell is small, or not visible.
 */
function tagOf(box, { min, max }, { unit }) {
  const inset = (pinRadius + 4) * unit;
  if (box[3] - box[1] < 3 * inset || !overlap(box, [min.x, min.y, max.x, max.y])) return null;
  return { x: (Math.max(box[0], min.x) + Math.min(box[2], max.x)) / 2, y: Math.max(box[1], min.y + inset) };
}

/** Leaves one person of each full cell, the last one, who is selected or the nearest. `others` counts the rest. */
function gather(inSight) {
  const cells = new Map();
  for (const s of inSight) {
    if (!s.tag) continue;
    const key = String(s.box);
    if (!cells.has(key)) cells.set(key, []);
    cells.get(key).push(s);
  }
  const omitted = new Set();
  for (const owners of cells.values()) {
    if (owners.length <= mostPlates) continue;
    owners.pop().others = owners.length;
    for (const s of owners) omitted.add(s);
  }
  return omitted.size > 0 ? inSight.filter((s) => !omitted.has(s)) : inSight;
}

/** Moves pins off each other and off my own, in an order that does not change as people move. */
function separate(ctx, pins, r, me, c) {
  const yields = ({ item, box }) => (item.look ? 0 : box ? 3 : isOffline(item) ? 2 : 1);
  const ordered = [...pins].sort((a, b) => yields(a) - yields(b) || (a.dot.user < b.dot.user ? -1 : 1));
  const gap = 2 * r + 4 * c.unit;
  const places = spread(ordered.map(({ at }) => at), gap, me ? footprint(me, pinRadius * c.unit - r, gap) : []);
  for (const [i, s] of ordered.entries()) {
    if (places[i] !== s.at && !s.tag) leader(ctx, s.at, places[i], c);
    s.at = places[i];
  }
}

/** Points that cover my pin, which is larger than a dot by margin. */
function footprint(centre, margin, gap) {
  const points = [centre];
  for (let radius = margin; radius > 0; radius -= gap) {
    for (let i = 0; i < 12; i++) points.push({ x: centre.x + radius * Math.cos((i * Math.PI) / 6), y: centre.y + radius * Math.sin((i * Math.PI) / 6) });
  }
  return points;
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
  const r = isArea(item) ? 0 : (item.acc ?? 0) / mpp;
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
