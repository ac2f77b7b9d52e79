// The server's list of the user's browsers and topics, and the warning when one is failing.
import { useEffect, useRef, useState } from "preact/hooks";
import { Confirm } from "./confirm.js";
import { useRequest } from "./controls.js";
import { timeText } from "./days.js";
import { destructive } from "./destructive.js";
import { html } from "./html.js";

/** @import { Live } from "./types.js" */
/** @typedef {{id: string, kind: "web" | "ntfy", host: string, created: number, failing?: {since: number, status: number}}} Subscription */
/** @typedef {ReturnType<typeof useSubscriptions>} Listing */

const refreshMs = 60_000;
/** When the list is read after a test. The server waits 15 s for a response. */
const afterTestMs = [1500, 5000, 17_000];

/** `all` is undefined until it is known. @param {Live} live @param {boolean} accepted */
export function useSubscriptions(live, accepted) {
  const [all, setAll] = useState(/** @type {Subscription[] | undefined} */ (undefined));
  const [tested, setTested] = useState(0);
  const latest = useRef(0);
  /** After a failure the last list stays. @returns {Promise<Subscription[] | undefined>} */
  const read = async () => {
    const mine = ++latest.current;
    const { subscriptions } = await live.call("GET", "me/push").then((response) => response.json()).catch(() => ({}));
    if (subscriptions && mine === latest.current) setAll(subscriptions);
    return subscriptions;
  };
  const refresh = () => void (!document.hidden && live.link.state === "open" && read());
  useEffect(() => {
    if (!accepted) return undefined;
    const timer = setInterval(refresh, refreshMs);
    document.addEventListener("visibilitychange", refresh);
    return () => (clearInterval(timer), document.removeEventListener("visibilitychange", refresh));
  }, [accepted]);
  useEffect(() => {
    const timers = tested ? afterTestMs.map((ms) => setTimeout(refresh, ms)) : [];
    return () => timers.forEach(clearTimeout);
  }, [tested]);
  const test = async () => {
    await live.call("POST", "me/push/test");
    setTested((n) => n + 1);
  };
  return { all, read, test };
}

/** @param {Live} live @param {string} id @param {AbortSignal} [signal] */
export async function endSubscription(live, id, signal) {
  await live.call("DELETE", `me/push/${encodeURIComponent(id)}`, { signal }).catch((error) => {
    if (error.status !== 404) throw error;
  });
}

/** @param {Subscription} subscription @param {number} now */
function failureText({ kind, host, failing }, now) {
  if (!failing) return "";
  const { since, status } = failing;
  const cause = status === 0 ? "does not respond" : status === 429 ? "is limiting this server’s messages"
    : status !== 401 && status !== 403 ? `answers with status ${status}`
    : kind === "ntfy" ? "refuses the access code, or needs one" : "refuses the messages. Turn notifications off and on again in that browser";
  return `Failing since ${timeText(since, now)}: ${host} ${cause}.`;
}

/** @param {{live: Live, listing: Listing, onReview: () => void}} props */
export function Failing({ live, listing, onReview }) {
  const failing = listing.all?.filter((s) => s.failing) ?? [];
  if (failing.length === 0) return null;
  return html`<div class="card stack" id="push-failing">
    <p role="alert"><b>Some notifications are not arriving, so you may not be told of an SOS while Kith is closed.</b></p>
    ${failing.map((s) => html`<p class="sub" key=${s.id}>${failureText(s, live.now())}</p>`)}
    <div class="buttons"><button class="primary" onClick=${onReview}>Review notifications</button></div></div>`;
}

/** @param {{live: Live, listing: Listing, here?: string, onEnd: (id: string) => Promise<void>}} props here is the id of this browser's subscription */
export function Subscriptions({ live, listing, here, onEnd }) {
  const { error, run } = useRequest();
  /** The row disappears, so the focus moves to the heading. @param {string} id */
  const end = (id) => run(async () => {
    await onEnd(id);
    await listing.read();
    document.getElementById("notifications-title")?.focus();
  });
  return html`<div id="subscriptions"><ul class="rows" aria-label="Where notifications go">${listing.all?.map((s) => {
    const name = s.kind === "ntfy" ? "ntfy app" : s.id === here ? "This browser" : "Another browser";
    const renews = s.kind === "web" && s.id !== here;
    return html`<li class="row asked" key=${s.id}>
      <span class="who"><span class="name">${name}</span><span class="sub">${s.host} · added ${timeText(s.created, live.now())}</span>
        ${s.failing && html`<span class="sub dropped">${failureText(s, live.now())}</span>`}</span>
      <${Confirm} label="End" subject=${`notifications through ${s.host}`} what=${destructive.endSubscription({ name, host: s.host, renews })} onConfirm=${() => end(s.id)} /></li>`;
  })}</ul><p class="hint wrong" role="alert">${error}</p></div>`;
}
