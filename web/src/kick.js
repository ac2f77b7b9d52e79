// Removing a person from a room. The people whom they have invited are removed too, so they are named first.
import { useState } from "preact/hooks";
import { Dialog } from "./controls.js";
import { html } from "./html.js";

/** @import { Live } from "./types.js" */

/** The most invitees that are named. */
const mostNamed = 10;

/**
 * Says who else is removed; "" = nobody.
 * @param {Live} live @param {string} room @param {string} user @param {string} name
 */
async function aboutInvitees(live, room, user, name) {
  /** @type {{user: string, name?: string}[]} */
  let invitees;
  try {
    ({ invitees } = await (await live.call("GET", `rooms/${encodeURIComponent(room)}/peers/${encodeURIComponent(user)}/invitees`)).json());
  } catch {
    return `Anybody who came in through the links of ${name} will be removed too.`;
  }
  if (invitees.length === 0) return "";
  const names = invitees.slice(0, mostNamed).map((peer) => live.peerLook({ user: peer.user, name: peer.name }).name).join(", ");
  const more = invitees.length > mostNamed ? ` and ${invitees.length - mostNamed} more` : "";
  return `These people came in through the links of ${name}, and will be removed too: ${names}${more}. You can invite them again.`;
}

/**
 * A button that asks before it removes a person.
 * @param {{live: Live, room: string, user: string, name: string, onConfirm: () => void, class?: string, children: unknown}} props
 *   children label the button
 */
export function Kick({ live, room, user, name, onConfirm, class: extra = "", children }) {
  const [invitees, setInvitees] = useState(/** @type {string | undefined} */ (undefined));
  const ask = async () => setInvitees(await aboutInvitees(live, room, user, name));
  return html`<button class="plain ${extra}" onClick=${ask}>${children}</button>
    ${invitees !== undefined && html`<${Dialog} label=${`Remove ${name}?`} onClose=${() => setInvitees(undefined)}>
      <p>${name} will be removed with their messages, and all links to the room will stop working.</p>
      ${invitees && html`<p id="kick-invitees">${invitees}</p>`}
      <div class="buttons"><button>Cancel</button><button class="danger" onClick=${() => onConfirm()}>Remove</button></div><//>`}`;
}
