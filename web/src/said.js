// What the page says: cards to those who see, the same sentences to screen
// readers, each once and many as one.
import { directionText, distanceText, isVague } from "./precision.js";

const toastMs = 7000;
const mostToasts = 2;
/** Sentences for screen readers come no faster than this. */
const sayMs = 1200;
/** The same sentence is not said again within this. */
const againMs = 4000;
/** More people than this who come or go at once are counted, not named. */
const mostNamed = 3;
/** A friend who comes this close is worth a sentence, metres. */
const close = 205;
/** And again only after having been this far away. */
const notClose = 260;
/** Friends who answer so soon after the first view were there already, ms. */
const firstMs = 4000;

export const reasons = {
  away: "is no longer nearby",
  stale: "has stopped sending location updates",
  offline: "is no longer visible", // also the reason for a friend who has stopped sharing
  unfriended: "is no longer your friend",
};

/** Why a friend is gone, in words. */
export const reasonOf = (reason) => reasons[reason] ?? "is no longer visible";

export class Said {
  constructor(live, changed) {
    this.live = live;
    this.toasts = [];
    this.sentence = "";
    this.queue = [];
    this.recent = new Map();
    this.approaching = new Set(); // friends who were farther than notClose
    this.changed = changed;
    this.id = 0;
    this.filled = false;
    this.filledAt = -Infinity;
    this.ghost = ""; // what was said of that
    this.streetOf = () => ""; // the map knows streets where it has them
    live.on("view", (change) => this.onView(change));
    live.on("change", () => this.onGhost(live));
    live.on("sos", (call) => this.onSOS(call));
    live.on("say", (text, about) => this.say(text, about));
  }

  onView({ full, entered, updated, gone }) {
    const { live } = this;
    const arrived = [...entered, ...updated].filter((f) => this.arrives(f));
    for (const { user } of gone) this.approaching.delete(user);
    if (full && !this.filled) {
      this.filled = true; // the first view is told as a whole
      this.filledAt = performance.now();
      const n = live.near.size;
      this.say(n === 1 ? "1 friend is nearby." : n ? `${n} friends are nearby.` : "No friends are nearby.", { quiet: true });
      return;
    }
    const quiet = performance.now() - this.filledAt < firstMs;
    if (entered.length > mostNamed) this.say(`${entered.length} friends ${quiet ? "are" : "are now"} nearby.`, { quiet });
    else for (const f of entered) this.near(f);
    if (arrived.length <= mostNamed) for (const f of arrived) this.near(f);
    // The list shows who did not come back; whom I hide from did not go.
    const left = gone.filter((g) => g.reason !== "replaced" && g.reason !== "hidden");
    if (left.length > mostNamed) this.say(`${left.length} friends are no longer nearby.`);
    else for (const g of left) this.say(`${live.nameOf(g.user)} ${reasonOf(g.reason)}.`, { user: g.user, kind: "out" });
  }

  /** Whether a friend has just come close. Somebody who may be anywhere in a circle has not. */
  arrives({ user, distance_m: far, precision, acc = 0 }) {
    if (precision === "area" || acc > close) return false;
    if (far > notClose) this.approaching.add(user);
    return far <= close && this.approaching.delete(user);
  }

  near(f) {
    const street = !isVague(f) && this.streetOf(f);
    const more = [distanceText(f), street ? `on ${street}` : directionText(f)].filter(Boolean).join(", ");
    this.say(`${this.live.nameOf(f.user)} is nearby`, { more, user: f.user, kind: "in" });
  }

  // An SOS that is on has a banner, which the toast of an earlier one must not contradict.
  onSOS({ user, on }) {
    const about = `sos ${user}`;
    if (on) this.toasts = this.toasts.filter((t) => t.about !== about);
    else this.say(`${user === this.live.me.user ? "Your" : `${this.live.nameOf(user)}’s`} SOS has ended.`, { about });
  }

  // The friends leave the view a moment after the server has said that I hide.
  onGhost({ ghost, near }) {
    const text = ghost ? `Your current location is hidden${near.size ? "" : ", and you cannot see your friends"}.` : this.ghost && "You are no longer hidden.";
    if (text !== this.ghost) this.say(text, { about: "ghost" });
    this.ghost = text;
  }

  /**
   * Says text, and in a second line more; quiet = to screen readers only. What was said
   * before about the same person or thing is no longer so, and goes.
   */
  say(text, { more = "", quiet = false, user = "", about = user, kind = "", greeting = "" } = {}) {
    const now = performance.now();
    const sentence = more ? `${text}: ${more}.` : text;
    for (const [t, said] of this.recent) if (now - said.at > againMs || (about && said.about === about && t !== sentence)) this.recent.delete(t);
    if (this.recent.has(sentence)) return;
    this.recent.set(sentence, { at: now, about });
    const holds = (s) => !about || s.about !== about;
    this.toasts = this.toasts.filter(holds);
    if (!quiet) this.toast({ id: ++this.id, text, more, user, about, kind, greeting });
    this.queue = [...this.queue.filter(holds), { sentence, about }].slice(-6);
    this.speak();
  }

  toast(t) {
    this.toasts = [...this.toasts, t].slice(-mostToasts);
    setTimeout(() => this.dismiss(t.id), toastMs);
    this.changed();
  }

  dismiss(id) {
    this.toasts = this.toasts.filter((t) => t.id !== id);
    this.changed();
  }

  speak() {
    if (this.speaking || !this.queue.length) return;
    this.speaking = true;
    this.sentence = this.queue.shift().sentence;
    this.changed();
    setTimeout(() => {
      this.speaking = false;
      this.speak();
    }, sayMs);
  }
}
