// Friends beyond the edge of the map: an arrow to each of the nearest.
import { useEffect, useState } from "preact/hooks";
import { Avatar } from "./friends.js";
import { leaves, nearestCopy } from "./geo.js";
import { html } from "./html.js";
import { paced } from "./paced.js";
import { isOffline } from "./places.js";
import { distanceText } from "./precision.js";

const most = 4;
/** How far arrows stay from the edges of what is seen of the map, pixels. */
const inset = 14;
/** How much of the map an arrow covers, with its name and, on a phone, without; half of its height. */
const wide = () => (innerWidth < 700 ? 80 : 175);
const high = 48;
const half = 20;

/** What stands over the map, in its pixels; arrows make room for it. */
const over = () => [...document.querySelectorAll(".toasts, .self, .tools, .share-link, .leaflet-control-attribution, .pin-button, #my-pin")].map((e) => e.getBoundingClientRect()).filter((r) => r.height > 0);

function arrows(live, map) {
  const { min, max } = map.free();
  const box = { left: min.x + inset, top: min.y + inset + half, right: max.x - inset, bottom: max.y - inset - half };
  const [placed, others, w] = [[], over(), wide()];
  for (const f of live.located.sort((a, b) => isOffline(a) - isOffline(b) || (a.distance_m ?? 0) - (b.distance_m ?? 0))) {
    const p = map.map.latLngToContainerPoint([f.lat, nearestCopy(f.lng, map.map.getCenter().lng)]);
    if (p.x > min.x && p.x < max.x && p.y > min.y && p.y < max.y) continue; // seen
    if (map.people.fills(map.map, f, { min, max })) continue;
    const at = leaves(box, p);
    if (!at) continue;
    const side = at.x > (box.left + box.right) / 2 ? "right" : "left";
    const begins = side === "right" ? at.x - w : at.x;
    const column = others.filter((r) => begins <= r.right && begins + w >= r.left);
    const free = [at.y, ...column.flatMap((r) => [r.top - half - 8, r.bottom + half + 8]).filter((y) => y >= box.top && y <= box.bottom)]
      .filter((y) => column.every((r) => y + half < r.top || y - half > r.bottom));
    if (free.length === 0) continue;
    at.y = free.sort((a, b) => Math.abs(a - at.y) - Math.abs(b - at.y))[0];
    if (placed.some((o) => Math.abs(o.begins - begins) < w && Math.abs(o.y - at.y) < high)) continue;
    placed.push({ ...at, f, side, begins });
    if (placed.length === most) break;
  }
  return placed;
}

export function Edges({ live, map, onSelect }) {
  const [, redraw] = useState(0);
  useEffect(() => {
    const draw = paced(() => redraw((n) => n + 1), () => 60);
    map.map.on("move zoomend resize", draw);
    const notices = new ResizeObserver(draw);
    notices.observe(document.querySelector(".toasts"));
    return () => {
      map.map.off("move zoomend resize", draw);
      notices.disconnect();
    };
  }, [map]);
  return arrows(live, map).map(({ f, x, y, angle, side }) => html`
    <button key=${f.user} class="float edge ${side}" data-edge=${f.user} style=${{ left: `${x}px`, top: `${y}px` }} onClick=${() => onSelect(f.user)}>
      <svg class="arrow" viewBox="0 0 12 12" aria-hidden="true"><path transform=${`rotate(${Math.round(angle)} 6 6)`} d="M2 1.5 11 6l-9 4.5L4 6z" /></svg>
      <${Avatar} live=${live} user=${f.user} away=${isOffline(f)} small /><span class="edge-name">${live.nameOf(f.user)} <span class="sub">${isOffline(f) ? "offline" : f.distance_m !== undefined && distanceText(f)}</span></span></button>`);
}
