// The methods of KithClient that only send a command and return its answer.

import { newReplyKey, sendReply } from "./replies.js";

/** @import { FollowLink, GreetingsPage, NewFollowLink, Offer, OptIn, Place, Share, StrangerBlock, StrangersPage } from "./kith.js" */
/**
 * @typedef {object} Transport
 * @property {(message: object) => Promise<{friends: number, reachable?: number}>} request sends a frame, and resolves with its `ok`
 * @property {(method: string, path: string[] | string, body?: object, ordered?: boolean) => Promise<Response>} call makes an HTTP
 *   request. The path is segments below /v1/me, or an encoded string below /v1. An `ordered` request waits for the earlier choices.
 * @property {(ms: number) => Promise<void>} pause
 */

export class Commands {
  #request;
  #call;
  #pause;

  /** @param {Transport} transport */
  constructor({ request, call, pause }) {
    this.#request = request;
    this.#call = call;
    this.#pause = pause;
  }

  /** Changes how the user is shown to others; "" = none, absent = as it is. @param {{name?: string, color?: string}} card */
  async setCard({ name, color }) {
    await this.#call("PUT", [], { name, color });
  }

  /** @param {string} op @param {string} user */
  async friend(op, user) {
    await this.#request({ type: "friend", op, user });
  }

  /** Shows strangers nearby to the user, and the user to them, for a time. @param {OptIn} [options] */
  async meetStrangers({ for_s, name, card, linger, pool } = {}) {
    await this.#request({ type: "strangers", on: true, for_s, name, card, linger, pool });
  }

  /** @param {{end_matches?: boolean}} [options] */
  async leaveStrangers({ end_matches } = {}) {
    await this.#request({ type: "strangers", on: false, ...(end_matches && { end_matches }) });
  }

  /** @param {string} [cursor] @returns {Promise<StrangersPage>} */
  async listStrangers(cursor) {
    return (await this.#call("GET", cursor ? `strangers?cursor=${encodeURIComponent(cursor)}` : "strangers")).json();
  }

  /** @param {string} id @param {string} [text] */
  async greetStranger(id, text) {
    await this.#call("POST", `strangers/${encodeURIComponent(id)}/greet`, { text }, true);
  }

  /** @param {string} [cursor] @returns {Promise<GreetingsPage>} */
  async listGreetings(cursor) {
    return (await this.#call("GET", cursor ? `me/greetings?cursor=${encodeURIComponent(cursor)}` : ["greetings"])).json();
  }

  /** @param {string} id @param {string} text */
  async replyToGreeting(id, text, key = "") {
    const body = { text, key: key || newReplyKey() };
    await sendReply(() => this.#call("POST", ["greetings", id, "reply"], body, true), this.#pause);
  }

  /** @param {string} id */
  async acceptGreeting(id) {
    await this.greetStranger(id);
  }

  /** @param {string} id */
  async closeGreeting(id) {
    await this.#call("DELETE", ["greetings", id]);
  }

  /** @param {string} id @param {string} reason */
  async reportStranger(id, reason) {
    await this.#call("POST", `strangers/${encodeURIComponent(id)}/report`, { reason }, true);
  }

  /** @returns {Promise<StrangerBlock[]>} */
  async strangerBlocks() {
    return (await (await this.#call("GET", ["strangers", "blocks"], undefined, true)).json()).blocks;
  }

  /** @param {string} id */
  async unblockStranger(id) {
    await this.#call("DELETE", ["strangers", "blocks", id], undefined, true);
  }

  /** Asks a stranger to be friends, or blocks them. @param {"request" | "block"} op @param {string} id */
  async stranger(op, id) {
    await this.#request({ type: "friend", op, stranger: id });
  }

  /** @param {Share & {user?: string}} share */
  async share({ user, mode, until, then }) {
    await this.#request({ type: "share", user, mode, until, then });
  }

  /** Starts or ends the user's SOS. Resolves with the number of friends who are told. @param {boolean} on */
  async sos(on) {
    return (await this.#request({ type: "sos", on })).friends;
  }

  /** Starts the user's SOS, or notifies friends of it again. */
  async sendSOS() {
    const { friends, reachable } = await this.#request({ type: "sos", on: true });
    return { friends, reachable };
  }

  /** Tells a friend that the user has seen their SOS. @param {string} user */
  async markSOSSeen(user) {
    await this.#call("PUT", ["sos", "seen", user]);
  }

  /** Makes this the device whose position counts. */
  async takeLead() {
    await this.#request({ type: "lead" });
  }

  /** Creates a follow link. @param {{for_s?: number, name?: string}} [options] @returns {Promise<NewFollowLink>} */
  async createLink({ for_s, name } = {}) {
    return (await this.#call("POST", ["links"], { for_s, name }, true)).json();
  }

  /** @returns {Promise<FollowLink[]>} */
  async links() {
    return (await (await this.#call("GET", ["links"])).json()).links;
  }

  /** @param {string} id */
  async endLink(id) {
    await this.#request({ type: "link", op: "end", link: id });
  }

  /** @returns {Promise<{places: Place[], offers: Offer[]}>} */
  async places() {
    return (await this.#call("GET", ["places"])).json();
  }

  /** @param {Place} place */
  async putPlace({ id, name, lat, lng, radius_m }) {
    await this.#call("PUT", ["places", id], { name, lat, lng, radius_m });
  }

  /** Offers one of the user's places to a friend, or withdraws the offer. @param {string} place @param {string} user */
  async offerPlace(place, user, on = true) {
    await this.#call(on ? "PUT" : "DELETE", ["places", place, "offers", user]);
  }

  /** @param {string} id @returns {Promise<Place>} */
  async acceptOffer(id) {
    return (await this.#call("POST", ["offers", id, "accept"])).json();
  }

  /** @param {string} id */
  async declineOffer(id) {
    await this.#call("DELETE", ["offers", id]);
  }
}
