// The map: streets or outlines, people, and my pin. Leaflet moves and zooms it.
import L from "leaflet";
import "leaflet/dist/leaflet.css";
import { CanvasLayer } from "./canvaslayer.js";
import { config } from "./config.js";
import { Ground } from "./ground.js";
import { pin as pinRadius } from "./marks.js";
import { People } from "./people.js";
import { PinButtons } from "./pinbuttons.js";
import { extentOf, isVague } from "./precision.js";
import { paintRing } from "./ring.js";
import { nearestCopy, nice } from "./geo.js";
import { onTheme, reducedMotion, theme } from "./theme.js";

/** A key moves the pin by about this many pixels, and with Shift ten times it. */
const keyPixels = 14;
const bearings = { ArrowUp: 0, ArrowRight: 90, ArrowDown: 180, ArrowLeft: 270 };
/** The first view holds this many friends, if they are near enough for streets to be seen. */
const framed = 4;
const closest = 16;
const farthest = 13.5;
/** Below this zoom, the people of one town overlap. */
const overview = 9;

export class KithMap {
  /** room() says what lies over the map: {top, right, bottom} in pixels. */
  constructor(element, { live, pin, said }, room, onSelect) {
    Object.assign(this, { live, pin, room, onSelect });
    /** While set, receives the position of each click. @type {((at: L.LatLng) => void) | null} */
    this.onPick = null;
    this.friendsFramed = 0;
    /** Paints what gives way to pins and names. @type {((ctx: CanvasRenderingContext2D, taken: import("./placelabels.js").Box[], free: L.Bounds) => void) | null} */
    this.paintLabels = null;
    const start = pin.at ?? live.me.at;
    const motion = !reducedMotion();
    this.map = L.map(element, {
      center: start ?? [25, 10], zoom: start ? 15 : 2.5, minZoom: 2, maxZoom: 19, zoomSnap: 0.25, zoomControl: false,
      worldCopyJump: true, zoomAnimation: motion, fadeAnimation: motion, inertia: motion,
    });
    this.map.attributionControl.setPrefix(false).setPosition("bottomleft");
    // Leaflet ignores a new view while it animates a zoom, so lookAt leaves it for the end.
    this.map.on("zoomanim", () => (this.afterZoom ??= () => {}));
    this.map.on("zoomend", () => {
      const deferred = this.afterZoom;
      this.afterZoom = undefined;
      deferred?.();
    });
    this.addLayers(onSelect);
    this.addPin();
    this.offs = [pin.on(() => this.onPin()), onTheme(() => this.redraw()), live.on("change", () => this.onChange()), live.on("view", (v) => this.onView(v)), live.on("far", () => this.onView())];
    said.streetOf = (at) => this.base.streets?.country?.at(at) ?? "";
    for (const type of ["pointerdown", "wheel", "keydown"]) element.addEventListener(type, () => (this.touched = true), { passive: true });
    this.watcher = new ResizeObserver(() => this.map.invalidateSize({ animate: false }));
    this.watcher.observe(element);
    if (!pin.at) this.onView(); // the friends may have come first
  }

  addLayers(onSelect) {
    const { map, pin, live } = this;
    this.base = new Ground(map, () => this.onGround());
    this.ground = new CanvasLayer((ctx, m, size) => {
      this.base.paint(ctx, size, pin.at);
      paintRing(ctx, m, pin, live.radius);
    }, { pane: "overlayPane" });
    this.crowd = new CanvasLayer((ctx, m, size) => this.paintPeople(ctx, size), { pane: "overlayPane" });
    this.people = new People(live, () => this.crowd.redraw(), (item) => this.onArea(item));
    this.buttons = new PinButtons(map, onSelect);
    this.ground.addTo(map);
    this.crowd.addTo(map);
    map.on("click", (e) => {
      if (this.onPick) return this.onPick(e.latlng);
      const user = this.people.hit(e.containerPoint);
      if (user || pin.at || !pin.byHand) onSelect(user);
      else pin.moveTo(e.latlng, true);
    });
    map.on("mousemove", (e) => map.getContainer().classList.toggle("over-friend", this.people.hit(e.containerPoint) !== ""));
  }

  onGround() {
    this.ground?.redraw();
    if (this.base?.region && !this.touched && !this.pin.at && !this.friendsFramed && this.map.getZoom() < 3) this.fitAll(this.base.region);
    if (!this.base || Boolean(this.tilesFail) === this.base.failed) return;
    this.tilesFail = this.base.failed;
    this.live.emit("change");
  }

  paintPeople(ctx, size) {
    const { people } = this;
    const free = this.free();
    people.paint(ctx, this.map, size, this.pin, free);
    this.paintLabels?.(ctx, people.taken, free);
    const inset = pinRadius * theme().unit;
    const reachable = people.crowded ? [] : people.drawn.filter(({ at }) => at.x > inset && at.x < free.max.x - inset && at.y > inset && at.y < free.max.y);
    this.buttons.show(reachable.map(({ dot, look, at }) => ({ user: dot.user, label: look.name, at })));
  }

  // A view of a few streets would suggest that the person is in one of them.
  onArea(item) {
    if (item.user === this.people.selected) this.visit(item);
    else if (!this.touched && this.live.near.has(item.user)) this.frame();
  }

  addPin() {
    const icon = L.divIcon({ className: "me-pin", html: '<span class="me-dot"></span><span class="me-label"></span>', iconSize: null });
    this.marker = L.marker(this.map.getCenter(), { icon, keyboard: false, zIndexOffset: 1000, autoPan: true });
    this.marker.on("drag", () => this.pin.moveTo(this.marker.getLatLng(), false));
    this.marker.on("dragend", () => this.pin.moveTo(this.marker.getLatLng(), true));
    this.marker.on("click", () => this.onSelect(this.live.me.user));
    this.marker.on("add", () => {
      const el = this.marker.getElement();
      el.id = "my-pin";
      el.addEventListener("keydown", (e) => this.onKey(e));
      this.dressPin();
    });
    if (this.pin.at) this.onPin();
  }

  dressPin() {
    const el = this.marker.getElement();
    if (!el) return;
    const { byHand, stale } = this.pin;
    // Each move of each friend leads here.
    const dress = [el, byHand, stale, this.live.self];
    if (dress.every((part, i) => part === this.dress?.[i])) return;
    this.dress = dress;
    this.marker.dragging[byHand ? "enable" : "disable"]();
    el.tabIndex = byHand ? 0 : -1;
    el.setAttribute("role", byHand ? "button" : "img");
    el.setAttribute("aria-label", byHand ? "Your pin. Move it with the arrow keys; hold Shift for larger steps." : "Your location");
    el.classList.toggle("stale", stale);
    const dot = el.firstChild;
    const { letter, color, ink } = this.live.self;
    dot.dataset.letter = letter; // the style sheet writes it: the pin has a name of its own for screen readers
    dot.style.setProperty("--who", color);
    dot.style.setProperty("--ink-on", ink);
  }

  onKey(e) {
    const to = bearings[e.key];
    if (to === undefined || !this.pin.byHand || e.ctrlKey || e.metaKey || e.altKey) return;
    e.preventDefault();
    e.stopPropagation();
    this.pin.step(this.step() * (e.shiftKey ? 10 : 1), to);
    this.keepInSight();
  }

  /** How far a key moves the pin, metres. */
  step() {
    const b = this.map.getBounds();
    const c = this.map.getCenter();
    return nice((keyPixels * this.map.distance([c.lat, b.getWest()], [c.lat, b.getEast()])) / this.map.getSize().x);
  }

  onChange() {
    this.dressPin();
    if (this.live.radius === this.radius) return;
    this.radius = this.live.radius;
    this.ground.redraw();
  }

  // The first view frames the map, and so do the first friends, who may come a moment
  // later: until the person has taken the map or the pin in hand.
  onView() {
    if (!this.touched && (!this.framed || (this.alone && (this.live.near.size > 0 || this.live.far.size > this.farFramed)))) this.frame();
  }

  onPin() {
    if (!this.pin.at) {
      this.marker.remove();
      return this.redraw();
    }
    const { lat, lng } = this.pin.at;
    const shown = L.latLng(lat, nearestCopy(lng, this.map.getCenter().lng));
    const moved = !this.marker.getLatLng().equals(shown, 1e-9);
    const watched = this.free().contains(this.map.latLngToContainerPoint(this.marker.getLatLng())); // not while looking elsewhere
    if (moved) this.marker.setLatLng(shown);
    if (!this.map.hasLayer(this.marker)) {
      this.marker.addTo(this.map);
      this.lookAt(this.pin.at, Math.max(15, this.map.getZoom()), false);
      this.onView(); // the view may have come first
    }
    this.dressPin();
    if (moved && !this.pin.draft && ((this.pin.following && watched) || !this.touched)) this.keepInSight();
    this.ground.redraw();
    this.people.wake(); // the names make room for the pin
  }

  /** What is seen of the map, in its pixels. */
  free() {
    const { x, y } = this.map.getSize();
    const { top, right, bottom } = this.room();
    return L.bounds([0, top], [Math.max(x / 3, x - right), Math.max(top + y / 8, y / 4, y - bottom)]);
  }

  keepInSight() {
    const at = this.map.latLngToContainerPoint(this.marker.getLatLng());
    const { min, max } = this.free();
    const edge = 50;
    if (!L.bounds(min.add([edge, edge]), max.subtract([edge, edge])).contains(at)) this.lookAt(this.pin.at);
  }

  /** Puts a place in the middle of what is seen. */
  lookAt(at, zoom = this.map.getZoom(), animate = !reducedMotion()) {
    if (this.afterZoom) return void (this.afterZoom = () => this.lookAt(at, zoom, animate));
    zoom -= zoom % this.map.options.zoomSnap; // Leaflet would round it, and so move the place
    const to = L.latLng(at.lat, nearestCopy(at.lng, this.map.getCenter().lng));
    const off = this.map.getSize().divideBy(2).subtract(this.free().getCenter());
    this.map.setView(this.map.unproject(this.map.project(to, zoom).add(off), zoom), zoom, { animate });
  }

  /** Shows me and the friends around me, as near as there are streets; without friends, my streets or how far I see. */
  frame() {
    const { pin, live } = this;
    if (!pin.at) return void (live.located.length > this.friendsFramed && !pin.byHand && this.frameFriends());
    if (!live.radius) return;
    this.framed = true;
    this.alone = live.near.size === 0;
    const me = L.latLng(pin.at.lat, nearestCopy(pin.at.lng, this.map.getCenter().lng));
    this.farFramed = live.far.size;
    if (this.alone && live.far.size > 0) return void this.fitAll([me, ...live.located]);
    const nearest = [...live.near].map(([, f]) => f).sort((a, b) => a.distance_m - b.distance_m).slice(0, framed);
    let around = me.toBounds(nearest.length || config.mapFile || (config.tiles && live.settings?.far) ? 400 : 2 * live.radius);
    for (const f of nearest) {
      const wider = L.latLngBounds(around.getSouthWest(), around.getNorthEast());
      for (const { lat, lng } of extentOf(f)) wider.extend([lat, nearestCopy(lng, me.lng)]);
      if (this.fit(wider) < farthest) break;
      around = wider;
    }
    this.lookAt(around.getCenter(), this.fit(around), false);
  }

  /** The first view of somebody who shares no position. */
  frameFriends() {
    this.friendsFramed = this.live.located.length;
    this.fitAll(this.live.located);
  }

  /** Brings places into view, and returns their bounds. */
  fitAll(places) {
    const bounds = boundsOf(places);
    const middle = this.map.project(bounds.getNorthWest(), 0).add(this.map.project(bounds.getSouthEast(), 0)).divideBy(2);
    this.lookAt(this.map.unproject(middle, 0), this.fit(bounds), false);
    return bounds;
  }

  /** Like fitAll, at the user's request: the map no longer frames itself. */
  showAll(places) {
    this.touched = true;
    return this.fitAll(places);
  }

  /** The nearest zoom at which all of a region is seen. */
  fit(region) {
    const room = this.free().getSize().subtract([110, 130]);
    room.y = Math.max(room.y, 40); // a low window
    const [a, b] = [this.map.project(region.getNorthWest(), 0), this.map.project(region.getSouthEast(), 0)];
    const zoom = Math.log2(Math.min(room.x / (b.x - a.x), room.y / (b.y - a.y)));
    return Math.max(2, Math.min(closest, Math.floor(zoom * 4) / 4));
  }

  /** Back to me. */
  findMe() {
    if (this.pin.at) this.lookAt(this.pin.at, Math.max(15, this.map.getZoom()));
  }

  zoom(by) {
    this.touched = true;
    this.map.setZoom(this.map.getZoom() + by);
  }

  /** Puts my pin in the middle of what is seen. */
  bringPin() {
    this.pin.moveTo(this.map.containerPointToLatLng(this.free().getCenter()), true);
  }

  select(user) {
    this.people.selected = user;
    this.people.wake();
  }

  show(item) {
    const at = this.map.latLngToContainerPoint([item.lat, nearestCopy(item.lng, this.map.getCenter().lng)]);
    const { min, max } = this.free();
    if (L.bounds(min.add([30, 30]), max.subtract([30, 30])).contains(at)) return;
    this.touched = true;
    this.lookAt(item);
  }

  /** Brings somebody into view, and zooms in from an overview of several cities. */
  visit(item) {
    if (isVague(item)) return void this.showAll([item]);
    if (this.map.getZoom() >= overview) return this.show(item);
    this.touched = true;
    this.lookAt(item, farthest);
  }

  redraw() {
    this.ground.redraw();
    this.crowd.redraw();
  }

  shut() {
    this.watcher.disconnect();
    for (const off of this.offs) off();
    this.people.shut();
    this.base.shut();
    this.map.remove();
  }
}

/** Leaflet's own way makes several objects per place, and a day's track has thousands. */
function boundsOf(places) {
  let [south, west, north, east] = [Infinity, Infinity, -Infinity, -Infinity];
  for (const place of places) {
    for (const corner of extentOf(place)) {
      const lng = nearestCopy(corner.lng, places[0].lng);
      south = Math.min(south, corner.lat);
      north = Math.max(north, corner.lat);
      west = Math.min(west, lng);
      east = Math.max(east, lng);
    }
  }
  return L.latLngBounds([south, west], [north, east]);
}
