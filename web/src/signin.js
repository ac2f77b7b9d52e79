// The screen behind an invite link. Only the click uses the invite up, so link previews do not.
import { useEffect, useState } from "preact/hooks";
import { useRequest } from "./controls.js";
import { html } from "./html.js";
import { useTicks } from "./introductions.js";
import { useApps } from "./leaving.js";
import { preview, redeem } from "./session.js";
import { Card } from "./who.js";

/**
 * @param {object} props
 * @param {string} props.invite
 * @param {{user: string, name: string, token: string, guest?: boolean} | null} props.before who is signed in now
 * @param {(me: import("./session.js").Session) => void} props.onDone
 * @param {() => void} props.onCancel
 */
export function SignIn({ invite, before, onDone, onCancel }) {
  const [invited, setInvited] = useState(/** @type {import("./session.js").Preview | null} */ (null));
  const [introduce, ticks] = useTicks(invited?.introduce ?? [], true, "Also send a friend request to these people. Each sees your location only after accepting it.");
  const { run, busy, error, status } = useRequest();
  const apps = useApps(async () => before?.token ?? "", `Tracking apps keep sharing the location of ${before?.name}. Disconnect these:`);
  const check = () => run(async () => {
    const found = await preview(invite);
    if (before && !before.guest && before.user !== found.user) await apps.read();
    setInvited(found);
  });
  const accept = () => run(async () => {
    await apps.disconnect(); // first, because redeeming ends the key that may do so
    onDone(await redeem(invite, introduce));
  });
  useEffect(() => void check(), []);
  if (status === 400 || status === 401) {
    return html`<${Card}><h1>This link is no longer valid</h1>
      <p>An invite works once. It expires after 7 days, or after 10 minutes if it is for another of your devices. ${before ? "You are still signed in here." : "Ask the person who sent it for a new one."}</p>
      <div class="buttons"><button class="primary" onClick=${onCancel}>${before ? `Continue as ${before.name}` : "Use another link"}</button></div><//>`;
  }
  if (!invited) {
    return html`<${Card}><h1>Checking your invite…</h1><p class="wrong" role="alert">${error}</p>
      ${error && html`<div class="buttons"><button class="primary" onClick=${check}>Try again</button></div>`}<//>`;
  }
  const name = invited.name || invited.user;
  const other = before && before.user !== invited.user;
  return html`<${Card}><h1>Are you ${name}?</h1>
    ${invited.inviter && html`<p><b><bdi>${invited.inviter}</bdi></b> has invited you, and will be your friend.</p>`}
    <p>This browser will stay signed in as <b class="id" data-user=${invited.user}>${name}${other && name !== invited.user && ` (${invited.user})`}</b>. That account’s friends will see the location that you share.</p>
    ${ticks}
    <p class="hint">The link works once. Continue only if this is you, in the browser that you normally use.</p>
    ${other && html`<p><b>This signs ${before.name} out of this browser.</b></p>${apps.list}`}
    <p class="wrong" role="alert">${error}</p>
    <div class="buttons">
      <button id="sign-in" class=${other ? "plain" : "primary"} disabled=${busy} onClick=${accept}>Sign in as ${name}</button>
      <button class=${other ? "primary" : "plain"} disabled=${busy} onClick=${onCancel}>Cancel</button>
    </div><//>`;
}
