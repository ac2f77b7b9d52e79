// How a signed-in user enters somebody else's room: by an invitation, a pasted link or the ID of an open room.
import { useState } from "preact/hooks";
import { messageOf } from "./api.js";
import { useRevealed } from "./friends.js";
import { deadLink, roomTitle } from "./guest.js";
import { html } from "./html.js";

/** @import { FieldEvent, Live } from "./types.js" */
/** @typedef {{room: string, name: string, invite: string}} Invited */

/** Whether another attempt would fail too, unlike in a full room or an outage. @param {any} error */
const isRefusal = (error) => ["unauthorized", "forbidden", "not_found", "bad_field"].includes(error.code);

/** Resolves with the room's ID, which a link may lack. @param {Live} live @param {{room?: string, invite?: string}} fields */
const join = async (live, fields) => /** @type {string} */ ((await live.awake().room("join", fields)).room);

/** @param {{live: Live, invited: Invited, onJoined: (room: string) => void, onDone: () => void}} props onDone ends the offer */
export function Invitation({ live, invited, onJoined, onDone }) {
  const done = () => {
    document.getElementById("tab-panel")?.focus({ preventScroll: true }); // the pressed button disappears
    onDone();
  };
  const accept = async () => {
    try {
      onJoined(await join(live, { room: invited.room || undefined, invite: invited.invite }));
    } catch (error) {
      if (!isRefusal(error)) return live.choices.report(/** @type {Error} */ (error));
      live.set({ roomEnd: deadLink });
    }
    done();
  };
  return html`<div class="card" ref=${useRevealed(true)}>
    <p>You are invited to ${roomTitle(invited)}. Everyone in the room can see your location until you leave. The room may store your messages and your last location until it ends.</p>
    <div class="buttons"><button class="primary" id="join-invited" onClick=${accept}>Join as ${live.self.name}</button>
      <button class="plain" id="decline-invited" onClick=${done}>Not now</button></div></div>`;
}

/** A page on the home screen has no address bar to open a link in. @param {{live: Live, onJoined: (room: string) => void}} props */
export function JoinForm({ live, onJoined }) {
  const [text, setText] = useState("");
  const [wrong, setWrong] = useState("");
  /** @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    const fragment = text.match(/#\S*\binvite=[\w-]+\S*/)?.[0].replace(/[.,!?)>]+$/, ""); // without the punctuation of a message
    if (fragment?.includes("invite=kl_")) return setWrong("This link shows one person’s location, and is not for a room. Open it in a new tab.");
    try {
      if (fragment) location.replace(fragment); // the invitation asks first
      else onJoined(await join(live, { room: text.trim() }));
      setText("");
    } catch (error) {
      setWrong(isRefusal(error) ? "This is not an invite link or the ID of an open room. Ask a member for a link." : messageOf(error));
    }
  };
  return html`<form class="field" onSubmit=${submit}>
    <label for="room-join">Join a room</label>
    <div class="inline"><input id="room-join" required pattern=".*\\S.*" autocapitalize="none" autocomplete="off" spellcheck=${false} placeholder="Invite link, or room ID" value=${text}
      aria-invalid=${wrong !== ""} aria-describedby="room-join-wrong" onInput=${(/** @type {FieldEvent} */ e) => (setText(e.currentTarget.value), setWrong(""))} /><button class="plain">Join</button></div>
    <p id="room-join-wrong" class="wrong" role="alert" ref=${useRevealed(wrong !== "")}>${wrong}</p></form>`;
}
