// The streets of one small country, drawn from its file without any tiles:
// internal/sim/liechtenstein.json, from OpenStreetMap. What is drawn where is decided here,
// in world pixels; streetlayer.js puts it on the map.
import { streetNames } from "./streetnames.js";

/** Pixels of the whole world at zoom 0. */
const world = 256;

/** Where a place is, in world pixels. */
export function worldAt(lat, lng) {
  const s = Math.sin((lat * Math.PI) / 180);
  return [((lng + 180) / 360) * world, (0.5 - Math.log((1 + s) / (1 - s)) / (4 * Math.PI)) * world];
}

/** Widths of the kinds of roads at zoom 16, pixels, from motorways to paths. */
const widths = [13, 12, 11, 9, 7, 4.5, 1.4];
/** From which zoom on a kind of road is drawn. */
const from = [0, 0, 0, 0, 12.5, 14, 14.5];
const path = 6;
const rivers = 55; // metres that the Rhine is wide, more or less

export class Streets {
  /** data is the parsed file. */
  constructor(data) {
    const [west, south, east, north] = data.bounds;
    this.bounds = { west, south, east, north };
    this.origin = worldAt(north, west);
    const shape = (line) => this.shape(line, west, south, data.scale);
    const area = (rings) => join(rings.map(shape));
    this.green = data.green.map(shape);
    this.town = data.town.map(shape);
    this.wood = data.wood.map(area);
    this.water = data.water.map(area);
    this.building = data.building.map(shape);
    this.border = data.border.map(shape);
    this.rail = data.rail.map(shape);
    this.river = [0, 1].map((kind) => data.river.filter(([k]) => k === kind).map(([, line]) => shape(line)));
    this.road = widths.map((_, kind) => data.road.filter(([k]) => k === kind).map(([, name, line]) => Object.assign(shape(line), { name, kind })));
    this.place = data.place.map(([kind, name, x, y]) => ({ kind, name, at: this.from(south + y / data.scale, west + x / data.scale) }));
  }

  /** Where a place is, in world pixels from the north-west corner. */
  from(lat, lng) {
    const [x, y] = worldAt(lat, lng);
    return [x - this.origin[0], y - this.origin[1]];
  }

  // A line whose numbers are steps from the point before.
  shape(steps, west, south, scale) {
    const points = new Float64Array(steps.length);
    for (let i = 0, x = 0, y = 0; i < steps.length; i += 2) {
      x += steps[i];
      y += steps[i + 1];
      points.set(this.from(south + y / scale, west + x / scale), i);
    }
    return { rings: [points], box: boxOf(points) };
  }

  /** Whether any of it may be seen: view is {west, south, east, north}. */
  touches({ west, south, east, north }) {
    const b = this.bounds;
    return west < b.east && east > b.west && south < b.north && north > b.south;
  }

  /**
   * Paints w × h pixels, whose top left is at left, top: pixels of the map at that zoom,
   * from the corner of the country.
   */
  paint(ctx, { left, top, w, h, zoom }, c) {
    const scale = 2 ** zoom;
    const grown = 2 ** (0.8 * (zoom - 16)) * c.unit;
    const seen = [left / scale, top / scale, (left + w) / scale, (top + h) / scale];
    const p = { ctx, scale, left, top, inSight: (s) => s.box[0] < seen[2] && s.box[2] > seen[0] && s.box[1] < seen[3] && s.box[3] > seen[1] };
    ctx.fillStyle = c.land;
    ctx.fillRect(0, 0, w, h);
    ctx.lineJoin = ctx.lineCap = "round";
    fill(p, this.town, c.town);
    fill(p, this.green, c.green);
    fill(p, this.wood, c.wood);
    stroke(p, this.river[0], c.water, Math.max(0.7, 2.4 * grown));
    stroke(p, this.river[1], c.water, Math.max(2, (rivers * scale) / (40_075_017 * Math.cos((this.bounds.north * Math.PI) / 180) / world)));
    fill(p, this.water, c.water);
    if (zoom >= 14.5) fill(p, this.building, c.house);
    ctx.setLineDash([9, 7]);
    stroke(p, this.border, c.border, 1.6 * c.unit);
    ctx.setLineDash([]);
    this.roads(p, zoom, grown, c);
    stroke(p, this.rail, c.rail, Math.max(0.8, 2 * grown));
    this.names(p, { w, h, zoom }, c);
  }

  // Edges first, so that streets run into each other.
  roads(p, zoom, grown, c) {
    const shown = widths.map((_, kind) => zoom >= from[kind]);
    if (zoom >= 13) {
      for (let kind = path - 1; kind >= 0; kind--) if (shown[kind]) stroke(p, this.road[kind], c.roadEdge, widths[kind] * grown + 2);
    }
    if (shown[path]) {
      p.ctx.setLineDash([5, 5]);
      stroke(p, this.road[path], c.road[path], widths[path] * Math.max(0.8, grown));
      p.ctx.setLineDash([]);
    }
    for (let kind = path - 1; kind >= 0; kind--) if (shown[kind]) stroke(p, this.road[kind], c.road[kind], Math.max(0.8, widths[kind] * grown));
  }

  names(p, size, c) {
    const { ctx, scale, left, top } = p;
    const taken = [];
    ctx.textBaseline = "middle";
    if (size.zoom < 14) {
      const least = size.zoom < 12 ? ["town", "village"] : ["town", "village", "suburb", "hamlet"];
      for (const kind of least) {
        for (const place of this.place.filter((one) => one.kind === kind)) {
          const [x, y] = [place.at[0] * scale - left, place.at[1] * scale - top];
          const high = (kind === "town" ? 17 : kind === "village" ? 14 : 12) * c.unit;
          ctx.font = `${kind === "town" ? 700 : 600} ${high}px ${c.font}`;
          const half = ctx.measureText(place.name).width / 2;
          const box = { x, y, r: half };
          if (taken.some((o) => Math.abs(o.x - x) < o.r + half + 8 && Math.abs(o.y - y) < 24 * c.unit)) continue;
          taken.push(box);
          write(ctx, place.name, x, y, 0, c.street, c.halo);
        }
      }
    }
    if (size.zoom < 15) return;
    ctx.font = `500 ${12 * c.unit}px ${c.font}`;
    const named = this.road.slice(0, path).flat().filter((r) => r.name && p.inSight(r));
    for (const { name, x, y, angle } of streetNames(named, { ...p, ...size, gap: 18 * c.unit, wide: (t) => ctx.measureText(t).width, taken })) {
      write(ctx, name, x, y, angle, c.street, c.halo);
    }
  }

  /** The name of the street at a place, or "". */
  at({ lat, lng }) {
    const [x, y] = this.from(lat, lng);
    const metre = world / (40_075_017 * Math.cos((lat * Math.PI) / 180));
    let best = 30 * metre; // a street is as wide as that, with the error of a phone
    let name = "";
    for (const road of this.road.flat()) {
      const [x0, y0, x1, y1] = road.box;
      if (!road.name || x < x0 - best || x > x1 + best || y < y0 - best || y > y1 + best) continue;
      const far = distanceTo(road.rings[0], x, y);
      if (far < best) [best, name] = [far, road.name];
    }
    return name;
  }
}

function write(ctx, words, x, y, angle, colour, halo) {
  ctx.save();
  ctx.translate(x, y);
  ctx.rotate(angle);
  ctx.textAlign = "center";
  ctx.lineWidth = 4;
  ctx.strokeStyle = halo;
  ctx.strokeText(words, 0, 0);
  ctx.fillStyle = colour;
  ctx.fillText(words, 0, 0);
  ctx.restore();
}

function boxOf(points) {
  const box = [Infinity, Infinity, -Infinity, -Infinity];
  for (let i = 0; i < points.length; i += 2) {
    box[0] = Math.min(box[0], points[i]);
    box[1] = Math.min(box[1], points[i + 1]);
    box[2] = Math.max(box[2], points[i]);
    box[3] = Math.max(box[3], points[i + 1]);
  }
  return box;
}

/** One shape of an outline and its holes. */
const join = (shapes) => ({ rings: shapes.flatMap((s) => s.rings), box: shapes[0].box });

function trace({ ctx, scale, left, top, inSight }, shapes, closed) {
  ctx.beginPath();
  for (const shape of shapes) {
    if (!inSight(shape)) continue;
    for (const points of shape.rings) {
      ctx.moveTo(points[0] * scale - left, points[1] * scale - top);
      for (let i = 2; i < points.length; i += 2) ctx.lineTo(points[i] * scale - left, points[i + 1] * scale - top);
      if (closed) ctx.closePath();
    }
  }
}

function fill(p, shapes, colour) {
  trace(p, shapes, true);
  p.ctx.fillStyle = colour;
  p.ctx.fill("evenodd");
}

function stroke(p, shapes, colour, width) {
  trace(p, shapes, false);
  p.ctx.strokeStyle = colour;
  p.ctx.lineWidth = width;
  p.ctx.stroke();
}

function distanceTo(points, x, y) {
  let best = Infinity;
  for (let i = 2; i < points.length; i += 2) {
    const [ax, ay, dx, dy] = [points[i - 2], points[i - 1], points[i] - points[i - 2], points[i + 1] - points[i - 1]];
    const t = Math.max(0, Math.min(1, ((x - ax) * dx + (y - ay) * dy) / (dx * dx + dy * dy || 1)));
    best = Math.min(best, Math.hypot(x - ax - t * dx, y - ay - t * dy));
  }
  return best;
}
