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
    <p class="hint">Open your invite link, or paste it here. Whoever runs this server creates one with <code>kith invite</code>.</p>
    <${TokenForm} user="" onToken=${(token, stay) => onBecome(stay ? keep(userOf(token), token) : person(token, offered))} />`;
  return html`<${Card}>
    <h1>Who are you?</h1>
    ${notice && html`<p class="wrong" role="alert">${notice}</p>`}
    ${broken && html`<p class="wrong" role="alert">The link is not whole: its token cannot be read. Copy all of it and open it again.</p>`}
    ${offered.length > 0 && html`
      <p>This node is for trying. Be one of these people; open another in a second tab and watch the two meet.</p>
      <ul class="personas">${offered.map((p) => html`<li key=${p.user}><button onClick=${() => onBecome(person(p.token, offered))}><${Avatar} user=${p.user} card=${p} /><span>${p.name || p.user}</span></button></li>`)}</ul>`}
    ${offered.length ? html`<details><summary>Use a token</summary>${form}</details>` : form}
  <//>`;
}

/** What a guest sees instead of a room that they are not in. */
export const NoRoom = ({ reason }) => html`<${Card}><h1>${reason}</h1><p>Your location is not being shared. To join a room, ask for a new link.</p><//>`;

/** Asks whether a link may make this tab that user; before = the person it is now, or null. */
export function IsThisYou({ user, before, onYes, onNo }) {
  return html`<${Card}>
    <h1>Are you ${user}?</h1>
    <p>A link wants to open the map as <b class="id">${user}</b>. From then on your place goes to that account and to its friends.</p>
    <p class="hint">Go on only if this is you. ${before ? `Now you are ${before.user} here.` : "Nothing has been sent yet."}</p>
    <div class="buttons" id="is-this-you">
      <button class=${before ? "primary" : "plain"} onClick=${onNo}>${before ? `No, stay ${before.user}` : "No"}</button>
      <button class=${before ? "plain" : "primary"} onClick=${onYes}>Yes, I am ${user}</button>
    </div>
  <//>`;
}
