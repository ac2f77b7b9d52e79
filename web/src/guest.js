// A link to a room: /#room=ID&name=NAME&invite=SECRET. Who is somebody here joins as that person;
// everybody else comes in as a guest, with a name and without an account. A limited invite has no ID.
import { useLayoutEffect, useState } from "preact/hooks";
import { html } from "./html.js";
import { personalOf } from "./personal.js";
import { load, save } from "./saved.js";
import { followSecret } from "./followsecret.js";
import { dropInvite } from "./session.js";

const key = "kith.guest";
const savedKey = "kith.guests";
const mostSaved = 20;

/** The guests that this browser has been, oldest first: {invite, room, user, name, token}. */
const savedGuests = () => [load(savedKey)].flat().filter((guest) => typeof guest?.token === "string");

function saveGuest(guest) {
  const all = [...savedGuests(), guest];
  for (const { user } of all.slice(0, -mostSaved)) personalOf(user).clear();
  save(savedKey, all.slice(-mostSaved));
}

/** The guest who entered by this link or another one to its room, or null. link stays set until the server accepts the token. */
export function returningGuest(link) {
  const saved = savedGuests().findLast(({ invite, room }) => invite === link.invite || room === link.room);
  return saved ? { guest: true, user: saved.user, name: saved.name, token: saved.token, at: null, link } : null;
}

/** The invite that the address has, {room, name, invite}, or null. It stays there until it is used. */
export function takeInvite() {
  const said = new URLSearchParams(location.hash.slice(1));
  if (!said.has("invite")) return null;
  if (followSecret()) {
    location.reload(); // a follow link has a page of its own
    return null;
  }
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

/** former = the guest that this tab is in another room, and stays if the link is refused. */
export const guestOf = (invite, name, former) => ({ guest: true, user: "", name: name || "Guest", token: { invite, name }, at: null, former });

export const deadLink = "The link that you opened is no longer valid. Ask for a new one.";

/** Takes in who the server says the guest is. */
export function welcome(me, { user, token, room }) {
  if (!me.guest) return;
  if (me.token.invite || me.link) dropInvite("invite");
  if (me.token.invite) saveGuest({ invite: me.token.invite, room, user, name: me.name, token });
  Object.assign(me, { user, token, link: undefined, former: undefined });
  sessionStorage.setItem(key, JSON.stringify({ name: me.name, token, user }));
}

/** Forgets this tab's guest. With their token, a link no longer brings them back either. */
export function forgetGuest(token) {
  sessionStorage.removeItem(key);
  const others = savedGuests().filter((guest) => guest.token !== token);
  save(savedKey, others.length > 0 ? others : null);
}

/** How an invite names its room. The id means nothing to the person invited. */
export const roomTitle = ({ name }) => (name ? html`the room “<bdi>${name}</bdi>”` : "a room");

/** former = the guest that this tab is now, if any. */
export function Door({ invited, former, onBecome, onSignIn, onStay }) {
  const [name, setName] = useState(former?.name ?? "");
  useLayoutEffect(() => {
    const guest = returningGuest(invited);
    if (guest) onBecome(guest);
  }, [invited]);
  const enter = (e) => {
    e.preventDefault();
    onBecome(guestOf(invited.invite, name.trim(), former));
  };
  return html`<main class="who-page"><div class="who-card">
    <h1>You are invited to ${roomTitle(invited)}</h1>
    <p>Everyone in the room can see your location until you leave. You do not need an account.</p>
    ${former && html`<p class="hint">If you join, this page stops updating your location in your current room. That room’s link takes you back.</p>`}
    <p class="hint">Your location is not stored. The room may store your messages until it ends.</p>
    <form onSubmit=${enter} class="field">
      <label for="guest-name">Your name</label>
      <input id="guest-name" autocomplete="nickname" maxlength="64" required value=${name} onInput=${(e) => setName(e.currentTarget.value)} />
      <div class="buttons"><button class="primary" id="enter-room">Join the room</button>
        ${former && html`<button type="button" class="plain" id="stay" onClick=${onStay}>Stay in my room</button>`}
        <button type="button" class="plain" onClick=${onSignIn}>I have an account</button></div>
    </form>
  </div></main>`;
}
