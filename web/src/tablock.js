// The tabs of a browser are one device, so the server connects only the latest of them. That tab
// holds a lock, which the browser passes on when the tab closes or crashes.

export class TabLock {
  #name;
  #onFree;
  /** Ends this tab's hold of the lock, or its wait for it. @type {AbortController | undefined} */
  #claim;
  #holds = false;

  /** @param {string} user @param {() => void} onFree Called when the tab that has followed this one is gone. */
  constructor(user, onFree) {
    this.#name = `kith.connection.${user}`;
    this.#onFree = onFree;
  }

  /** Says that this tab is connected. */
  take() {
    if (!this.#holds) this.#request(true);
  }

  release() {
    this.#claim?.abort();
    this.#holds = false;
  }

  /** @param {boolean} steal */
  #request(steal) {
    this.release();
    const { signal } = (this.#claim = new AbortController());
    const hold = async () => {
      if (signal.aborted) return;
      const released = new Promise((resolve) => signal.addEventListener("abort", resolve));
      this.#holds = true;
      if (!steal) this.#onFree();
      await released;
    };
    // A page that is not served securely has no locks.
    navigator.locks?.request(this.#name, steal ? { steal } : { signal }, hold).catch((/** @type {Error} */ error) => {
      const stolen = error.name === "AbortError" && !signal.aborted;
      if (stolen) this.#request(false);
    });
  }
}
