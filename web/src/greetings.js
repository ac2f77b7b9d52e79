// The user's greetings as the server lists them, and the replies that the user has begun.
import { newReplyKey } from "../../sdk/js/replies.js";
import { aliasOf } from "./discovery.js";
import { markRead, unread } from "./unread.js";

/** @import { Events, Greeting, GreetingsPage } from "../../sdk/js/kith.js" */
/** @import { Live } from "./types.js" */
/** @typedef {Greeting & {requestOnly?: boolean}} Shown With `requestOnly`, it is a friend request, and `id` is its user. */

/** A reply does not move its greeting to the top, so several pages are kept current. */
const pagesAtOnce = 5;
const retryMs = 10_000;

/** A greeting in the form of a room, for its unread messages. The first may have no text. @param {Shown} greeting @param {string} me */
const asRoom = ({ id, messages }, me) => ({ room: id, messages: messages.map(({ mine, text, ts }, n) => ({ n, ts, text: text || " ", user: mine ? me : "" })) });

/** @param {Shown | undefined} greeting */
const countReceived = (greeting) => greeting?.messages.filter(({ mine }) => !mine).length ?? 0;

/**
 * The requests that no greeting stands for: a request outlasts its greeting, and a node of release 0.9 lists none.
 * An open greeting does not name its sender, so the two are paired by alias and first text.
 * @param {Events["request"][]} requests oldest first @param {Greeting[]} greetings
 */
function withoutGreeting(requests, greetings) {
  const unpaired = greetings.filter(({ sent, state }) => !sent && state === "open");
  return requests.toReversed().filter(({ name = "", text = "" }) => {
    const i = unpaired.findIndex((greeting) => greeting.name === name && (greeting.messages[0]?.text ?? "") === text);
    if (i >= 0) unpaired.splice(i, 1);
    return i < 0;
  });
}

export class Greetings {
  /** Undefined until the server has answered. @type {Pick<GreetingsPage, "match_share" | "replies"> | undefined} */
  rules;
  /** Whether there are older greetings than those read. */
  more = false;
  /** Whether the last attempt to read them failed. */
  failed = false;
  /** The id of the greeting that is expanded. */
  open = "";
  /** @type {Greeting[]} */
  #listed = [];
  /** @type {Shown[]} */
  #requests = [];
  /** By greeting. A draft keeps its key until it is edited, because a failed call may have stored it. @type {Map<string, {text: string, key: string}>} */
  #drafts = new Map();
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
  }

  /** Newest first. @returns {Shown[]} */
  get all() {
    return [...this.#listed, ...this.#requests.filter(({ id }) => this.#live.mine.requests?.has(id))];
  }

  /** The greeting with which a friendship began. @param {string} user */
  of(user) {
    return this.#listed.find((greeting) => greeting.user === user);
  }

  /** @param {Shown} greeting */
  isUnread(greeting) {
    const { user } = this.#live.me;
    return unread(asRoom(greeting, user), user).length > 0;
  }

  /** @param {Shown} greeting */
  markRead(greeting) {
    if (!this.isUnread(greeting)) return;
    const { user } = this.#live.me;
    markRead(asRoom(greeting, user), user);
    this.#live.emit("change");
  }

  /** @param {string} id "" collapses all */
  expand(id) {
    this.open = id;
    this.#live.emit("change");
  }

  /** @param {string} id */
  draft(id) {
    return this.#drafts.get(id)?.text ?? "";
  }

  /** @param {string} id @param {string} text */
  setDraft(id, text) {
    if (text) this.#drafts.set(id, { text, key: newReplyKey() });
    else this.#drafts.delete(id);
  }

  /** Sends the draft. What the user types meanwhile stays. @param {string} id */
  async reply(id) {
    const sent = this.#drafts.get(id);
    if (!sent?.text.trim()) return;
    await this.#live.awake().replyToGreeting(id, sent.text.trim(), sent.key);
    const typed = this.draft(id);
    this.setDraft(id, typed.startsWith(sent.text) ? typed.slice(sent.text.length) : typed);
  }

  /** @param {Shown} greeting */
  async accept(greeting) {
    const client = this.#live.awake();
    await (greeting.requestOnly ? client.friend("accept", greeting.id) : client.acceptGreeting(greeting.id));
    this.#live.emit("say", `You accepted the greeting from ${aliasOf(greeting)}.`, { quiet: !greeting.requestOnly });
  }

  /** Declines, withdraws or removes it. @param {Shown} greeting */
  async close({ id, requestOnly }) {
    const client = this.#live.awake();
    await (requestOnly ? client.friend("decline", id) : client.closeGreeting(id));
    this.#drafts.delete(id);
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
    let page = await client.listGreetings();
    const all = [...page.greetings];
    for (let read = 1; page.next && read < this.#pages; read++) {
      page = await client.listGreetings(page.next);
      all.push(...page.greetings);
    }
    this.#announce(all);
    this.#listed = all;
    this.more = Boolean(page.next);
    this.rules = { match_share: page.match_share, replies: page.replies };
  }

  /** Like a notification, this omits the text. @param {Greeting[]} all */
  #announce(all) {
    const before = new Map(this.#listed.map((greeting) => [greeting.id, greeting]));
    const fresh = all.filter((greeting) => countReceived(greeting) > countReceived(before.get(greeting.id)) && this.isUnread(greeting));
    if (fresh.length === 0) return;
    const [first] = fresh;
    const one = `${aliasOf(first)} sent you a ${first.messages.length > 1 ? "message" : "greeting"}.`;
    const inView = Boolean(document.getElementById("strangers"));
    this.#live.emit("say", fresh.length > 1 ? `${fresh.length} greetings have new messages.` : one, { more: "Answer in Discover", quiet: inView });
  }
}
