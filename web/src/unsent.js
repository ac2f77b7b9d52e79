// The calls about strangers that the server has not confirmed. They outlast a reload, and are repeated.
import { newReplyKey } from "../../sdk/js/replies.js";
import { messageOf } from "./api.js";

/** @import { Live } from "./types.js" */
/**
 * @typedef {object} Call
 * @property {"reply" | "report" | "withdrawal"} kind
 * @property {string} id Calls with the same id are made in order.
 * @property {string} text
 * @property {string} [name] The other person.
 * @property {number} [before] A withdrawal covers the greetings sent until this time.
 */
/** @typedef {Call & {key: string, refusal?: string}} Item The server stores a reply once for each key. */

const most = 50;
const retryMs = 10_000;

/** Whether a call may succeed later. An error without a code is one of fetch. @param {any} error */
export const isTemporary = (error) => typeof error.code !== "string" || error.code === "not_connected" || Boolean(error.temporary);

export class Unsent {
  /** Whether a call has failed in the last attempt. */
  #failed = false;
  #sending = false;
  #outdated = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry;
  #live;

  /** @param {Live} live */
  constructor(live) {
    this.#live = live;
    live.on("connected", () => this.send());
  }

  /** Oldest first. @returns {Item[]} */
  get all() {
    return this.#live.personal.get("unsent") ?? [];
  }

  /** Whether the calls wait for more than the server's answer. */
  get delayed() {
    return this.#failed || this.#live.link.state !== "open" || this.#live.cutOff;
  }

  /** Names the calls that still wait, for the middle of a sentence. */
  describe() {
    const waiting = this.all.filter(({ refusal }) => !refusal);
    const replies = waiting.filter(({ kind }) => kind === "reply").length;
    const parts = [replies > 0 && (replies === 1 ? "1 message" : `${replies} messages`)];
    if (waiting.some(({ kind }) => kind === "withdrawal")) parts.push("the withdrawal of your greetings");
    for (const { kind, name } of waiting) if (kind === "report") parts.push(`your report about ${name}`);
    return parts.filter(Boolean).join(", ");
  }

  /** @param {Call} call */
  add(call) {
    const isFull = this.all.filter(({ kind }) => kind === call.kind).length >= most;
    if (isFull) throw new Error("Too many messages are waiting. Try again when they are sent.");
    this.#store([...this.all, { ...call, key: newReplyKey() }]);
    this.#live.awake();
    void this.send();
  }

  /** @param {(item: Item) => boolean} matches */
  discard(matches) {
    this.#store(this.all.filter((item) => !matches(item)));
  }

  /** Makes the waiting calls. Calls of this during an attempt cause one more. */
  async send() {
    this.#outdated = true;
    if (this.#sending) return;
    this.#sending = true;
    clearTimeout(this.#retry);
    const isOpen = () => this.#live.client.state === "open"; // otherwise the next connection sends them
    while (this.#outdated && isOpen()) {
      this.#outdated = false;
      const stuck = new Set();
      for (const { key } of this.all) {
        const item = this.all.find((one) => one.key === key); // it may have been discarded meanwhile
        if (!item || item.refusal || stuck.has(item.id)) continue;
        if (!(await this.#settle(item))) stuck.add(item.id);
      }
      this.#failed = stuck.size > 0;
    }
    this.#sending = false;
    if (this.#failed && isOpen()) this.#retry = setTimeout(() => this.send(), retryMs);
  }

  /** Returns false if the call must be repeated. @param {Item} item */
  async #settle(item) {
    try {
      await this.#make(item);
      this.discard(({ key }) => key === item.key);
    } catch (error) {
      if (isTemporary(error)) return false;
      this.#store(this.all.map((one) => (one.key === item.key ? { ...one, refusal: messageOf(error) } : one)));
    }
    return true;
  }

  /** @param {Item} item */
  async #make(item) {
    const { client, discovery, greetings } = this.#live;
    if (item.kind === "withdrawal") return greetings.withdrawUntil(item.before ?? 0);
    if (item.kind === "report") return discovery.reportLate(item.id, item.text);
    await client.replyToGreeting(item.id, item.text, item.key);
    await greetings.read(); // so that the message does not leave the screen in between
  }

  /** @param {Item[]} items */
  #store(items) {
    this.#live.personal.set("unsent", items);
    this.#live.emit("change");
  }
}
