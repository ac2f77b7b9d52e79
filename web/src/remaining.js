// What a person can still get after the user has removed, blocked or hidden from them. Rooms and
// follow links are choices of their own, so they stay until the user ends them.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Confirm } from "./confirm.js";
import { refocusAfter } from "./controls.js";
import { destructive } from "./destructive.js";
import { html } from "./html.js";
import { Kick } from "./kick.js";
import { LeaveRoom } from "./roomexits.js";
import { Unconfirmed } from "./unconfirmed.js";

/** @import { FollowLink, Room } from "../../sdk/js/kith.js" */
/** @import { Live } from "./types.js" */
/**
 * @typedef {object} Parting
 * @property {string} [user] Absent for a stranger.
 * @property {string} name
 * @property {boolean} hidesInRooms Whether the choice also hides the user's position from that person in rooms.
 */

/** The most people that are named as remaining in a room. */
const mostNamed = 10;

/**
 * A stranger gets all of the user's rooms, because a selection would reveal which member the stranger is.
 * @param {Live} live @param {Parting} parting
 */
const roomsWith = (live, { user }) => [...live.client.rooms.values()].filter((room) => !user || room.peers.has(user) || room.absent.has(user));

/** @param {Parting} parting @param {number} rooms */
function aboutRooms({ user, hidesInRooms }, rooms) {
  const these = rooms > 1 ? "these rooms" : "this room";
  if (!user) return `If they are in ${rooms > 1 ? "one of " : ""}${these}, they lose your location there, but can still read and write messages.`;
  if (hidesInRooms) return `They are in ${these} with you. They lose your location there, but can still read and write messages.`;
  return `They are in ${these} with you. Removing a friend does not hide your location there.`;
}

/**
 * It opens only if something remains.
 * @param {{live: Live, parting: Parting, links: FollowLink[], onEndLink: (id: string) => Promise<void>}} props
 */
export function RemainingDialog({ live, parting, links, onEndLink }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const title = useRef(/** @type {HTMLElement | null} */ (null));
  // A room stays listed after the person is removed, because they may also be there through another's invite.
  const [listed] = useState(() => new Set(roomsWith(live, parting).map(({ room }) => room)));
  const rooms = [...live.client.rooms.values()].filter(({ room }) => listed.has(room));
  const withPerson = roomsWith(live, parting).length;
  const remains = rooms.length + links.length > 0;
  const [opens] = useState(remains);
  const [shut, setShut] = useState(/** @type {string[]} */ ([]));
  const onClose = () => {
    live.set({ parting: undefined });
    if (opens) refocusAfter(dialog.current);
  };
  /** No button has the focus, so that a repeated Enter ends nothing. */
  const focusTitle = () => title.current?.focus({ preventScroll: true });
  useLayoutEffect(() => {
    if (!opens) return onClose();
    dialog.current?.showModal();
    focusTitle();
  }, []);
  if (!opens) return null;
  /** The pressed button disappears. @param {() => Promise<unknown>} action */
  const press = (action) => () => {
    focusTitle();
    action().catch((error) => live.choices.report(error));
  };
  /** Ends the invite links of the user's own room, and removes the person from it unless they are a stranger. @param {string} room */
  const shutOut = async (room) => {
    if (parting.user) await live.awake().room("kick", { room, user: parting.user });
    await live.awake().room("revoke", { room });
    setShut((all) => [...all, room]);
    live.emit("say", "All invite links to the room have ended.");
  };
  /** @param {string} id */
  const stillThere = (id) => {
    const { peers = [], absent = [] } = live.client.rooms.get(id) ?? {};
    const others = [...peers.values(), ...absent.values()].filter(({ user }) => user !== live.me.user);
    if (others.length === 0) return "Nobody else is in the room.";
    const names = others.slice(0, mostNamed).map((peer) => live.peerLook(peer).name).join(", ");
    return `Still in the room: ${names}${others.length > mostNamed ? " and others" : ""}. Under Rooms, remove anybody whom you do not know.`;
  };
  /** @param {string} room @param {string} name */
  const shutButton = (room, name) => {
    const shut = press(() => shutOut(room));
    if (!parting.user) return html`<${Confirm} class="shut" label="End invites" subject=${`in ${name}`} what=${destructive.endRoomLinks({ name })} onConfirm=${shut} />`;
    return html`<${Kick} class="shut" live=${live} room=${room} user=${parting.user} name=${parting.name} onConfirm=${shut}>Remove them and end invites<span class="hidden"> in ${name}</span><//>`;
  };
  /** @param {Room} whole */
  const roomRow = (whole) => {
    const { room, hidden, role } = whole;
    const name = whole.name || room;
    return html`<li key=${room} data-room=${room}>
      <span class="who"><bdi class="name">${name}</bdi>${hidden && html`<span class="sub">Your location is off here</span>`}
        ${shut.includes(room) && html`<span class="sub">Its invite links have ended. ${stillThere(room)}</span>`}
        <${Unconfirmed} live=${live} about=${(/** @type {{room?: string}} */ message) => message.room === room} /></span>
      ${role === "owner" && !shut.includes(room) && shutButton(room, name)}
      ${!hidden && html`<button class="plain hide" onClick=${press(() => live.awake().room("position", { room, on: false }))}>Hide me<span class="hidden"> in ${name}</span></button>`}
      <${LeaveRoom} class="leave" subject=${name} live=${live} room=${whole} onLeave=${press(() => live.awake().room("leave", { room }))} /></li>`;
  };
  /** @param {FollowLink} link */
  const linkRow = ({ id, name, until }) => html`<li key=${id} data-link=${id}>
    <span class="who"><bdi class="name">${name || "Live link"}</bdi><span class="sub">Until ${live.discovery.clock(until)}</span>
      <${Unconfirmed} live=${live} about=${(/** @type {{link?: string}} */ message) => message.link === id} /></span>
    <button class="plain" onClick=${press(() => onEndLink(id))}>End link<span class="hidden"> ${name}</span></button></li>`;
  return html`<dialog ref=${dialog} id="remaining" class="stack" aria-labelledby="remaining-title" onClose=${onClose}>
    <h2 id="remaining-title" tabindex="-1" ref=${title}>Where <bdi>${parting.name}</bdi> may still see you</h2>
    ${rooms.length > 0 && html`${withPerson > 0 && html`<p>${aboutRooms(parting, withPerson)}</p>`}
      <ul class="stack" aria-label="Rooms">${rooms.map(roomRow)}</ul>
      <p class="sub">They can still see you under another name, through an open room or an invite link that they have, including yours.</p>`}
    ${links.length > 0 && html`<p>Anyone who has ${links.length > 1 ? "one of these links" : "this link"} sees your location, even a person whom you block.</p>
      <ul class="stack" aria-label="Links">${links.map(linkRow)}</ul>`}
    <p role="status">${!remains && "You share no room with them, and have no active link."}</p>
    <div class="buttons"><button class="primary" id="remaining-done" onClick=${() => dialog.current?.close()}>Done</button></div>
  </dialog>`;
}
