// @ts-check
// Requests that wait for the server's answer.

const MOST_REQUESTS = 64;

export class Requests {
  /** @type {Map<string, {resolve: (answer: unknown) => void, reject: (error: Error) => void, timer: unknown}>} */
  #waiting = new Map();
  #lastID = 0;
  #clock;
  #timeout;
  #error;

  /**
   * @param {import("./kith.js").Clock} clock
   * @param {number} timeout Milliseconds.
   * @param {(code: string, message: string) => Error} error Makes a temporary error.
   */
  constructor(clock, timeout, error) {
    this.#clock = clock;
    this.#timeout = timeout;
    this.#error = error;
  }

  /** @param {(id: string) => void} send Sends the request under this id. */
  ask(send) {
    return new Promise((resolve, reject) => {
      if (this.#waiting.size >= MOST_REQUESTS) throw this.#error("too_many", "Too many requests wait for their answer.");
      const id = String(++this.#lastID);
      const late = () => this.settle(id, this.#error("timeout", "The server did not answer in time."));
      this.#waiting.set(id, { resolve, reject, timer: this.#clock.setTimeout(late, this.#timeout) });
      send(id);
    });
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

  /** @param {Error} error */
  rejectAll(error) {
    for (const id of [...this.#waiting.keys()]) this.settle(id, error);
  }
}
