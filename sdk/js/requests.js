// @ts-check
// Requests that wait for a connection, or for the server's answer.

const MOST_REQUESTS = 64;

/** @type {[string, string]} */
export const NOT_CONNECTED = ["not_connected", "The client is not connected. The request was not sent."];

/**
 * @typedef {object} Request
 * @property {(answer: unknown) => void} resolve
 * @property {(error: Error) => void} reject
 * @property {unknown} [timer]
 * @property {boolean} ordered It waits for the choices that were made before it.
 * @property {((id: string) => void) | undefined} send Present until the request is sent.
 */

export class Requests {
  /** @type {Map<string, Request>} */
  #waiting = new Map();
  #lastID = 0;
  #started = false;
  #released = false;
  #upTo = 0; // the last queued request that may be sent
  #clock;
  #times;
  #error;

  /**
   * @param {import("./kith.js").Clock} clock
   * @param {{connect: number, request: number}} times Milliseconds to wait for a connection, and for an answer.
   * @param {(code: string, message: string) => Error} error Makes a temporary error.
   */
  constructor(clock, times, error) {
    this.#clock = clock;
    this.#times = times;
    this.#error = error;
  }

  /** Whether the queued requests have been sent on the current connection. */
  get released() {
    return this.#released;
  }

  get started() {
    return this.#started;
  }

  /** Whether a request has not been sent yet. */
  get queued() {
    return [...this.#waiting.values()].some(({ send }) => send !== undefined);
  }

  /** The number of the last request. */
  get last() {
    return this.#lastID;
  }

  /**
   * Sends a request now, ahead of the queued ones.
   * @param {(id: string) => void} send Sends the request under this id.
   */
  ask(send) {
    return this.#add(send, true, false);
  }

  /**
   * Sends a request now, or queues it until release().
   * @param {(id: string) => void} send
   * @param {boolean} [ordered]
   */
  queue(send, ordered = true) {
    if (!this.#started) return Promise.reject(this.#error("not_connected", "The client is not running. Call start() first."));
    return this.#add(send, this.#released && (!ordered || this.#lastID < this.#upTo), ordered);
  }

  /** Waits for a connection, within the same limits as a request. @param {boolean} [ordered] Also for the earlier choices. */
  connection(ordered = false) {
    return this.queue((id) => this.settle(id, undefined), ordered);
  }

  /** The client is started: requests may be queued. */
  start() {
    this.#started = true;
  }

  /** The client is closed: rejects all requests until start(). */
  stop() {
    this.#started = false;
    for (const id of this.#waiting.keys()) this.settle(id, this.#error(...NOT_CONNECTED));
  }

  /** A connection is ready: sends the queued requests in order. @param {number} upTo Later ones keep waiting. */
  release(upTo) {
    this.#released = true;
    this.#upTo = upTo;
    for (const [id, request] of this.#waiting) if (!request.ordered || Number(id) <= upTo) this.#send(id, request);
  }

  /** Rejects the queued requests that had to precede a choice. @param {number} upTo */
  overtake(upTo) {
    for (const [id, { ordered }] of this.#waiting) if (ordered && Number(id) <= upTo) this.settle(id, this.#error(...NOT_CONNECTED));
  }

  /** The connection has ended: rejects the requests that were sent, and queues new ones. */
  interrupt() {
    this.#released = false;
    const error = this.#error("not_connected", "The connection was lost. The request may or may not have succeeded.");
    for (const [id, { send }] of this.#waiting) if (send === undefined) this.settle(id, error);
  }

  /**
   * Settles a request, and returns whether there is one.
   * @param {string} id
   * @param {Error | undefined} error
   * @param {unknown} [answer]
   */
  settle(id, error, answer) {
    const request = this.#waiting.get(id);
    if (request === undefined) return false;
    this.#waiting.delete(id);
    this.#clock.clearTimeout(request.timer);
    if (error === undefined) request.resolve(answer);
    else request.reject(error);
    return true;
  }

  /**
   * @param {(id: string) => void} send
   * @param {boolean} now
   * @param {boolean} ordered
   */
  #add(send, now, ordered) {
    return new Promise((resolve, reject) => {
      // A full queue must not keep the client from rejoining its rooms or renewing its token.
      const most = now && !ordered ? 2 * MOST_REQUESTS : MOST_REQUESTS;
      if (this.#waiting.size >= most) throw this.#error("too_many", "Too many requests are pending.");
      const id = String(++this.#lastID);
      /** @type {Request} */
      const request = { resolve, reject, send, ordered };
      this.#waiting.set(id, request);
      if (now) return this.#send(id, request);
      const late = () => this.settle(id, this.#error("not_connected", "Could not connect to the server. The request was not sent."));
      request.timer = this.#clock.setTimeout(late, this.#times.connect);
    });
  }

  /**
   * @param {string} id
   * @param {Request} request
   */
  #send(id, request) {
    const { send } = request;
    if (send === undefined) return;
    request.send = undefined;
    this.#clock.clearTimeout(request.timer);
    const late = () => this.settle(id, this.#error("timeout", "The server did not answer in time."));
    request.timer = this.#clock.setTimeout(late, this.#times.request);
    try {
      send(id);
    } catch (error) {
      this.settle(id, /** @type {Error} */ (error));
    }
  }
}
