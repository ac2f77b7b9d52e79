// "Show my location and send": ends the hides that keep the position of an SOS from every friend.
//
// The SOS goes first, then a new fix, and the shares last. Shares that went first would reveal the
// position from the time of hiding. They are dated by the press, so a later hide on any device stays.
import { isMatch } from "./matchshare.js";
import { load, save } from "./saved.js";

/** @import { Live } from "./types.js" */
/** @import { Message } from "./choices.js" */
/** @typedef {{mode?: string, until?: number, then?: string}} Share */
/**
 * @typedef {object} Hide
 * @property {string} user "" stands for everyone.
 * @property {"exact" | "area"} [mode] What is to follow the hide; absent = unknown.
 * @property {boolean} [doubted] Another device may have ended it.
 */
/** @typedef {{at: number, hides: Hide[]}} Plan */

/** The longest wait for a new fix. */
const fixMs = 3000;
/** An SOS that has waited longer needs another fix. */
const lateMs = 10_000;
const retryMs = 2000;
/** An SOS that has waited longer ends no hide; its banner asks again. */
const consentMs = 3_600_000;

/** @param {Share | undefined} share @param {number} now */
const isHide = (share, now) => (share?.until && share.until <= now ? (share.then ?? "none") : share?.mode) === "none";

/** The precision before a hide. @param {Share[]} shares the server's, then those that wait */
const modeBefore = (shares) => ((shares.findLast(({ mode }) => mode !== "none")?.mode ?? shares[0].then) === "area" ? "area" : "exact");

/**
 * Whether a hidden friend is a match, whose share the user has not offered for an emergency. After 30 days, or on a node
 * of release 0.11, a match looks like any friend who had only the area.
 * @param {Live} live @param {Hide} hide
 */
const mayBeMatch = (live, { user, mode }) => isMatch(live, user) || (Boolean(live.settings?.strangers) && mode === "area");

/**
 * The hides that must end for an SOS to show anybody a position, including those that wait for the server.
 * Hides from single friends stay if another friend remains, and those from matches always stay.
 * @param {Live} live @returns {Hide[]}
 */
export function hidesOf(live) {
  if (!live.mine.share) return [{ user: "" }];
  const leaving = live.choices.waiting.filter(({ message }) => message.type === "friend").map(({ message }) => message.user);
  const friends = [...(live.mine.friends?.keys() ?? [])].filter((user) => !leaving.includes(user));
  if (live.mine.friends && friends.length === 0) return [];
  const shares = (/** @type {string} */ user) => [live.shareWith(user) ?? {}, ...live.choices.shares(user)];
  const hidden = (/** @type {string} */ user) => isHide(shares(user).at(-1), live.now());
  /** @param {string} user @returns {Hide} */
  const hideOf = (user) => ({ user, mode: modeBefore(shares(user)) });
  const fromAll = hidden("") ? [hideOf("")] : [];
  if (friends.length === 0 || !friends.every(hidden)) return fromAll;
  const fromFriends = friends.map(hideOf).filter((hide) => !mayBeMatch(live, hide));
  return fromFriends.length > 0 ? [...fromAll, ...fromFriends] : [];
}

export class Unhide {
  /** It is stored, because the SOS also survives a reload. @type {Plan | null} */
  #plan;
  /** @type {Plan | undefined} */
  #started;
  #live;
  #pin;
  #offs;

  /** @param {Live} live @param {import("./pin.js").Pin} pin */
  constructor(live, pin) {
    this.#live = live;
    this.#pin = pin;
    const stored = (this.#plan = load(`kith.unhide.${live.me.user}`));
    const sosWaits = () => live.choices.waiting.some(({ message }) => message.type === "sos");
    this.#offs = [
      live.on("choice", this.#onOutcome.bind(this)),
      live.on("sos", (/** @type {{user: string, on: boolean}} */ { user, on }) => user === live.me.user && !on && !sosWaits() && this.cancel()),
      live.on("change", () => this.#plan === stored && this.#resume()),
    ];
  }

  get pending() {
    return this.#plan !== null && Math.abs(Date.now() - this.#plan.at) < consentMs;
  }

  /** Sends an SOS, and then ends the given hides. @param {Hide[]} hides */
  send(hides) {
    const client = this.#live.awake();
    this.#keep({ at: Date.now(), hides });
    this.#pin.locate(); // the SOS does not wait for the fix
    client.sendSOS().catch((/** @type {Error} */ error) => this.#live.choices.report(error));
  }

  cancel() {
    this.#keep(null);
  }

  shut() {
    for (const off of this.#offs) off();
    this.#plan = null;
  }

  /** @param {Plan | null} plan */
  #keep(plan) {
    this.#plan = plan?.hides.length ? plan : null;
    save(`kith.unhide.${this.#live.me.user}`, this.#plan);
  }

  /** @param {{message: Message, made: number, state: string, answer?: {friends: number}}} outcome */
  #onOutcome({ message, made, state, answer }) {
    if (!this.#plan) return;
    if (message.type === "sos") {
      if (!answer) return this.cancel();
      // The SOS has reached a friend, so only a hide from everyone can still keep its position back.
      if (answer.friends > 0 && this.#plan !== this.#started) {
        this.#plan.hides = this.#plan.hides.filter(({ user }) => !user).map((hide) => ({ ...hide, doubted: true }));
        this.#keep(this.#plan);
      }
      if (this.#plan) void this.#run(this.#plan);
    } else if (message.type === "share" && state === "confirmed" && made >= this.#plan.at) {
      this.#settle(this.#plan, message.user ?? ""); // the user has chosen again
    }
  }

  /** Continues after a reload that followed the SOS. */
  #resume() {
    const { client, choices, me, mine } = this.#live;
    const plan = this.#plan;
    if (!plan || plan === this.#started || !client.sosCalls.has(me.user) || choices.waiting.length > 0 || !mine.friends) return;
    if (hidesOf(this.#live).length > 0) void this.#run(plan);
    else this.cancel();
  }

  /** @param {Plan} plan @param {string} user */
  #settle(plan, user) {
    plan.hides = plan.hides.filter((hide) => hide.user !== user);
    if (plan !== this.#plan) return;
    // Repeating the SOS counts its recipients, and takes a fix along if there is no socket.
    if (plan.hides.length === 0 && plan === this.#started) this.send([]);
    else this.#keep(plan);
  }

  /** @param {Plan} plan */
  async #run(plan) {
    if (plan === this.#started) return;
    this.#started = plan;
    if (this.pending) await this.#awaitFix(plan);
    while (plan === this.#plan && this.pending) {
      if (this.#live.choices.waiting.length > 0 || !(await this.#end(plan, plan.hides[0]))) await new Promise((wake) => setTimeout(wake, retryMs));
    }
    if (plan === this.#plan) this.cancel();
  }

  /** A page in the background gets no fix and may be frozen, so it does not wait. @param {Plan} plan */
  async #awaitFix({ at }) {
    const [live, pin] = [this.#live, this.#pin];
    const late = Date.now() - at > lateMs;
    const since = (late ? Date.now() : at) + live.clockAhead;
    if (late) pin.locate();
    else if (live.link.state !== "open") return; // over HTTP, the fix has gone with the SOS
    await new Promise((resolve) => {
      const done = () => {
        off();
        clearTimeout(timer);
        document.removeEventListener("visibilitychange", done);
        resolve(undefined);
      };
      const check = () => (document.hidden || pin.server?.ts >= since) && done();
      const [off, timer] = [pin.on(check), setTimeout(done, fixMs)];
      document.addEventListener("visibilitychange", done);
      check();
    });
  }

  /** Returns false if the next step is to wait. @param {Plan} plan @param {Hide} hide */
  async #end(plan, hide) {
    const [live, { user, mode }] = [this.#live, hide];
    try {
      if (mode && !hide.doubted) {
        // This route takes an exact share only with an end, so it gets one that changes nothing.
        const end = mode === "exact" && { until: Math.round(live.now()) + consentMs, then: mode };
        const choice = { type: "share", user: user || undefined, mode, ...end, key: `unhide-${plan.at}`, age_ms: Math.max(1, Date.now() - plan.at), awaited: true };
        await live.call("POST", "me/choices", { body: { choice }, signal: AbortSignal.timeout(lateMs) });
      } else {
        const { share } = await (await live.call("GET", "me", { signal: AbortSignal.timeout(lateMs) })).json();
        if (isHide(share, live.now())) {
          Object.assign(hide, { mode: mode ?? modeBefore([share]), doubted: false });
          return true;
        }
      }
    } catch {
      return false;
    }
    this.#settle(plan, user);
    return true;
  }
}
