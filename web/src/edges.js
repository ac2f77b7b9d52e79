// Friends, and the people and places of the open room, beyond the edge of the map: an arrow to each of the nearest.
import { useEffect, useState } from "preact/hooks";
import { projector } from "./canvaslayer.js";
import { Avatar } from "./friends.js";
import { distance, leaves } from "./geo.js";
import { html } from "./html.js";
import { paced } from "./paced.js";
import { isOffline } from "./places.js";
import { distanceText } from "./precision.js";
import { theme } from "./theme.js";

const most = 4;
/** Only so many of the nearest are tried, because a crowded edge has room for none. */
const mostTried = 16;
/** How far arrows stay from the edges of what is seen of the map, and from other things, pixels. */
const inset = 4;
/** How far an arrow may move along the edge to find room, and in which steps, pixels. */
const reach = 240;
const stride = 8;
const high = 44;

/** The width of an arrow. On a phone it has no name. */
const wide = (name, note) => (innerWidth <= 760 ? 64 : 64 + (Math.max(64, 8 + 8 * note.length) + 8 * name.length) * theme().unit);

/** What an arrow says after the name. An area's distance is longer than a point's. */
const noteOf = (f) => (isOffline(f) ? "offline" : f.distance_m === undefined ? "" : distanceText(f));

/** What stands over the map, as [left, top, right, bottom]; arrows make room for it. */
const over = () => [...document.querySelectorAll(".notices > :not(.toasts), .toast, .self, .tools, .share-link, .leaflet-control-attribution, #my-pin")]
  .map((e) => e.getBoundingClientRect()).filter((r) => r.height > 0).map((r) => [r.left, r.top, r.right, r.bottom]);

const touch = (a, b) => a[0] < b[2] + inset && a[2] > b[0] - inset && a[1] < b[3] + inset && a[3] > b[1] - inset;

/** The points of a box's outline within reach of one of them, nearest first. */
function along({ left, top, right, bottom }, at) {
  const points = [at];
  for (let x = left; x <= right; x += stride) points.push({ x, y: top }, { x, y: bottom });
  for (let y = top; y <= bottom; y += stride) points.push({ x: left, y }, { x: right, y });
  const away = ({ x, y }) => Math.hypot(x - at.x, y - at.y);
  return points.filter((p) => away(p) <= reach).sort((a, b) => away(a) - away(b));
}

/** The positions that the map shows. A friend in the room appears once. The server gives a distance only for friends. */
function targets(live, pin, { people }) {
  const isShown = (item) => people.locate(item.user) === item;
  const peers = [...people.peers.values()].filter(isShown).map((peer) => ({ ...peer, peer, distance_m: pin.at ? distance(pin.at, peer) : undefined }));
  return [...live.located.filter(isShown), ...peers];
}

const lookOf = (live, { user, peer }) => (peer ? (peer.look ?? live.peerLook(peer)) : live.look(user));

function arrows(live, pin, map) {
  const { min, max } = map.free();
  const [placed, taken] = [[], [...over(), ...map.people.taken]];
  const project = projector(map.map);
  let tried = 0;
  for (const f of targets(live, pin, map).sort((a, b) => isOffline(a) - isOffline(b) || (a.distance_m ?? 0) - (b.distance_m ?? 0))) {
    const p = project(f);
    if (p.x > min.x && p.x < max.x && p.y > min.y && p.y < max.y) continue; // seen
    if (map.people.fills(map.map, f, { min, max })) continue;
    const w = wide(lookOf(live, f).name, noteOf(f));
    const centres = { left: min.x + inset + w / 2, top: min.y + inset + high / 2, right: max.x - inset - w / 2, bottom: max.y - inset - high / 2 };
    const boxAt = ({ x, y }) => [x - w / 2, y - high / 2, x + w / 2, y + high / 2];
    const exit = leaves(centres, p);
    if (!exit || placed.some((other) => touch(boxAt(exit), other.wanted))) continue; // one arrow for each direction
    const at = along(centres, exit).find((point) => !taken.some((box) => touch(boxAt(point), box)));
    if (at) {
      taken.push(boxAt(at));
      placed.push({ f, x: at.x, y: at.y, w, angle: exit.angle, wanted: boxAt(exit) });
    }
    if (placed.length === most || ++tried === mostTried) break;
  }
  return placed;
}

export function Edges({ live, pin, map, onSelect }) {
  const [, redraw] = useState(0);
  useEffect(() => {
    const draw = paced(() => redraw((n) => n + 1), () => 60);
    map.map.on("move zoomend resize", draw);
    const notices = new ResizeObserver(draw);
    notices.observe(document.querySelector(".notices"));
    return () => {
      map.map.off("move zoomend resize", draw);
      notices.disconnect();
    };
  }, [map]);
  return arrows(live, pin, map).map(({ f, x, y, w, angle }) => html`
    <button key=${f.user} class="float edge" data-edge=${f.user} style=${{ left: `${x}px`, top: `${y}px`, width: `${w}px` }} onClick=${() => onSelect(f.user)}>
      <svg class="arrow" viewBox="0 0 12 12" aria-hidden="true"><path transform=${`rotate(${Math.round(angle)} 6 6)`} d="M2 1.5 11 6l-9 4.5L4 6z" /></svg>
      <${Avatar} card=${lookOf(live, f)} away=${isOffline(f)} small /><span class="edge-name">${lookOf(live, f).name} <span class="sub">${noteOf(f)}</span></span></button>`);
}
