// The user's protective choices that the server has not confirmed, and what became of them.
// The SDK's outbox stores and resends them.
import { messageOf } from "./api.js";

/** @import { Live } from "./types.js" */
/** @typedef {{type: string, op?: string, user?: string, room?: string, link?: string, mode?: string, until?: number, then?: string}} Message */
/** @typedef {{key: string, message: Message, made: number}} Choice */
/** @typedef {Choice & {state: string, error?: Error & {code?: string}}} Outcome */

/** A choice that is confirmed within this time shows no warning, in ms. */
const graceMs = 1500;
/** How many refusals are kept until the user dismisses them. */
const mostRefused = 3;
/** More choices than this are counted rather than named. */
const mostNamed = 3;

/** @param {Choice} choice */
const isOverdue = ({ made }) => Math.abs(Date.now() - made) >= graceMs; // the clock may have been set back

/** Whether a message sets the share with one friend, or with "" for everyone. @param {Message} message @param {string} user */
export const isShare = (message, user) => message.type === "share" && (message.user ?? "") === user;

/** Whether a follow link is over, even if it had already expired or ended. @param {Outcome} outcome */
export function hasEndedLink({ message, state, error }) {
  if (message.type !== "link") return false;
  return state === "confirmed" || error?.code === "not_found";
}

export class Choices {
  /** @type {{key: string, message: Message, error?: Error}[]} */
  refused = [];
  /** The users whose waiting removal only withdraws a friend request. @type {Set<string>} */
  #withdrawn = new Set();
  #live;

  /** @param {Live} live */
  constructor(live) {
    this.#live = live;
  }

  /** Oldest first. @returns {readonly Choice[]} */
  get waiting() {
    return this.#live.client.choices;
  }

  /** The messages that have waited long enough for a warning. The page redraws every second. */
  get overdue() {
    return this.waiting.filter(isOverdue).map(({ message }) => message);
  }

  /** The waiting shares for that user, as in isShare. @param {string} user */
  shares(user) {
    return this.waiting.map(({ message }) => message).filter((message) => isShare(message, user));
  }

  /** Names choices, for the middle of a sentence. @param {Message[]} messages */
  describe(messages) {
    const all = [...new Set(messages.map((message) => this.#name(message)))];
    return all.slice(0, mostNamed).join(", ") + (all.length > mostNamed ? ` and ${all.length - mostNamed} more` : "");
  }

  /** Shows the error of a call, unless its choice is shown as waiting or refused. @param {Error & {waiting?: boolean, code?: string}} error */
  report(error) {
    if (error.waiting || error.code === "cancelled" || this.refused.some((choice) => choice.error === error)) return;
    this.#live.emit("say", messageOf(error));
  }

  dismiss() {
    this.refused = [];
    this.#live.emit("change");
  }

  onChange() {
    // The server may send the new list of friends before its answer.
    for (const { message: { op, user = "" } } of this.waiting) if (op === "remove" && this.#live.mine.asked?.has(user)) this.#withdrawn.add(user);
    this.#live.emit("change");
  }

  /** @param {Outcome} outcome */
  onOutcome(outcome) {
    const { state, message } = outcome;
    if (hasEndedLink(outcome)) this.#live.emit("say", "The link has ended.");
    else if (state === "refused") this.refused = [...this.refused, outcome].slice(-mostRefused);
    else if (state === "confirmed") this.#announce(outcome);
    if (message.op === "remove") this.#withdrawn.delete(message.user ?? "");
    this.#live.emit("change");
  }

  /** @param {Choice} choice */
  #announce(choice) {
    const live = this.#live;
    const { type, op, user, mode, until } = choice.message;
    if (type === "sos" || (mode === "none" && !user && live.link.state === "open")) return; // announced when the server's state changes
    if (type === "friend" && user) {
      const name = live.nameOf(user);
      live.gone.delete(user);
      live.emit("say", op === "block" ? `${name} is blocked.` : this.#withdrawn.has(user) ? `Friend request to ${name} cancelled.` : `${name} is no longer your friend.`);
    } else if (user && mode === "none" && !until) {
      live.emit("say", `Your location is hidden from ${live.nameOf(user)}.`, { user });
    } else if (isOverdue(choice) || op === "position") {
      live.emit("say", `The server has confirmed ${this.#name(choice.message)}.`);
    }
  }

  /** @param {Message} message */
  #name({ type, op, user, room = "", mode, until }) {
    const who = user ? this.#live.nameOf(user) : type === "share" ? "everyone" : "a stranger";
    switch (type) {
      case "share":
        if (mode === "exact") return `a time limit on sharing with ${who}`;
        return `${mode === "none" ? "hiding from" : "sharing only your area with"} ${who}${until ? " for a limited time" : ""}`;
      case "friend":
        return op === "block" ? `blocking ${who}` : this.#withdrawn.has(user ?? "") ? `cancelling your request to ${who}` : `removing ${who}`;
      case "strangers":
        return "hiding from strangers";
      case "link":
        return "ending a live link";
      case "room":
        return `${op === "position" ? "hiding your location in" : "leaving"} ${this.#live.client.rooms.get(room)?.name || "a room"}`;
      default:
        return "your SOS";
    }
  }
}
