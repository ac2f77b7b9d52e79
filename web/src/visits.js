// Which friends are at one of their places.
import { timeText } from "./days.js";
import { distance } from "./geo.js";
import { paced } from "./paced.js";

/** @import { Near, PlaceEvent } from "../../sdk/js/kith.js" */
/** @import { Live } from "./live.js" */
/** @import { Place } from "./places.js" */
/** @typedef {{user: string, place: string, name: string, since?: number}} Visit */

const paceMs = 2000;
const retryMs = 60_000;
/** No departure follows the deletion of a place, so a visit is read again after a move of this many metres. */
const movedM = 200;

/** Of nested places, the server sends the smallest last. @param {Visit[]} visits @param {PlaceEvent} frame */
function applied(visits, { user, place, name, event, ts }) {
  const others = visits.filter((v) => v.user !== user || v.place !== place);
  return event === "arrived" ? [{ user, place, name, since: ts }, ...others] : others;
}

export class Visits {
  /** @type {Visit[]} */
  #all = [];
  /** @type {Visit[]} */
  #last = [];
  /** Friends who are shown exactly, and whether live. @type {Map<string, boolean>} */
  #exact = new Map();
  /** Frames received during the newest read, whose response may predate them. @type {PlaceEvent[] | null} */
  #during = null;
  /** Where friends were when their visit was last confirmed. @type {Map<string, Place | undefined>} */
  #confirmedAt = new Map();
  #live;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry;
  #refresh = paced(() => this.#read(), () => paceMs);

  /** @param {Live} live */
  constructor(live) {
    this.#live = live;
    live.on("connected", this.#refresh);
    live.on("place", (/** @type {PlaceEvent} */ frame) => this.#onPlace(frame));
    for (const list of ["view", "far"]) {
      live.on(list, (/** @type {{full: boolean} & Record<"entered" | "updated" | "gone", Near[]>} */ { full, entered, updated, gone }) => {
        if (full) this.#refresh(); // the page has returned to the foreground
        for (const { user } of [...entered, ...updated, ...gone]) this.#check(user);
      });
    }
  }

  shut() {
    clearTimeout(this.#retry);
    this.#exact.clear();
  }

  /** "at Home since 14:05", "last seen at Home" or "". Of nested places, the smallest counts. @param {string} user */
  text(user) {
    const isLive = this.#exact.get(user);
    const visit = (isLive ? this.#all : this.#last).find((v) => v.user === user);
    if (isLive === undefined || !visit) return "";
    if (!isLive) return `last seen at ${visit.name}`;
    return visit.since ? `at ${visit.name} since ${timeText(visit.since, this.#live.now())}` : `at ${visit.name}`;
  }

  /** @param {string} user */
  #check(user) {
    const position = this.#live.locate(user);
    const isLive = position?.precision === "exact" ? position.state !== "offline" : undefined;
    const confirmed = this.#confirmedAt.get(user);
    if (isLive && confirmed && distance(confirmed, position) > movedM) this.#refresh();
    if (isLive === this.#exact.get(user)) return;
    if (!isLive) this.#all = this.#all.filter((v) => v.user !== user);
    this.#last = this.#last.filter((v) => v.user !== user);
    if (isLive === undefined) return void this.#exact.delete(user);
    this.#exact.set(user, isLive);
    this.#refresh();
  }

  /** @param {PlaceEvent} frame */
  #onPlace(frame) {
    const { user, name, event } = frame;
    const live = this.#live;
    if (user === live.me.user) return;
    this.#during?.push(frame);
    this.#all = applied(this.#all, frame);
    this.#refresh(); // for the order of nested places
    // Leaving one place and reaching another can come together, so neither replaces the other.
    live.emit("say", `${live.nameOf(user)} ${event === "arrived" ? "arrived at" : "left"} ${name}.`, { user, about: `${event} ${user}` });
    live.emit("change");
  }

  async #read() {
    if (this.#exact.size === 0 || this.#live.link.state !== "open") return;
    const during = (this.#during = /** @type {PlaceEvent[]} */ ([]));
    try {
      const { visits, last_seen = [] } = await (await this.#live.call("GET", "visits")).json();
      if (this.#during !== during) return;
      this.#all = during.reduce(applied, visits);
      this.#confirmedAt = new Map(this.#all.map(({ user }) => [user, this.#live.locate(user)]));
      this.#last = last_seen;
      this.#live.emit("change");
    } catch {
      clearTimeout(this.#retry);
      this.#retry = setTimeout(this.#refresh, retryMs); // frames keep the list current until then
    } finally {
      if (this.#during === during) this.#during = null;
    }
  }
}
