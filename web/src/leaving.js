// Signing out, and deleting one's track or account.
import { useState } from "preact/hooks";
import { APIError, call, messageOf } from "./api.js";
import { Confirm, Confirmation } from "./confirm.js";
import { useRequest } from "./controls.js";
import { destructive } from "./destructive.js";
import { html } from "./html.js";
import { useTicks } from "./introductions.js";
import { isKey } from "./session.js";

/** @import { Live } from "./types.js" */

const listMs = 10_000;

/** The tracking apps of a user who is about to be signed out. @param {() => Promise<string>} token @param {string} legend */
export function useApps(token, legend) {
  const [names, setNames] = useState(/** @type {string[] | null} */ ([]));
  const [chosen, ticks] = useTicks((names ?? []).map((user) => ({ user })), true, legend);
  /** Resolves with whether there may be any. */
  const read = async () => {
    try {
      /** @type {{devices: import("./devices.js").Device[]}} */
      const { devices } = await (await call("GET", "me/devices", { token: await token(), signal: AbortSignal.timeout(listMs) })).json();
      const apps = devices.filter(({ kind }) => kind === "app").map(({ device }) => device);
      setNames(apps);
      return apps.length > 0;
    } catch {
      setNames(null);
      return true;
    }
  };
  const disconnect = async () => {
    for (const name of chosen) {
      await call("DELETE", `me/devices/${encodeURIComponent(name)}`, { token: await token() }).catch((error) => {
        if (!(error instanceof APIError && error.status === 404)) throw new Error(`“${name}” could not be disconnected. ${messageOf(error)}`);
      });
    }
  };
  const list = names ? ticks : html`<p class="wrong">Kith could not check for tracking apps. Any that are connected will keep sharing their location.</p>`;
  return { read, disconnect, list };
}

/** @param {{live: Live, onLeave: () => Promise<void>}} props */
export function SignOut({ live, onLeave }) {
  const [open, setOpen] = useState(false);
  const { busy, error, run } = useRequest();
  const apps = useApps(() => live.freshToken(), "Tracking apps keep sharing your location after you sign out. Disconnect these:");
  const label = live.me.kept ? "Sign out" : "Switch user";
  const unsent = [live.choices.describe(live.choices.waiting.map(({ message }) => message)), live.unsent.describe()].filter(Boolean).join(", ");
  const hasKey = isKey(live.me.token);
  const ask = () => busy || run(async () => {
    const hasApps = !live.me.guest && (await apps.read());
    const needsAsking = hasApps || unsent || hasKey || live.me.guest;
    return needsAsking ? setOpen(true) : onLeave();
  });
  const confirm = () => run(async () => {
    await apps.disconnect();
    await onLeave();
  });
  return html`<button id="sign-out" aria-busy=${busy} onClick=${ask}>${label}</button>
    ${error && html`<p class="wrong" role="alert">You are still signed in. ${error}</p>`}
    ${open && live.me.guest && html`<${Confirmation} what=${destructive.endGuestVisit({ label, unsent })} onConfirm=${confirm} onClose=${() => setOpen(false)} />`}
    ${open && !live.me.guest && html`<${Confirmation} what=${destructive.signOut({ label, unsent, hasKey })} onConfirm=${confirm} onClose=${() => setOpen(false)}>${apps.list}<//>`}`;
}

/** @param {{live: Live, onErased: () => Promise<void>}} props */
export function MyData({ live, onErased }) {
  const { busy, error, run } = useRequest();
  const [done, setDone] = useState("");
  const deleteTrack = () => run(async () => {
    await live.call("DELETE", "history?from=1970-01-02&to=9999-01-01"); // a device's clock may have been ahead
    setDone("Your track has been deleted.");
  });
  const deleteAccount = () => run(async () => {
    await live.client.close(); // reconnecting with a token would create the account again
    try {
      await live.call("DELETE", "me");
    } catch (failure) {
      live.client.start();
      throw failure;
    }
    await onErased();
  });
  return html`<section id="my-data" aria-labelledby="my-data-title"><h2 class="section" id="my-data-title">Your data</h2>
    <div class="buttons">
      <${Confirm} label="Delete my track" what=${destructive.deleteTrack()} onConfirm=${deleteTrack} />
      <${Confirm} label="Delete my account" what=${destructive.deleteAccount()} onConfirm=${deleteAccount} /></div>
    <p class="hint ${error && "wrong"}" role="status">${busy ? "Deleting…" : error || done}</p></section>`;
}
