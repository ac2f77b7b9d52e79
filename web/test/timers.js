/**
 * Replaces setTimeout and clearTimeout until the test ends. The mock timers of Node.js 18
 * are no substitute: they can fire a timer that has been cleared.
 * @param {import("node:test").TestContext} t
 * @returns {(ms: number) => void} advances the time and runs the timers that become due
 */
export function fakeTimers(t) {
  /** @type {Set<{at: number, callback: () => void}>} */
  const pending = new Set();
  let now = 0;
  t.mock.method(globalThis, "setTimeout", (/** @type {() => void} */ callback, ms = 0) => {
    const timer = { at: now + ms, callback };
    pending.add(timer);
    return timer;
  });
  t.mock.method(globalThis, "clearTimeout", pending.delete.bind(pending));
  return (ms) => {
    const end = now + ms;
    for (;;) {
      const [next] = [...pending].sort((a, b) => a.at - b.at);
      now = Math.min(next?.at ?? end, end);
      if (!next || next.at > end) return;
      pending.delete(next);
      next.callback();
    }
  };
}
