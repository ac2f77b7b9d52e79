// How things look on the canvases. Sizes are those of a window of usual width;
// c.unit makes them grow with it.

/** Metres of a pixel in the middle of a map. */
export const pixelMetres = (map) => (40_075_016.7 * Math.cos((map.getCenter().lat * Math.PI) / 180)) / (256 * 2 ** map.getZoom());

export function text(ctx, label, x, y, font, colour, halo, align) {
  ctx.font = font;
  ctx.textAlign = align;
  ctx.lineJoin = "round";
  ctx.lineWidth = 4;
  ctx.strokeStyle = halo;
  ctx.strokeText(label, x, y);
  ctx.fillStyle = colour;
  ctx.fillText(label, x, y);
  ctx.textAlign = "left";
}

/** How well a place is known. */
export function circle(ctx, at, r, colour) {
  ctx.beginPath();
  ctx.arc(at.x, at.y, r, 0, 2 * Math.PI);
  ctx.globalAlpha = 0.13;
  ctx.fillStyle = colour;
  ctx.fill();
  ctx.globalAlpha = 1;
}

/** The cell of an area share, box = [left, top, right, bottom]. */
export function cell(ctx, [left, top, right, bottom], colour, filled) {
  ctx.save();
  ctx.strokeStyle = ctx.fillStyle = colour;
  ctx.lineWidth = 2;
  ctx.setLineDash([7, 5]);
  ctx.strokeRect(left, top, right - left, bottom - top);
  ctx.globalAlpha = 0.16;
  if (filled) ctx.fillRect(left, top, right - left, bottom - top);
  ctx.restore();
}

/** The size of the plate that names the owner of a large cell. */
export const plateHigh = (c) => 30 * c.unit;
export const plateMargin = (c) => 12 * c.unit;

/** Draws that plate into a box. It has no pin, because no point of the cell is likelier than another. */
export function plate(ctx, words, [left, top, right, bottom], { color, ink }, c) {
  ctx.beginPath();
  ctx.roundRect(left, top, right - left, bottom - top, 6 * c.unit);
  ctx.fillStyle = color;
  ctx.fill();
  text(ctx, words, (left + right) / 2, top + 20 * c.unit, labelFont(c), ink, color, "center");
}

/** Connects a pin that was moved aside with its true position. */
export function leader(ctx, from, to, c) {
  ctx.strokeStyle = c.ink;
  ctx.lineWidth = 1.5 * c.unit;
  ctx.globalAlpha = 0.6;
  ctx.beginPath();
  ctx.moveTo(from.x, from.y);
  ctx.lineTo(to.x, to.y);
  ctx.stroke();
  ctx.globalAlpha = 1;
  halo(ctx, from, 1.5 * c.unit, c.ink, 3 * c.unit, 0.8);
}

/** Radius of a friend's pin, pixels, its edge included. */
export const pin = 22;
/** Radius of one of many. */
export const dot = 5;

export function halo(ctx, at, r, colour, width, alpha) {
  ctx.globalAlpha = alpha;
  ctx.strokeStyle = colour;
  ctx.lineWidth = width;
  ctx.beginPath();
  ctx.arc(at.x, at.y, r, 0, 2 * Math.PI);
  ctx.stroke();
  ctx.globalAlpha = 1;
}

// What is drawn again and again is drawn once, for one theme, and copied.
class Sprites {
  #kept = new Map();
  #theme = null;
  #most;

  constructor(most) {
    this.#most = most;
  }

  /** The sprite of a key, w × h pixels, drawn by draw(ctx) if it is not there. */
  get(key, w, h, c, draw) {
    if (this.#theme !== c || this.#kept.size > this.#most) {
      this.#theme = c;
      this.#kept.clear();
    }
    let s = this.#kept.get(key);
    if (!s) {
      const scale = Math.min(2, window.devicePixelRatio || 1);
      s = Object.assign(document.createElement("canvas"), { width: Math.ceil(w * scale), height: Math.ceil(h * scale) });
      const ctx = s.getContext("2d");
      ctx.scale(scale, scale);
      draw(ctx);
      this.#kept.set(key, s);
    }
    return s;
  }
}

const pins = new Sprites(2000);
const labels = new Sprites(300);

/** Draws a friend as a large pin with a letter, or as one dot of many. An area has a square. */
export function person(ctx, { color, ink, letter, square }, at, small, c) {
  const r = (small ? dot : pin) * c.unit;
  const half = Math.ceil(r + (small ? 2 : 10) * c.unit); // room for the shadow; whole, so that nothing is scaled
  const s = pins.get(`${color} ${square} ${small || letter}`, 2 * half, 2 * half, c, (own) => {
    own.translate(half, half);
    disc(own, r, c.pinEdge, small ? 0 : 7 * c.unit, square);
    disc(own, r - (small ? 1.5 : 3) * c.unit, color, 0, square);
    if (small) return;
    own.font = `700 ${16 * c.unit}px ${c.font}`;
    own.textAlign = "center";
    own.textBaseline = "middle";
    own.fillStyle = ink;
    own.fillText(letter, 0, c.unit);
  });
  // Many are put on whole pixels, which costs a fraction; a single one would be seen to hop.
  const [x, y] = small ? [Math.round(at.x), Math.round(at.y)] : [at.x, at.y];
  ctx.drawImage(s, x - half, y - half, 2 * half, 2 * half);
}

function disc(ctx, r, colour, shadow, square) {
  ctx.save();
  ctx.shadowColor = "rgb(0 0 0 / 35%)";
  ctx.shadowBlur = shadow * Math.min(2, window.devicePixelRatio || 1);
  ctx.shadowOffsetY = shadow / 3;
  ctx.beginPath();
  if (square) ctx.rect(-0.85 * r, -0.85 * r, 1.7 * r, 1.7 * r);
  else ctx.arc(0, 0, r, 0, 2 * Math.PI);
  ctx.fillStyle = colour;
  ctx.fill();
  ctx.restore();
}

/** Shows on the edge of a pin where its friend moves to. */
export function towards(ctx, at, heading, colour, c) {
  const r = pin * c.unit;
  ctx.save();
  ctx.translate(at.x, at.y);
  ctx.rotate((heading * Math.PI) / 180);
  ctx.beginPath();
  ctx.moveTo(0, -r - 10 * c.unit);
  ctx.lineTo(9 * c.unit, -r + 2 * c.unit);
  ctx.lineTo(-9 * c.unit, -r + 2 * c.unit);
  ctx.closePath();
  ctx.fillStyle = colour;
  ctx.fill();
  ctx.restore();
}

export const labelHigh = (c) => 21 * c.unit;
const labelFont = (c) => `650 ${14 * c.unit}px ${c.font}`;

/** How wide a label is, pixels. */
export function labelWide(ctx, words, c) {
  ctx.font = labelFont(c);
  return ctx.measureText(words).width + 6;
}

/** Draws a label, w wide, with its top left at x, y. */
export function label(ctx, words, x, y, w, c) {
  const wide = Math.ceil(w);
  const high = Math.ceil(labelHigh(c));
  const s = labels.get(words, wide, high, c, (own) => text(own, words, 3, 15 * c.unit, labelFont(c), c.ink, c.halo, "left"));
  ctx.drawImage(s, Math.round(x), Math.round(y), wide, high); // on whole pixels letters are sharp
}
