// Decides when a tab takes the connection back. The tabs of a browser are one device, and the server keeps
// only the latest connection of a device. A tab therefore takes it by connecting, and needs no other tab's consent.
//
// A replaced tab asks the holder for its status, instead of awaiting a heartbeat or a lock. A hidden tab answers
// at once although its timers are throttled, a frozen one keeps its locks, and plain HTTP has none.

/** @typedef {"visible" | "hidden" | "gone"} Status */
/** @typedef {"holder" | "replaced" | "out"} Role A tab is out if it cannot connect, such as with an expired token. */

/** A replaced tab asks again this long after an answer, in ms. */
const askMs = 2000;
/** A holder that has not answered within this time is frozen or has crashed, in ms. */
const answerMs = 5000;
/** A hidden tab gives a visible one this much time to succeed a holder, in ms. */
const deferMs = 500;

export class Handover {
  #channel = new BroadcastChannel("kith.tabs");
  #listening = new AbortController();
  /** @type {Role} */
  #role = "out";
  /**
   * Whether another tab has held the connection since this one did. The server also replaces the oldest of
   * too many devices, and those would displace each other without end.
   */
  #hasRival = false;
  #unloading = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #me;
  #take;

  /** @param {{user: string}} me A new guest gets an ID later. @param {() => void} take Connects this tab. */
  constructor(me, take) {
    this.#me = me;
    this.#take = take;
    const { signal } = this.#listening;
    this.#channel.addEventListener("message", ({ data }) => this.#onMessage(data), { signal });
    document.addEventListener("visibilitychange", () => this.#onVisibility(), { signal });
    for (const type of ["pagehide", "pageshow"]) addEventListener(type, () => this.#onTransition(type), { signal });
  }

  /** Takes each change of the connection. @param {Role} role @param {boolean} [connected] */
  update(role, connected = false) {
    if (this.#role === "holder" && role === "out") this.#post("gone");
    if (connected) this.#hasRival = false;
    this.#role = role;
    clearTimeout(this.#timer);
    if (role === "replaced") this.#ask();
    else this.#announce();
  }

  shut() {
    if (this.#listening.signal.aborted) return;
    this.update("out");
    this.#listening.abort();
    this.#channel.close();
  }

  // Only a change of visibility takes the connection from a visible tab, so two windows do not alternate.
  #onVisibility() {
    if (this.#role === "replaced" && !document.hidden) this.#take();
    else this.#announce();
  }

  /** @param {string} type */
  #onTransition(type) {
    this.#unloading = type === "pagehide";
    this.#announce();
  }

  /** @param {{user: string, says: Status | "ask"}} message */
  #onMessage({ user, says }) {
    if (user !== this.#me.user) return;
    if (says === "ask") return this.#announce();
    this.#hasRival = true;
    if (this.#role !== "replaced") return;
    const holderStays = says === "visible" || (says === "hidden" && document.hidden);
    if (holderStays) this.#after(askMs, () => this.#ask());
    else if (document.hidden) this.#after(deferMs, this.#take);
    else this.#take();
  }

  #ask() {
    this.#post("ask");
    if (this.#hasRival) this.#after(answerMs, this.#take);
  }

  #announce() {
    if (this.#role !== "holder") return;
    if (this.#unloading) this.#post("gone");
    else this.#post(document.hidden ? "hidden" : "visible");
  }

  /** @param {Status | "ask"} says */
  #post(says) {
    if (this.#me.user) this.#channel.postMessage({ user: this.#me.user, says });
  }

  /** @param {number} ms @param {() => void} fn */
  #after(ms, fn) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(fn, ms);
  }
}
