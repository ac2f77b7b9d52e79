// Leaving a room, and the rooms that the user has left but still owns.
import { useEffect, useState } from "preact/hooks";
import { Confirm } from "./confirm.js";
import { timeText } from "./days.js";
import { destructive } from "./destructive.js";
import { html } from "./html.js";

/** @import { Room } from "../../sdk/js/kith.js" */
/** @import { Live } from "./types.js" */
/** @typedef {{room: string, name?: string, until: number, left?: boolean}} Listed */

/** @param {{live: Live, room: Room, onLeave: () => void, id?: string, class?: string, subject?: string}} props */
export function LeaveRoom({ live, room, onLeave, ...button }) {
  const hasHeir = [...room.peers.values(), ...room.absent.values()].some(({ role }) => role === "member");
  const facts = { name: room.name || room.room, owner: room.role === "owner", hasHeir, guest: Boolean(live.me.guest) };
  return html`<${Confirm} label="Leave" what=${destructive.leaveRoom(facts)} onConfirm=${onLeave} ...${button} />`;
}

/** No message tells of a room that the user is not in, so these are read whenever the user's rooms change. @param {Live} live */
function useLeftRooms(live) {
  const [all, setAll] = useState(/** @type {Listed[]} */ ([]));
  const [attempt, setAttempt] = useState(0);
  const { rooms } = live.client;
  const online = live.link.state === "open" && !live.me.guest;
  useEffect(() => {
    if (!online) return;
    let outdated = false;
    const read = async () => {
      /** @type {{rooms: Listed[]}} One page holds all that a user can own or be in. */
      const page = await (await live.call("GET", "rooms")).json();
      if (!outdated) setAll(page.rooms.filter(({ left }) => left));
    };
    read().catch(() => {}); // the next connection reads them again
    return () => void (outdated = true);
  }, [online, [...rooms.keys()].join(), attempt]);
  return { left: all.filter(({ room, until }) => !rooms.has(room) && until > live.now()), refresh: () => setAttempt((n) => n + 1) };
}

/** @param {{live: Live, onEnter: (room: string) => Promise<unknown>, onEnd: (room: string) => Promise<unknown>}} props */
export function LeftRooms({ live, onEnter, onEnd }) {
  const { left, refresh } = useLeftRooms(live);
  if (left.length === 0) return null;
  /** The row disappears, also after a refusal: a member may have taken the room over. @param {Promise<unknown>} request */
  const settle = (request) => {
    document.getElementById("tab-panel")?.focus({ preventScroll: true });
    void request.finally(refresh);
  };
  /** @param {Listed} listed */
  const row = ({ room, name = room, until }) => html`<li class="row asked" key=${room}>
    <span class="who"><bdi class="name">${name}</bdi><span class="sub">You have left, but still own it. Ends ${timeText(until - live.clockAhead, Date.now())}</span></span>
    <button class="plain enter" onClick=${() => settle(onEnter(room))}>Enter<span class="hidden"> ${name}</span></button>
    <${Confirm} label="End room" subject=${name} what=${destructive.endRoom({ name })} onConfirm=${() => settle(onEnd(room))} /></li>`;
  return html`<section id="left-rooms" aria-labelledby="left-rooms-title"><h2 class="section" id="left-rooms-title">Rooms that you have left</h2>
    <ul class="rows">${left.map(row)}</ul></section>`;
}
