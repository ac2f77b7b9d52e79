// A link to a room: /#room=ID&name=NAME&invite=SECRET. Who is somebody here joins as that person;
// everybody else comes in as a guest, with a name and without an account. A limited invite has no ID.
import { useState } from "preact/hooks";
import { html } from "./html.js";

const key = "kith.guest";

/** The invite that the address has, {room, name, invite}, or null. It leaves the address bar at once. */
export function takeInvite() {
  const said = new URLSearchParams(location.hash.slice(1));
  if (!said.has("invite")) return null;
  history.replaceState(null, "", location.pathname);
  return { room: said.get("room") ?? "", name: [...(said.get("name") ?? "")].slice(0, 64).join(""), invite: said.get("invite") };
}

/** The guest that this tab was before a reload, or null. */
export function guestBefore() {
  try {
    const { name, token, user } = JSON.parse(sessionStorage.getItem(key));
    return { guest: true, user, name, token, at: null };
  } catch {
    return null;
  }
}

export const guestOf = (invite, name) => ({ guest: true, user: "", name: name || "Guest", token: { invite, name }, at: null });

/** Takes in who the server says the guest is. */
export function welcome(me, { user, token }) {
  if (!me.guest) return;
  Object.assign(me, { user, token });
  sessionStorage.setItem(key, JSON.stringify({ name: me.name, token, user }));
}

export const forgetGuest = () => sessionStorage.removeItem(key);

/** How an invite names its room. The id means nothing to the person invited. */
export const roomTitle = ({ name }) => (name ? html`the room “<bdi>${name}</bdi>”` : "a room");

export function Door({ invited, onBecome, onSignIn }) {
  const [name, setName] = useState("");
  const enter = (e) => {
    e.preventDefault();
    onBecome(guestOf(invited.invite, name.trim()));
  };
  return html`<main class="who-page"><div class="who-card">
    <h1>You are invited to ${roomTitle(invited)}</h1>
    <p>Everyone in the room can see your location until you leave. You do not need an account.</p>
    <form onSubmit=${enter} class="field">
      <label for="guest-name">Your name</label>
      <input id="guest-name" autocomplete="nickname" maxlength="64" required value=${name} onInput=${(e) => setName(e.currentTarget.value)} />
      <div class="buttons"><button class="primary" id="enter-room">Join the room</button>
        <button type="button" class="plain" onClick=${onSignIn}>I have an account</button></div>
    </form>
  </div></main>`;
}
