// What the page knows about strangers besides the SDK's list: their requests, blocks, reports, and why the list is empty.
import { timeText } from "./days.js";
import { usesMiles } from "./geo.js";
import { isTemporary } from "./unsent.js";

/** @import { Events, Stranger, StrangerBlock } from "../../sdk/js/kith.js" */
/** @import { Live } from "./types.js" */
/** @typedef {Events["request"]} Request */

/** The server's bands of distance, with their titles in kilometres and in miles. */
const distances = {
  "<1": ["Within 1 km", "Within 0.6 mi"], "1-2": ["1 to 2 km", "0.6 to 1.2 mi"], "2-5": ["2 to 5 km", "1.2 to 3 mi"],
  "<5": ["Within 5 km", "Within 3 mi"], "5-8": ["5 to 8 km", "3 to 5 mi"],
};

/** The cause and the advice for each status. @type {Record<string, string[]>} */
const reasons = {
  no_fix: ["you have no recent location", "Others learn only roughly where you are."],
  unconfirmed: ["your new location is not confirmed yet", "It takes a second location report, a few seconds after the first."],
  rough: ["your location is too imprecise", "Allow precise location for this site in your device’s settings, or go outdoors."],
  hidden: ["your location is hidden", "You cannot see strangers while they cannot see you."],
  lingering: ["you have no recent location", "Others still see you where you last were."],
  unavailable: ["the server has a problem", "It tries again at the next update. Others may still see you."],
  limit: ["you have been in too many areas today", "This limit protects people from being located, and resets within a day."],
};

/**
 * Why the list of a user who has opted in is empty or outdated, if the cause is their own. `listed` says whether
 * others see the user: the daily limit restricts only looking, and a lingering listing outlasts the last position.
 * @param {Live} live
 */
export function reasonFor(live) {
  const { status: given = "ok", cause: detail } = live.client.strangers;
  const status = live.ghost ? "hidden" : detail === "unconfirmed" ? detail : given;
  const [cause, advice] = status === "ok" ? [] : (reasons[status] ?? ["the server cannot list you now"]);
  const listed = ["ok", "limit", "lingering", "unavailable", "unconfirmed"].includes(status);
  return { status, cause, advice, listed };
}

/** The limit on the rate of calls has the same code, but no field, and blocks nobody. @param {any} error */
const isDailyLimit = (error) => error.code === "too_many" && error.field === "id";

/** @param {{name?: string}} person */
export const aliasOf = ({ name }) => name || "Anonymous";

/** The parts of a card that the page shows. Any app may have written it. @param {{card?: Record<string, unknown>}} person */
export function cardOf({ card }) {
  const { text, tags } = card ?? {};
  return { text: typeof text === "string" ? text : "", tags: Array.isArray(tags) ? tags.filter((tag) => typeof tag === "string" && tag) : [] };
}

/** Groups with their titles, nearest first. @param {Stranger[]} people @returns {[string, Stranger[]][]} */
export function byDistance(people) {
  return Object.entries(distances).flatMap(([bucket, [km, miles]]) => {
    const group = people.filter((one) => one.bucket === bucket);
    return group.length > 0 ? [[usesMiles() ? miles : km, group]] : [];
  });
}

export class Discovery {
  /** The ids that the user has blocked on this page. @type {Set<string>} */
  blocked = new Set();
  /** Newest first. @type {StrangerBlock[]} */
  blocks = [];
  /** The block that Undo lifts, with the id that was blocked. @type {StrangerBlock & {person: string} | undefined} */
  lastBlock;
  /** The person about whom a report is being written. @type {{id: string, name: string} | undefined} */
  reporting;
  /** The pool of the last opt-in that this page has seen; "" = the public. @type {string | undefined} */
  lastPool;
  /** Whether the user has chosen, when stopping Discover on this page, to keep sharing with matches. */
  keepsShares = false;
  /** The greetings that this connection has delivered, by user. @type {Map<string, Request>} */
  #received = new Map();
  /** The last person whom the user chose to block. @type {{id: string, name?: string} | undefined} */
  #blocking;
  /** @type {number | undefined} */
  #optInEnd;
  #reads = 0;
  #live;

  /** @param {Live} live */
  constructor(live) {
    this.#live = live;
    live.on("connected", () => this.#received.clear()); // the server repeats those without an answer
    live.on("choice", (/** @type {Events["choice"]} */ { state, message: { op, stranger } }) => {
      if (state === "confirmed" && op === "block" && typeof stranger === "string") void this.#onBlocked(stranger);
    });
  }

  /** The unanswered friend requests that greetings have made. */
  get requests() {
    const { requests } = this.#live.mine; // absent until the people are read
    return [...this.#received.values()].filter(({ user }) => requests?.has(user) ?? true);
  }

  /** The unanswered friend requests that are not greetings. */
  get otherRequests() {
    return [...(this.#live.mine.requests ?? [])].filter((user) => !this.#received.has(user));
  }

  /** @param {Events["strangers"]} strangers */
  onStrangers({ on, pool, until }) {
    // Each greeting says whether its opt-in still lasts.
    if (on && until !== this.#optInEnd) void this.#live.greetings.read();
    this.#optInEnd = until;
    if (on) this.lastPool = pool ?? "";
    this.#live.emit("change");
  }

  /** Returns whether the request is a greeting. @param {Request} request */
  onRequest(request) {
    const live = this.#live;
    this.#received.delete(request.user);
    if (!request.stranger || !live.settings?.strangers) return false;
    this.#received.set(request.user, request);
    void live.greetings.read();
    return true;
  }

  /** The time of day of a server's time, with "tomorrow" where that applies. @param {number} ms */
  clock(ms) {
    const at = new Date(ms - this.#live.clockAhead);
    const time = timeText(at.getTime());
    return at.setHours(0, 0, 0, 0) > Date.now() ? `${time} tomorrow` : time;
  }

  /** @param {string} id That of a stranger or a greeting, or the user of a request. @param {string} [name] */
  block(id, name) {
    this.#blocking = { id, name };
    this.#live.greetings.forgetText(id);
    this.#live.set({ parting: { name: aliasOf({ name }), hidesInRooms: true } });
    this.#live.awake().stranger("block", id).catch((error) => this.#live.choices.report(error));
  }

  /** @param {Discovery["reporting"]} person */
  setReporting(person) {
    this.reporting = person;
    this.#live.emit("change");
  }

  /**
   * Blocks and reports a person. Returns false if the daily limit of reports has allowed only the block.
   * If the server cannot be reached, both wait for it.
   * @param {{id: string, name: string}} person @param {string} reason
   */
  async report({ id, name }, reason) {
    const live = this.#live;
    const wasBlocked = this.blocked.has(id) || this.blocks.some((block) => block.id === id) || live.mine.blocked?.has(id);
    const knownByName = live.mine.friends?.has(id) || this.otherRequests.includes(id);
    this.#blocking = undefined;
    live.greetings.forgetText(live.greetings.of(id)?.id ?? id);
    const postpone = () => {
      live.unsent.add({ kind: "report", id, text: reason, name });
      live.greetings.show("");
      if (wasBlocked) return true;
      if (!knownByName) this.block(id, name);
      else {
        live.set({ parting: { user: id, name, hidesInRooms: true } });
        void live.friend("block", id);
      }
      return true;
    };
    if (live.link.state !== "open" || live.cutOff) return postpone();
    let sent = true;
    try {
      await live.client.reportStranger(id, reason);
    } catch (error) {
      if (isDailyLimit(error)) sent = false;
      else if (isTemporary(error)) return postpone();
      else throw error;
    }
    if (sent) live.emit("say", "Your report is sent, and the person is blocked.");
    if (!wasBlocked) live.set({ parting: { user: knownByName ? id : undefined, name, hidesInRooms: true } });
    await this.#onBlocked(id);
    return sent;
  }

  /** Sends a report that has waited. @param {string} id @param {string} reason */
  async reportLate(id, reason) {
    await this.#live.client.reportStranger(id, reason).catch((/** @type {Error} */ error) => {
      if (!isDailyLimit(error)) throw error;
      throw Object.assign(new Error("You can report 20 people a day. Report them tomorrow under Discover, Blocked."), { code: "too_many" });
    });
    this.#live.emit("say", "Your report is sent, and the person is blocked.");
    await this.#onBlocked(id);
  }

  /** @param {StrangerBlock} block */
  async unblock(block) {
    const live = this.#live;
    try {
      await live.awake().unblockStranger(block.id);
    } catch (error) {
      return live.choices.report(/** @type {Error} */ (error));
    }
    live.greetings.show(""); // or the view of the blocked person would return
    this.blocked.clear(); // a block does not name its stranger's id
    this.dismissUndo();
    live.emit("say", `${aliasOf(block)} is unblocked.`, { more: "They can reappear at the next update" });
    await this.readBlocks();
  }

  dismissUndo() {
    this.lastBlock = undefined;
    this.#live.emit("change");
  }

  /** Reads the blocks, and returns them. After an error it returns none, and keeps the old list. */
  async readBlocks() {
    const number = ++this.#reads;
    const blocks = await this.#live.client.strangerBlocks().catch(() => undefined);
    if (blocks && number === this.#reads) this.blocks = blocks;
    this.#live.emit("change");
    return blocks ?? [];
  }

  // The answer to a block does not name it, so Undo takes the newest entry. It lacks the alias if the person had left.
  /** @param {string} id */
  async #onBlocked(id) {
    const known = new Set(this.blocks.map((block) => block.id));
    this.blocked.add(id);
    this.dismissUndo();
    const [newest] = await this.readBlocks();
    const person = this.#blocking;
    if (person?.id !== id) return;
    this.lastBlock = newest && !known.has(newest.id) ? { ...newest, name: person.name, person: id } : undefined;
    this.#live.emit("say", `${aliasOf(person)} is blocked.`, { quiet: Boolean(this.lastBlock) });
    this.#live.emit("change");
  }
}
