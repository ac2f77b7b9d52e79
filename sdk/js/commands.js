// The methods of KithClient that only send a command and return its answer.

/** @import { Offer, Place, Share } from "./kith.js" */
/**
 * @typedef {object} Transport
 * @property {(message: object) => Promise<{friends: number, reachable?: number}>} request sends a frame, and resolves with its `ok`
 * @property {(method: string, path: string[], body?: object) => Promise<Response>} call makes a request below /v1/me
 */

export class Commands {
  #request;
  #call;

  /** @param {Transport} transport */
  constructor({ request, call }) {
    this.#request = request;
    this.#call = call;
  }

  /** Changes how the user is shown to others; "" = none, absent = as it is. @param {{name?: string, color?: string}} card */
  async setCard({ name, color }) {
    await this.#call("PUT", [], { name, color });
  }

  /** @param {string} op @param {string} user */
  async friend(op, user) {
    await this.#request({ type: "friend", op, user });
  }

  /** Shows strangers nearby to the user, and the user to them, for a time. @param {{for_s?: number, name?: string}} [options] */
  async meetStrangers({ for_s, name } = {}) {
    await this.#request({ type: "strangers", on: true, for_s, name });
  }

  async leaveStrangers() {
    await this.#request({ type: "strangers", on: false });
  }

  /** Asks a stranger to be friends, or blocks them for good. @param {"request" | "block"} op @param {string} id */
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
