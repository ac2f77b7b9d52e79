// The user's greetings as the server lists them, and the replies that the user has begun.
import { config } from "./config.js";
import { aliasOf, cardOf } from "./discovery.js";
import { markRead, unread } from "./unread.js";

/** @import { Events, Greeting, GreetingsPage, Stranger } from "../../sdk/js/kith.js" */
/** @import { Live } from "./types.js" */
/** @typedef {Greeting & {requestOnly?: boolean}} Shown With `requestOnly`, only its friend request is known. */

/** A reply does not move its greeting to the top, so several pages are kept current. */
const pagesAtOnce = 5;
const retryMs = 10_000;
const mostDrafts = 50;

/** A greeting in the form of a room, for its unread messages. The first may have no text. @param {Shown} greeting @param {string} me */
const asRoom = ({ id, messages }, me) => ({ room: id, messages: messages.map(({ mine, text, ts }, n) => ({ n, ts, text: text || " ", user: mine ? me : "" })) });

/** @param {Shown | undefined} greeting */
const countReceived = (greeting) => greeting?.messages.filter(({ mine }) => !mine).length ?? 0;

/** A node of release 0.11 names the sender instead, so its requests cannot be matched to greetings. @param {{user: string}} request */
const namesGreeting = ({ user }) => user.startsWith("s~");

/**
 * The requests that no greeting stands for, newest first: a request outlasts its greeting.
 * @param {Events["request"][]} requests oldest first @param {Greeting[]} greetings
 */
function withoutGreeting(requests, greetings) {
  const listed = new Set(greetings.map(({ id }) => id));
  return requests.toReversed().filter((request) => namesGreeting(request) && !listed.has(request.user));
}

/** @param {{name?: string, card?: Record<string, unknown>}} person */
const profileOf = (person) => JSON.stringify([person.name, cardOf(person)]);

export class Greetings {
  /** Undefined until the server has answered. @type {Pick<GreetingsPage, "match_share" | "replies"> | undefined} */
  rules;
  /** Whether there are older greetings than those read. */
  more = false;
  /** Whether the last attempt to read them failed. */
  failed = false;
  /** The id of the greeting that is open, or the stranger who is, or "". @type {string | Stranger} */
  #open = "";
  /** The ids of the greetings with listed strangers, by the stranger's id. @type {Map<string, string>} */
  #paired = new Map();
  /** @type {Greeting[]} */
  #listed = [];
  /** The list as it was last announced. @type {Greeting[]} */
  #announced = [];
  /** @type {Shown[]} */
  #requests = [];
  /** The ids of the user's friend requests at the last change. @type {ReadonlySet<string> | undefined} */
  #requested;
  /** The greetings whose request has ended since the list was read. They may have been accepted. @type {Set<string>} */
  #unsettled = new Set();
  #pages = pagesAtOnce;
  #reading = false;
  #outdated = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry;
  #live;

  /** @param {Live} live */
  constructor(live) {
    this.#live = live;
    live.on("connected", () => this.read());
    live.on("change", () => this.#noteRequests());
  }

  #noteRequests() {
    const [before, now] = [this.#requested, this.#live.mine.requests];
    if (!now || now === before) return;
    this.#requested = now;
    if (!before) this.#announce();
    const ended = this.#listed.filter(({ id }) => before?.has(id) && !now.has(id));
    for (const { id } of ended) this.#unsettled.add(id);
    if (ended.length > 0) void this.read();
  }

  /**
   * Whether a received greeting has lost its friend request. A withdrawal, a block and an erasure all have that effect,
   * and the page cannot tell them apart. The user's own greetings never look closed.
   * @param {Pick<Shown, "id" | "sent" | "user">} greeting
   */
  isClosed({ id, sent, user }) {
    const { mine, discovery } = this.#live;
    const awaitsAnswer = !sent && !user;
    if (!awaitsAnswer || config.backendFriends || !mine.requests) return false;
    if (mine.requests.has(id) || this.#unsettled.has(id)) return false;
    return discovery.requests.every(namesGreeting);
  }

  /** Newest first. @returns {Shown[]} */
  get all() {
    const isOnlyRequest = (/** @type {Shown} */ { id }) => this.#live.mine.requests?.has(id) && !this.#listed.some((one) => one.id === id);
    return [...this.#listed, ...this.#requests.filter(isOnlyRequest)];
  }

  /** The greeting with which a friendship began. @param {string} user */
  of(user) {
    return this.#listed.find((greeting) => greeting.user === user);
  }

  /** @param {Shown} greeting */
  isUnread(greeting) {
    const { user } = this.#live.me;
    const mayBeClosed = !this.#live.mine.requests || this.isClosed(greeting);
    return !mayBeClosed && unread(asRoom(greeting, user), user).length > 0;
  }

  /** @param {Shown} greeting */
  markRead(greeting) {
    if (!this.isUnread(greeting)) return;
    const { user } = this.#live.me;
    markRead(asRoom(greeting, user), user);
    this.#live.emit("change");
  }

  /** Opens a greeting by its id, or a stranger. "" closes the view. @param {string | Stranger} subject */
  show(subject) {
    this.#open = subject;
    this.#live.emit("change");
  }

  /** Opens a greeting or a listed stranger by id, or else closes the view. @param {string} id */
  restore(id) {
    const stranger = this.#live.client.strangers.near.find((one) => one.id === id);
    this.show(this.all.some((one) => one.id === id) ? id : (stranger ?? ""));
  }

  /**
   * What the view shows, if it is open. A stranger stays after leaving the list, so that nobody escapes a block or a report.
   * @returns {{key: string, greeting?: Shown, stranger?: Stranger} | undefined}
   */
  get open() {
    const open = this.#open;
    if (!open) return undefined;
    const [key, stranger] = typeof open === "string" ? [open] : [open.id, open];
    const id = this.#paired.get(key) ?? key;
    const greeting = this.all.find((one) => one.id === id);
    const { blocked } = this.#live.discovery;
    const gone = !(greeting || stranger) || blocked.has(key) || blocked.has(id);
    return gone ? undefined : { key, greeting, stranger };
  }

  /**
   * Omits the strangers who already appear as a conversation. The server does not link a greeting to
   * an entry, so those that were not greeted here are recognized by an alias and card that only one of them has.
   * @param {Stranger[]} strangers
   */
  withoutPartners(strangers) {
    const profiles = strangers.map(profileOf);
    const taken = new Set(strangers.map(({ id }) => this.#paired.get(id)));
    for (const greeting of this.#listed) {
      if (greeting.user || !greeting.name || taken.has(greeting.id)) continue;
      const profile = profileOf(greeting);
      const i = profiles.indexOf(profile);
      if (i >= 0 && i === profiles.lastIndexOf(profile)) this.#paired.set(strangers[i].id, greeting.id);
    }
    const ids = new Set(this.#listed.map(({ id }) => id));
    return strangers.filter(({ id }) => !ids.has(this.#paired.get(id) ?? ""));
  }

  /** Greets a stranger, whose view then becomes the conversation. @param {Stranger} stranger @param {string} text */
  async greet(stranger, text) {
    const live = this.#live;
    const known = new Set(this.#listed.map(({ id }) => id));
    await live.awake().greetStranger(stranger.id, text).catch((/** @type {Error} */ error) => {
      const unreachable = error instanceof TypeError || live.link.state !== "open";
      throw unreachable ? new Error("Your greeting is not sent. Press Send again when you are online.") : error;
    });
    this.setDraft(stranger.id, "");
    const page = await live.client.listGreetings().catch(() => undefined);
    const made = page?.greetings.find(({ id, sent }) => sent && !known.has(id));
    if (made) {
      this.#paired.set(stranger.id, made.id);
      if (!this.#listed.some(({ id }) => id === made.id)) this.#listed = [made, ...this.#listed];
    } else {
      // It has answered their own greeting, or repeats one, or the list cannot be read.
      live.emit("say", `Your greeting to ${aliasOf(stranger)} is sent.`);
    }
    if (this.#open === stranger) this.#open = made ? stranger : "";
    void this.read();
    live.emit("change");
  }

  /** By the id of a greeting or a stranger, oldest first. @returns {[id: string, text: string][]} */
  get #drafts() {
    return this.#live.personal.get("drafts") ?? [];
  }

  /** @param {string} id */
  draft(id) {
    return new Map(this.#drafts).get(id) ?? "";
  }

  /** @param {string} id @param {string} text */
  setDraft(id, text) {
    const drafts = this.#drafts.filter(([other]) => other !== id);
    if (text) drafts.push([id, text]);
    this.#live.personal.set("drafts", drafts.slice(-mostDrafts));
  }

  /** Turns the draft into a message, which waits until the server has it. @param {string} id @param {string} name */
  reply(id, name) {
    const text = this.draft(id).trim();
    if (!text) return;
    this.#live.unsent.add({ kind: "reply", id, text, name });
    this.setDraft(id, "");
  }

  /** Discards the draft and the unsent messages of a conversation that the user ends. @param {string} id */
  forgetText(id) {
    this.setDraft(id, "");
    this.#live.unsent.discard((item) => item.kind === "reply" && item.id === id);
  }

  /** @param {Shown} greeting */
  async accept(greeting) {
    const client = this.#live.awake();
    await (greeting.requestOnly ? client.friend("accept", greeting.id) : client.acceptGreeting(greeting.id));
    this.#live.emit("say", `You accepted the greeting from ${aliasOf(greeting)}.`, { quiet: !greeting.requestOnly });
  }

  /** Declines, withdraws or removes it. @param {Shown} greeting */
  async close({ id, requestOnly }) {
    const [client, open] = [this.#live.awake(), this.#open];
    await (requestOnly ? client.friend("decline", id) : client.closeGreeting(id));
    this.forgetText(id);
    if (this.#open === open) this.show("");
  }

  /** The user's own greetings that the other person can still accept. */
  get acceptable() {
    return this.#listed.filter(({ sent, state }) => sent && state === "open");
  }

  /** Withdraws those greetings, as soon as the server can be reached. */
  withdrawAll() {
    const { unsent } = this.#live;
    const times = this.acceptable.map(({ messages }) => messages[0]?.ts ?? 0);
    const listIsCurrent = this.rules && !this.failed && !this.#reading;
    if (listIsCurrent && times.length === 0) return;
    unsent.discard(({ kind }) => kind === "withdrawal"); // the new one covers it
    unsent.add({ kind: "withdrawal", id: "", text: "", before: Math.max(this.#live.now(), ...times) });
  }

  /** Reads the list first, because closing a greeting that has been accepted would delete a match's conversation. @param {number} time */
  async withdrawUntil(time) {
    await this.#readPages();
    const due = this.acceptable.filter(({ messages }) => (messages[0]?.ts ?? 0) <= time);
    for (const { id } of due) {
      await this.#live.client.closeGreeting(id).catch((/** @type {{code?: string}} */ error) => {
        if (error.code !== "not_found") throw error;
      });
      this.forgetText(id);
    }
    if (due.length > 0) this.#live.emit("say", due.length > 1 ? `Your ${due.length} open greetings are withdrawn.` : `The greeting to ${aliasOf(due[0])} is withdrawn.`);
    void this.read();
  }

  readOlder() {
    this.#pages += pagesAtOnce;
    void this.read();
  }

  /** Reads the list. Calls during a read cause one more. */
  async read() {
    const live = this.#live;
    if (!live.settings?.strangers || live.me.guest) return;
    this.#outdated = true;
    if (this.#reading) return;
    this.#reading = true;
    clearTimeout(this.#retry);
    while (this.#outdated) {
      this.#outdated = false;
      this.failed = await this.#readPages().then(() => false, () => true);
      live.emit("change");
    }
    this.#reading = false;
    // Without a connection, the next one reads the list.
    if (this.failed && live.client.state === "open") this.#retry = setTimeout(() => this.read(), retryMs);
    this.#requests = this.more ? [] : withoutGreeting(live.discovery.requests, this.#listed).map(({ user, name = "", text = "" }) => (
      { id: user, requestOnly: true, sent: false, name, state: "open", messages: [{ mine: false, text, ts: 1 }] }));
    live.emit("change");
  }

  async #readPages() {
    const { client } = this.#live;
    const settled = [...this.#unsettled];
    let page = await client.listGreetings();
    const all = [...page.greetings];
    for (let read = 1; page.next && read < this.#pages; read++) {
      page = await client.listGreetings(page.next);
      all.push(...page.greetings);
    }
    for (const id of settled) this.#unsettled.delete(id);
    this.#listed = all;
    this.#announce();
    this.more = Boolean(page.next);
    this.rules = { match_share: page.match_share, replies: page.replies };
  }

  /** Like a notification, this omits the text. It waits for the requests, which say which greetings are closed. */
  #announce() {
    if (!this.#live.mine.requests) return;
    const before = new Map(this.#announced.map((greeting) => [greeting.id, greeting]));
    this.#announced = this.#listed;
    const fresh = this.#listed.filter((greeting) => countReceived(greeting) > countReceived(before.get(greeting.id)) && this.isUnread(greeting));
    if (fresh.length === 0) return;
    const [first] = fresh;
    const name = first.user ? this.#live.nameOf(first.user) : aliasOf(first);
    const one = `${name} sent you a ${first.messages.length > 1 ? "message" : "greeting"}.`;
    const { open } = this;
    const inView = open ? fresh.length === 1 && open.greeting?.id === first.id : Boolean(document.getElementById("strangers"));
    this.#live.emit("say", fresh.length > 1 ? `${fresh.length} conversations have new messages.` : one, { more: "Answer in Discover", quiet: inView, greeting: first.id });
  }
}
