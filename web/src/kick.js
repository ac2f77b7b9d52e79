// Removing a person from a room. The people whom they have invited are removed too, so they are named first.
import { useState } from "preact/hooks";
import { Confirmation } from "./confirm.js";
import { destructive } from "./destructive.js";
import { html } from "./html.js";

/** @import { Live } from "./types.js" */

/**
 * The names of those who are removed too, or undefined if they cannot be read.
 * @param {Live} live @param {string} room @param {string} user
 */
async function readInvitees(live, room, user) {
  try {
    /** @type {{invitees: {user: string, name?: string}[]}} */
    const { invitees } = await (await live.call("GET", `rooms/${encodeURIComponent(room)}/peers/${encodeURIComponent(user)}/invitees`)).json();
    return invitees.map((peer) => live.peerLook(peer).name);
  } catch {
    return undefined;
  }
}

/**
 * A button that asks before it removes a person.
 * @param {{live: Live, room: string, user: string, name: string, onConfirm: () => void, class?: string, children: unknown}} props
 *   children label the button
 */
export function Kick({ live, room, user, name, onConfirm, class: extra = "", children }) {
  const [asking, setAsking] = useState(/** @type {{invitees?: string[]} | null} */ (null));
  const ask = async () => setAsking({ invitees: await readInvitees(live, room, user) });
  return html`<button class="plain ${extra}" onClick=${ask}>${children}</button>
    ${asking && html`<${Confirmation} what=${destructive.kick({ name, ...asking })} onConfirm=${onConfirm} onClose=${() => setAsking(null)} />`}`;
}
