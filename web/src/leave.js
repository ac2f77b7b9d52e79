// The one action that ends Discover, and with it the shares with matches.
import { useState } from "preact/hooks";
import { Confirmation } from "./confirm.js";
import { destructive } from "./destructive.js";
import { aliasOf } from "./discovery.js";
import { html } from "./html.js";
import { namesOf } from "./match.js";
import { isMatch, lastingMatches } from "./matchshare.js";

/** @import { Pin } from "./pin.js" */
/** @import { Live } from "./types.js" */

/**
 * Whether the user's position has a use besides Discover and its matches.
 * @param {Live} live
 */
function locationHasOtherUse(live) {
  const { rooms, sosCalls } = live.client;
  const { friends } = live.mine;
  if (!friends || rooms.size > 0 || sosCalls.has(live.me.user)) return true;
  return [...friends.keys()].some((user) => !isMatch(live, user));
}

/** It asks only if a share or a follow link would outlast Discover, or a greeting would be withdrawn. @param {{live: Live, pin: Pin, links: {active: {id: string, until: number}[], end: (id: string) => Promise<void>}}} props */
export function LeaveButton({ live, pin, links }) {
  const [asking, setAsking] = useState(false);
  const { pool } = live.client.strangers;
  const [verb, what] = pool ? ["Leave", pool] : ["Stop", "Discover"];
  const lasting = lastingMatches(live);
  // An acceptance would reveal the user's name after the event.
  const greeted = pool ? live.greetings.acceptable.map(aliasOf) : [];
  const { active } = links;
  const shares = lasting.length > 0 || active.length > 0;
  /** @param {boolean} keep whether the lasting shares and the links stay */
  const leave = (keep) => {
    document.getElementById("panel")?.focus(); // the pressed button disappears
    live.discovery.keepsShares = keep;
    live.awake().leaveStrangers({ end_matches: !keep }).catch((error) => live.choices.report(error));
    if (pool) live.greetings.withdrawAll();
    if (keep) return;
    const user = lasting.length === 1 ? lasting[0] : undefined;
    if (lasting.length > 0) live.set({ parting: { user, name: namesOf(live, lasting), hidesInRooms: true } });
    for (const { id } of active) void links.end(id);
    if (live.client.rooms.size === 0) live.set({ parting: undefined }); // it would name only the links that are ending
    if (pool && !locationHasOtherUse(live)) pin.stop();
  };
  const confirmation = () => {
    const linksUntil = active.length > 0 ? live.discovery.clock(Math.max(...active.map(({ until }) => until))) : "";
    const facts = { pool, matches: namesOf(live, lasting), links: active.length, linksUntil, greeted };
    const keep = shares && html`<button id="leave-keep" onClick=${() => leave(true)}>${verb}, but keep sharing</button>`;
    return html`<${Confirmation} what=${destructive.leaveDiscover(facts)} alternative=${keep} onConfirm=${() => leave(false)} onClose=${() => setAsking(false)} />`;
  };
  return html`<button class="plain leave" onClick=${() => (shares || greeted.length > 0 ? setAsking(true) : leave(false))}>${verb}<span class="hidden"> ${what}</span></button>
    ${asking && confirmation()}`;
}
