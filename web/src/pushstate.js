// What the page and the service worker share. A worker has no localStorage, and keeps no variables.

const address = "./state";

/** @typedef {{token?: string, key?: string, sos?: Record<string, {ts: number, payload: string}>}} State */

const open = () => caches.open("kith-push");

/** @returns {Promise<State>} */
export async function readState() {
  try {
    return (await (await (await open()).match(address))?.json()) ?? {};
  } catch {
    return {};
  }
}

/** Notifications still work without storage, so a failure is ignored. @param {State} changes */
export async function changeState(changes) {
  try {
    await (await open()).put(address, new Response(JSON.stringify({ ...(await readState()), ...changes })));
  } catch {
    // Storage may be full, or blocked.
  }
}
