// Before the map: who are you, and is a link right about it?
import { Avatar } from "./friends.js";
import { html } from "./html.js";
import { person, userOf } from "./identity.js";
import { TokenForm } from "./link.js";
import { keep } from "./session.js";

export const Brand = () => html`<span class="brand"><svg viewBox="0 0 32 32" aria-hidden="true"><circle cx="16" cy="16" r="14" class="brand-ring" /><circle cx="16" cy="16" r="5.5" class="brand-me" /><circle cx="24" cy="10" r="3.5" class="brand-friend" /></svg>Kith</span>`;

export const Card = ({ children }) => html`<main class="who-page"><div class="who-card"><${Brand} />${children}</div></main>`;

export function Who({ offered, broken, notice, onBecome }) {
  const form = html`
    <p class="hint">Open your invite link, or paste it here. If you are signed in on another device, create one there under Me. Otherwise ask the person who runs this server.</p>
    <${TokenForm} user="" onToken=${(token, stay) => onBecome(stay ? keep(userOf(token), token) : person(token, offered))} />`;
  return html`<${Card}>
    <h1>Sign in</h1>
    ${notice && html`<p class="wrong" role="alert">${notice}</p>`}
    ${broken && html`<p class="wrong" role="alert">This link is incomplete. Copy the whole link and open it again.</p>`}
    ${offered.length > 0 && html`
      <p>This is a demo server. Choose a user, then open another in a second tab to see both sides.</p>
      <ul class="personas">${offered.map((p) => html`<li key=${p.user}><button onClick=${() => onBecome(person(p.token, offered))}><${Avatar} user=${p.user} card=${p} /><span>${p.name || p.user}</span></button></li>`)}</ul>`}
    ${offered.length ? html`<details><summary>Use a token</summary>${form}</details>` : form}
  <//>`;
}

/** What a guest sees instead of a room that they are not in. */
export const NoRoom = ({ reason }) => html`<${Card}><h1>${reason}</h1><p>Your location is not being shared. To join a room, ask for a new link.</p><//>`;

/** children = a way to sign out, if the page has the key. */
export const Suspended = ({ children }) => html`<${Card}><h1>This account is suspended</h1>
  <p>Your location is not being shared. Only the person who runs this server can end the suspension.</p>
  <div class="buttons"><button class="primary" onClick=${() => location.reload()}>Check again</button>${children}</div><//>`;

/** Asks whether a link may make this tab that user; before = the person it is now, or null. */
export function IsThisYou({ user, before, onYes, onNo }) {
  return html`<${Card}>
    <h1>Are you ${user}?</h1>
    <p>This link signs you in as <b class="id">${user}</b>. The location that you share will be visible to that account and its friends.</p>
    <p class="hint">Continue only if this is you. ${before ? `You are currently signed in as ${before.user}.` : "Nothing has been sent yet."}</p>
    <div class="buttons" id="is-this-you">
      <button class=${before ? "primary" : "plain"} onClick=${onNo}>${before ? `No, continue as ${before.user}` : "No"}</button>
      <button class=${before ? "plain" : "primary"} onClick=${onYes}>Yes, I am ${user}</button>
    </div>
  <//>`;
}
