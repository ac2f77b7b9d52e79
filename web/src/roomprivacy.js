// What rooms see and store of the user, and the controls that hide the user's position there.
import { html } from "./html.js";
import { Unconfirmed } from "./unconfirmed.js";

/** @import { Room } from "../../sdk/js/kith.js" */
/** @import { Live } from "./types.js" */

/** @param {Live} live @param {Room} room */
const modeIn = ({ allowed }, { room }) => allowed?.rooms.get(room)?.mode;

/** @param {Live} live @param {Room} room */
const seesMe = (live, room) => (modeIn(live, room) ?? "none") !== "none" && live.allowed?.position.state !== "none";

/** @param {Live} live @param {string} room @param {boolean} on */
export const showPosition = (live, room, on) => live.awake().room("position", { room, on }).catch((e) => live.choices.report(e));

/** Whether the user's position is off in this room in particular. @param {Live} live @param {Room} room */
export const isHidden = (live, room) => (modeIn(live, room) && !live.ghost ? modeIn(live, room) === "none" : room.hidden);

/** @param {{live: Live, room: Room, hidden: boolean}} props */
export function HideMe({ live, room, hidden }) {
  return html`<button class="plain" id="room-hide" onClick=${() => showPosition(live, room.room, hidden)}>${hidden ? "Show me" : "Hide me"}<span class="hidden"> in this room</span></button>`;
}

/** Stays above the other tabs while a room can see the user. @param {{live: Live, onOpen: () => void}} props */
export function RoomsBar({ live, onOpen }) {
  const rooms = [...live.client.rooms.values()].filter((room) => seesMe(live, room));
  if (rooms.length === 0) return null;
  const [{ name }] = rooms;
  const who = rooms.length > 1 ? `${rooms.length} rooms` : name ? html`The room “<bdi>${name}</bdi>”` : "A room";
  /** The pressed button disappears. @param {() => void} action */
  const press = (action) => () => {
    document.getElementById("panel")?.focus();
    action();
  };
  return html`<div class="bar" id="rooms-on"><span class="who"><span>${who} can see ${rooms.every((room) => modeIn(live, room) === "area") ? "your area" : "your location"}</span>
    <${Unconfirmed} live=${live} about=${(/** @type {{type: string}} */ { type }) => type === "room"} /></span>
    ${rooms.length > 1 ? html`<button class="plain" onClick=${press(onOpen)}>View<span class="hidden"> rooms</span></button>`
      : html`<button class="plain" onClick=${press(() => showPosition(live, rooms[0].room, false))}>Hide me<span class="hidden"> in this room</span></button>`}</div>`;
}

/** @param {{room: Room}} props */
export const Stored = ({ room: { keep, kind } }) => html`<p class="hint" id="room-stored">
  ${keep ? "Until this room ends, the server stores its last 100 messages and the last location of each person with an account." : "Messages in this room are stored only while it moves to another server, and can be lost in a restart."}
  ${kind && " An app in this room also receives locations and messages."}</p>`;
