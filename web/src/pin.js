// My own position. The pin shows what the server has, whichever device reported it. This
// tab reports only what the browser has just measured, or what the person sets by hand.
import { givenTime } from "../../sdk/js/clock.js";
import { bearing, canonical, destination, distance } from "./geo.js";

/** Fixes while moving are at least this far apart: a little under 3 a second. */
const paceMs = 350;
/** A move by keys has ended when no key came for this long. */
const restMs = 250;
/** A pin that was moved by hand waits this long after the ack for the server's position. */
const settleMs = 1000;
/** Some browsers answer from their cache despite maximumAge. A first fix of this age is such an answer. */
const cachedMs = 60_000;
/** A browser that has not replaced a cached fix after this long is at rest. */
const replaceMs = 5000;
/** The server has this long to show a cached fix after the still that confirms it. */
const answerMs = 2000;
/** A position that is this close to a fix, or within its accuracy, stands for that fix; metres. */
const sameSpotM = 50;
/** The server shows the strangers of a new cell after a second report, at least 5 s after the first. */
const confirmCellMs = 6000;
const newFix = { enableHighAccuracy: true, maximumAge: 0, timeout: 20_000 };

const fixOf = (c) => ({ lat: c.latitude, lng: c.longitude, acc: c.accuracy, heading: c.heading, speed: c.speed });
const isCached = (timestamp) => Date.now() - givenTime(timestamp, Date.now()) > cachedMs;

export class Pin {
  constructor(live) {
    this.live = live;
    this.server = undefined; // the server's position; null = it has none, undefined = not told yet
    this.draft = null; // where a hand has put the pin, until the server has answered
    this.held = false; // that move has not ended
    this.demo = Boolean(live.me.at);
    this.byHand = this.demo;
    this.following = false; // the person's choice, in all tabs; only the tab with the connection measures
    this.yielded = false; // another tab has the connection
    this.fix = null; // the newest of this tab, while it reports
    this.lastSent = -Infinity;
    this.unlocated = false; // the server's last word was that it has no position
    this.dated = null; // {timestamp, ts}: the browser's time of the last fix, and the time with which it was reported
    this.datedBefore = live.personal.get("tracking") && live.personal.get("dated"); // the same of the previous page
    this.listeners = new Set();
    this.offs = [live.on("connected", () => this.onConnected()), live.on("self", (p) => this.onSelf(p)), live.on("change", () => this.settle())];
    this.offs.push(live.on("change", () => this.confirmCell()), () => clearTimeout(this.cellTimer));
    this.offs.push(live.on("withheld", () => this.repeat()));
    this.offs.push(live.on("change", () => this.onHandover()), live.personal.watch(() => this.onStored()));
    // A hidden page gets no fixes, so it cannot tell whether the device moves.
    const onVisibility = () => this.following && (document.hidden ? this.onHidden() : this.measure());
    document.addEventListener("visibilitychange", onVisibility);
    this.offs.push(() => document.removeEventListener("visibilitychange", onVisibility));
    this.resume();
  }

  resume() {
    const { live } = this;
    if (live.personal.get("tracking")) this.follow().then((wrong) => {
      if (wrong) live.emit("say", wrong);
      else this.opened = !document.hidden && !this.yielded;
      this.standIn();
    });
  }

  /** Who opens the page is where it is, unless another device of theirs says otherwise. */
  standIn() {
    if (!this.opened || this.server === undefined) return;
    this.opened = false;
    if (!this.server || (this.stale && !this.server.this_device)) this.takeLead();
  }

  takeLead() {
    if (!this.live.me.guest) this.live.client.takeLead().catch(() => {});
  }

  /** follow, because the user has asked for it: this browser leads from now on. */
  use() {
    this.live.takeOver();
    this.takeLead();
    return this.follow();
  }

  /** Reporting moves with the connection. A position that was set by hand is not confirmed afterwards. */
  onHandover() {
    if (this.yielded === this.live.replaced) return;
    this.yielded = this.live.replaced;
    this.returned = !this.yielded; // until the server has told its position
    this.pause();
    this.resume();
  }

  /** A page is also hidden before it ends. The next one may get the same fix from the browser's cache. */
  onHidden() {
    this.pauseStills();
    if (this.dated) this.live.personal.set("dated", this.dated);
  }

  /** Another tab may have started or stopped tracking. */
  onStored() {
    if (this.following === Boolean(this.live.personal.get("tracking"))) return;
    this.pause();
    this.resume();
  }

  get at() {
    return this.draft ?? this.server ?? null;
  }

  get accuracy() {
    return this.at?.acc ?? 0;
  }

  /** No device has reported for so long that friends no longer see the position. */
  get stale() {
    return this.live.now() >= this.at?.until;
  }

  /** Whether this browser keeps the position current: by measuring, by hand, or as a person of the demo. */
  get reports() {
    return this.following || Boolean(this.fix) || this.demo;
  }

  get otherDeviceLeads() {
    return Boolean(this.server) && !this.server.this_device;
  }

  on(fn) {
    this.listeners.add(fn);
    return () => this.listeners.delete(fn);
  }

  changed() {
    for (const fn of this.listeners) fn();
  }

  onSelf(position) {
    this.unlocated = !position;
    if (!position && this.fix && this.at) return; // the node has restarted, and is being told
    const [first, before] = [this.server === undefined, this.at];
    this.server = position;
    clearTimeout(this.expiry);
    if (position) this.expiry = setTimeout(() => this.changed(), position.until - this.live.now() + 1);
    if (this.demo && !this.following && !this.fix) {
      // A person of the demo has no device but this tab.
      if (!position) this.moveTo(before ?? this.live.me.at, true);
      else if (first || this.returned) this.live.client.still();
    }
    this.returned = false;
    this.standIn();
    this.settle();
    this.changed();
  }

  // The client repeats a recent fix with its own time, but the device may have moved during the break.
  onConnected() {
    if (!this.fix) return;
    if (this.following) this.measure();
    else if (this.otherDeviceLeads) this.pauseStills();
    else if (!document.hidden && this.live.client.pending === 0) this.live.client.still();
  }

  /** A position from a restriction is shown only after the next report. This never starts tracking. */
  repeat() {
    const supplies = this.fix && !document.hidden && !this.otherDeviceLeads;
    if (!supplies) return;
    if (this.following) this.measure();
    else this.live.client.still();
  }

  /** Reports again while the server asks for that. It never starts tracking. */
  confirmCell() {
    const asked = () => this.live.client.strangers?.cause === "unconfirmed" && this.fix && !document.hidden;
    if (this.cellTimer || !asked()) return;
    this.cellTimer = setTimeout(() => {
      this.cellTimer = null;
      if (!asked()) return;
      if (this.following) this.measure();
      else this.send();
    }, confirmCellMs);
  }

  /** Asks the browser for a new fix, for an SOS. Tracking starts only if nothing else supplies a position. */
  locate() {
    if (this.following) return void this.measure();
    if (this.demo && !this.otherDeviceLeads) return void (this.fix && this.send()); // a simulated person is where the pin is
    if (!this.byHand && (!this.server || this.stale)) return void this.follow();
    if (this.otherDeviceLeads) this.pauseStills();
    const request = ({ coords, timestamp }) => {
      if (this.request !== request || isCached(timestamp)) return;
      this.live.client.fix(fixOf(coords));
      this.pause();
    };
    this.request = request;
    navigator.geolocation?.getCurrentPosition(request, null, newFix);
  }

  /** Allows moves by hand. Nothing is sent before the first one. */
  takeInHand() {
    this.stop();
    this.live.takeOver();
    this.byHand = true;
    this.changed();
  }

  /** Moves by hand; final = the move has ended. */
  moveTo(latLng, final) {
    if (this.following || this.yielded) this.takeInHand();
    const to = canonical(latLng);
    const heading = this.at && distance(this.at, to) > 3 ? bearing(this.at, to) : this.fix?.heading;
    const same = this.draft && distance(this.draft, to) === 0;
    clearTimeout(this.settling);
    this.settling = null;
    this.draft = to;
    this.held = !final;
    if (!same) this.report({ lat: to.lat, lng: to.lng, heading, mock: true });
    if (final && this.later) this.send();
    this.settle();
    this.changed();
  }

  /** Moves by a key: so many metres along a bearing. */
  step(metres, bearingDeg) {
    this.moveTo(destination(this.at, metres, bearingDeg), false);
    clearTimeout(this.rest);
    this.rest = setTimeout(() => this.moveTo(this.at, true), restMs);
  }

  // Another device may keep the lead; then the pin returns to it.
  settle() {
    if (!this.draft || this.held || !this.server || this.live.client.pending > 0) return;
    this.settling ??= setTimeout(() => {
      this.draft = this.settling = null;
      this.changed();
    }, settleMs);
  }

  report(fix) {
    this.fix = fix;
    const wait = this.lastSent + paceMs - performance.now();
    if (wait <= 0) return this.send();
    this.later ??= setTimeout(() => this.send(), wait);
  }

  send() {
    clearTimeout(this.later);
    this.later = null;
    this.lastSent = performance.now();
    if (!this.following) return void this.live.client.fix(this.fix);
    const ts = this.fix.ts ?? Date.now();
    this.dated = { timestamp: this.last.timestamp, ts };
    this.live.client.fix({ ...this.fix, ts });
    if (document.hidden) this.onHidden();
    else if (this.fix.ts) this.live.client.pauseStills();
  }

  /** Follows the browser's geolocation, also after a reload. Resolves to "" or to what is in the way. */
  follow() {
    if (!isSecureContext) return Promise.resolve("Location access requires an HTTPS connection.");
    if (!("geolocation" in navigator)) return Promise.resolve("This browser does not support location access.");
    this.pause();
    this.following = true;
    this.live.personal.set("tracking", true);
    this.changed();
    return this.measure();
  }

  /** Starts a new watch. No still confirms the previous fix until the browser has answered. */
  measure() {
    if (this.yielded) return Promise.resolve("");
    navigator.geolocation.clearWatch(this.watch);
    this.pauseStills();
    return new Promise((resolve) => {
      let first = true;
      this.watch = navigator.geolocation.watchPosition(
        (position) => {
          this.onMeasured(position, first);
          first = false;
          resolve("");
        },
        (e) => {
          // Chromium also reports a denial to a tab that is closing. A hidden page measures again once it is shown.
          if (e.code === e.PERMISSION_DENIED && !document.hidden) this.stop();
          // Not on a timeout, which some browsers report for a device at rest.
          if (e.code === e.POSITION_UNAVAILABLE) this.pauseStills();
          resolve(e.code === e.PERMISSION_DENIED ? "Location access is blocked. Allow it in your browser’s site settings." : "Your location is currently unavailable.");
        },
        newFix,
      );
    });
  }

  onMeasured({ coords, timestamp }, first) {
    const { client } = this.live;
    const measured = `${timestamp} ${coords.latitude} ${coords.longitude}`; // a browser may deliver one twice
    const repeats = this.last?.measured === measured && this.last.client === client;
    // The server knows a fix by its time. With another, a repeat would be outdated, or a new point of the track.
    const reportedAs = this.datedBefore?.timestamp === timestamp ? this.datedBefore.ts : undefined;
    this.datedBefore = null;
    this.last = { measured, client, timestamp };
    const isOld = repeats || reportedAs !== undefined || isCached(timestamp);
    if (first && isOld) {
      if (!repeats) this.report({ ...fixOf(coords), ts: reportedAs ?? timestamp });
      this.confirming = setTimeout(() => this.confirmCached(), replaceMs);
    } else if (!repeats) {
      clearTimeout(this.confirming);
      this.report(fixOf(coords));
    }
  }

  /** The browser has not replaced its cached fix, so the device is still there. */
  confirmCached() {
    const yields = this.otherDeviceLeads && !this.unlocated;
    if (document.hidden || yields) return;
    this.live.client.still();
    this.confirming = setTimeout(() => this.reportIfIgnored(), answerMs);
  }

  /** The server ignores a fix that is older than this device's last one, even if it no longer has that. */
  reportIfIgnored() {
    const { state, pending } = this.live.client;
    const isAnswered = state === "open" && pending === 0;
    if (isAnswered && this.fixIsIgnored) this.report({ ...this.fix, ts: undefined });
  }

  get fixIsIgnored() {
    if (this.unlocated || this.stale) return true;
    if (!this.server?.this_device) return false;
    return distance(this.server, this.fix) > Math.max(this.fix.acc || 0, sameSpotM);
  }

  pauseStills() {
    if (this.later) this.send(); // its timer may not run until the page is visible again
    clearTimeout(this.confirming);
    this.live.client.pauseStills();
  }

  /** Stops reporting, in all tabs. The page goes on showing the server's position. */
  stop() {
    this.live.personal.set("tracking", undefined);
    this.pause();
  }

  pause() {
    if (this.following) navigator.geolocation.clearWatch(this.watch);
    for (const t of [this.later, this.rest, this.settling]) clearTimeout(t);
    this.fix = this.draft = this.later = this.settling = this.last = this.request = null;
    this.following = false;
    this.byHand = this.demo;
    this.pauseStills();
    this.changed();
  }

  shut() {
    clearTimeout(this.expiry);
    this.listeners.clear();
    for (const off of this.offs) off();
    this.pause();
  }
}
