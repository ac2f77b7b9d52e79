// The people of a room and its pins on the map, at any distance.
import L from "leaflet";
import { nearestCopy } from "./geo.js";

export class RoomMap {
  /** view is the KithMap. */
  constructor(view, live) {
    Object.assign(this, { view, live, map: view.map });
    this.layer = L.layerGroup().addTo(this.map);
    this.marks = new Map(); // key → marker
  }

  /** Shows these and nothing else; room undefined = nothing. drawn(user): the map has them already. */
  show(room, drawn) {
    this.reach(room);
    const seen = new Set();
    for (const peer of room?.peers.values() ?? []) {
      if (drawn(peer.user) || !Number.isFinite(peer.lat)) continue;
      const look = this.live.peerLook(peer);
      this.put(`peer ${peer.user} ${look.color} ${look.letter}`, peer, look.name, avatar(look), seen);
    }
    for (const pin of room?.pins ?? []) this.put(`pin ${pin.key}`, pin, pin.name || pin.key, flag(), seen);
    for (const [key, mark] of this.marks) {
      if (seen.has(key)) continue;
      mark.remove();
      this.marks.delete(key);
    }
  }

  /** Brings the people of a room into sight when it is looked at first, if none of them is. */
  reach(room) {
    const places = [...(room?.peers.values() ?? []), ...(room?.pins ?? [])].filter(({ lat }) => Number.isFinite(lat));
    if (!places.length || this.reached === room.room) return;
    this.reached = room.room;
    const near = places.map(({ lat, lng }) => [lat, nearestCopy(lng, this.map.getCenter().lng)]);
    if (this.map.getZoom() < 9 || !near.some((at) => this.map.getBounds().contains(at))) this.view.fitAll(places);
  }

  put(key, { lat, lng }, name, html, seen) {
    seen.add(key);
    const at = [lat, nearestCopy(lng, this.map.getCenter().lng)];
    const known = this.marks.get(key);
    if (known) return known.setLatLng(at).setTooltipContent(text(name));
    const icon = L.divIcon({ html, className: "room-mark", iconSize: null });
    this.marks.set(key, L.marker(at, { icon, keyboard: false, interactive: false }).bindTooltip(text(name), { permanent: true, direction: "bottom", offset: [0, 20], className: "room-label" }).addTo(this.layer));
  }

  look(at) {
    this.view.visit(at);
  }

  shut() {
    this.layer.remove();
  }
}

function avatar({ letter, color, ink }) {
  const span = Object.assign(text(letter), { className: "me-dot" });
  span.style.setProperty("--who", color);
  span.style.setProperty("--ink-on", ink);
  return span;
}

const flag = () => Object.assign(text("⚑"), { className: "me-dot" });

// Leaflet takes strings as HTML.
function text(name) {
  const span = document.createElement("span");
  span.textContent = name;
  return span;
}
