// The tab of rooms: make or join one, see who is there, write, and let others in by a link.
import { useEffect, useRef, useState } from "preact/hooks";
import { Chat } from "./chat.js";
import { publicLink } from "./config.js";
import { Confirm, Copyable } from "./controls.js";
import { timeText } from "./days.js";
import { Distance, Facts } from "./facts.js";
import { Avatar, useRevealed } from "./friends.js";
import { ago, bearing, distance } from "./geo.js";
import { roomTitle } from "./guest.js";
import { html } from "./html.js";
import { isVague } from "./precision.js";
import { RoomMap, flagsOf } from "./roommap.js";
import { Unconfirmed } from "./unconfirmed.js";
import { unread } from "./unread.js";
import "./rooms.css";

const hourMs = 3_600_000;
/** The longest stays a minute below the server's limit, because its clock is only estimated here. */
const lifetimes = [[hourMs, "1 hour"], [8 * hourMs, "8 hours"], [24 * hourMs, "24 hours"], [168 * hourMs, "7 days"], [720 * hourMs - 60_000, "30 days"]];

/** live and pin as everywhere; map is the KithMap; invited = {room, name, invite} of a link, or null. */
export function Rooms({ live, pin, map, invited, selected, onSelect }) {
  const [, redraw] = useState(0);
  const [chosen, choose] = useState(invited?.room ?? "");
  const [chat, setChat] = useState(false);
  const marks = useRef(null);
  const rooms = live.client.rooms;
  const room = rooms.get(chosen) ?? rooms.values().next().value;
  useEffect(() => {
    marks.current = new RoomMap(map, live);
    const off = live.client.on("room", () => redraw((n) => n + 1));
    return () => {
      off();
      marks.current.shut();
    };
  }, [live.client]);
  useEffect(() => marks.current.show(room));
  useEffect(() => void (selected && setChat(false)), [selected]);
  const ask = async (op, fields) => {
    try {
      return await live.awake().room(op, fields);
    } catch (e) {
      live.choices.report(e);
      return null;
    } finally {
      redraw((n) => n + 1);
    }
  };
  const enter = async (op, fields) => {
    const done = await ask(op, fields);
    if (!done) return;
    if (fields.invite) invited.room = done.room; // the link may not name it
    choose(done.room);
    setChat(false);
    live.set({ roomEnd: "" });
  };
  const chatting = chat && room;
  const waiting = (r) => {
    const n = unread(r, live.me.user).length;
    return n > 0 && html` <span class="waiting">${n}<span class="hidden"> unread</span></span>`;
  };
  return html`<div class="rooms ${chatting ? "chatting" : ""}">
    ${live.roomEnd && html`<div class="bar" id="room-end"><span class="who">${live.roomEnd}</span><button class="plain" onClick=${() => live.set({ roomEnd: "" })}>OK</button></div>`}
    ${!chatting && invited && !rooms.has(invited.room) && html`<div class="card"><p>You are invited to ${roomTitle(invited)}. Everyone in the room can see your location until you leave.</p>
      <div class="buttons"><button class="primary" id="join-invited" onClick=${() => enter("join", { room: invited.room || undefined, invite: invited.invite })}>Join as ${live.self.name}</button></div></div>`}
    ${!chatting && rooms.size > 1 && html`<div class="buttons">${[...rooms.values()].map((r) => html`<button key=${r.room} aria-pressed=${r === room} onClick=${() => choose(r.room)}>${r.name || r.room}${waiting(r)}</button>`)}</div>`}
    ${room ? html`<div class="room-head inset">
      <div class="who"><h2 class="name" id="room-name">${room.name || room.room} · <span class="count">${room.peers.size}</span></h2>
        <span class="sub" id="room-until">Ends ${timeText(room.until - live.clockAhead, Date.now())}</span>
        <${Unconfirmed} live=${live} about=${(message) => message.room === room.room} /></div>
      <div class="buttons"><button id="room-people" aria-pressed=${!chat} onClick=${() => setChat(false)}>People</button>
        <button id="room-chat" aria-pressed=${chat} onClick=${() => setChat(true)}>Chat${waiting(room)}</button></div></div>
      <${chat ? Chat : Room} key=${room.room} live=${live} pin=${pin} room=${room} ask=${ask} selected=${selected} onSelect=${onSelect} />`
      : html`<p class="hint">People in a room see each other at any distance, even if they are not friends.</p>`}
    ${!chatting && !live.me.guest && html`<${Enter} live=${live} enter=${enter} />`}
  </div>`;
}

function Room({ live, pin, room, ask, selected, onSelect }) {
  const [link, setLink] = useState("");
  const owner = room.role === "owner";
  const act = (op, fields) => ask(op, { room: room.room, ...fields });
  const invite = async () => {
    const done = await act("invite", { role: "member" });
    if (done) setLink(publicLink(done.url));
  };
  const revoke = async () => {
    if (!(await act("revoke"))) return;
    setLink("");
    live.emit("say", "All links to this room have been revoked.");
  };
  // After a kick alone, the id in an old link would still admit other accounts to an open room.
  const kick = async (user) => (await act("kick", { user })) && revoke();
  const row = (peer) => html`<${Peer} key=${peer.user} live=${live} pin=${pin} peer=${peer} open=${peer.user === selected} onSelect=${onSelect} onKick=${owner && peer.role && kick} />`;
  return html`
    <div class="buttons">
      ${room.role !== "guest" && html`<button id="room-invite" onClick=${invite}>Create invite link</button>
        <button disabled=${!pin.at} onClick=${() => act("pin", { key: "meet", name: "Meet here", lat: pin.at.lat, lng: pin.at.lng })}>Meet at my location</button>`}
      <button class="plain" id="room-leave" onClick=${() => act("leave")}>Leave</button>
      ${owner && html`<${Confirm} label="Revoke links" question="All links to this room will stop working. Current members stay in the room." onConfirm=${revoke} />
        <${Confirm} label="End room" question="The room will end for everyone, and its messages will be deleted." onConfirm=${() => act("close")} />`}
    </div>
    ${link && html`<div class="card"><${Copyable} key=${link} label="Anyone with this link can join" value=${link}><a id="room-link" href=${link} target="_blank" rel="noopener">${link}</a><//></div>`}
    <ul class="rows" id="room-peers" aria-label="People in this room">${[...room.peers.values()].map(row)}</ul>
    ${room.pins.length > 0 && html`<ul class="rows" id="room-pins" aria-label="Places in this room">${flagsOf(room).map(row)}</ul>`}`;
}

/** A person or a place in a room. */
function Peer({ live, pin, peer, open, onSelect, onKick }) {
  const card = peer.look ?? live.peerLook(peer);
  const self = peer.user === live.client.user;
  const located = Number.isFinite(peer.lat);
  const sub = [peer.role !== "member" && (peer.role ?? "place"), located && isVague(peer) && "approximate", peer.ts && ago(live.now() - peer.ts)].filter(Boolean).join(" · ");
  return html`<li ref=${useRevealed(open)} class="row peer ${open && located ? "open" : ""}" data-user=${peer.user}>
    <button class="row-head" disabled=${!located} aria-expanded=${open && located} onClick=${() => onSelect(open ? "" : peer.user, peer)}>
      <${Avatar} user=${peer.user} card=${card} away=${!located} />
      <span class="who"><span class="name">${card.name}${self ? " (you)" : ""}</span><span class="sub">${sub}</span></span>
      ${pin.at && located && !self && html`<${Distance} item=${{ ...peer, distance_m: distance(pin.at, peer), bearing_deg: bearing(pin.at, peer) }} />`}
    </button>
    ${onKick && !self && html`<${Confirm} label="Remove" subject=${card.name} question=${`${card.name} will be removed, and all links to the room will stop working.`} onConfirm=${() => onKick(peer.user)} />`}
    ${open && located && html`<div class="row-body"><${Facts} item=${peer} now=${live.now()} /></div>`}</li>`;
}

function Enter({ live, enter }) {
  const [name, setName] = useState("");
  const [lifetime, setLifetime] = useState(24 * hourMs);
  const form = (op, field) => (e) => {
    e.preventDefault();
    enter(op, { [field]: name.trim(), ...(op === "create" && { open: false, until: Date.now() + lifetime }) });
    setName("");
  };
  return html`<form class="field" id="new-room" onSubmit=${form("create", "name")}>
    <label for="room-new">Create or join a room</label>
    <input id="room-new" maxlength="64" required placeholder="Name of a new room, or a room ID" value=${name} onInput=${(e) => setName(e.currentTarget.value)} />
    <select id="room-lifetime" aria-label="Lifetime of a new room" value=${lifetime} onChange=${(e) => setLifetime(Number(e.currentTarget.value))}>
      ${lifetimes.map(([ms, label]) => html`<option key=${ms} value=${ms}>Ends after ${label}</option>`)}</select>
    <div class="buttons"><button>Create room</button><button type="button" disabled=${!name.trim()} onClick=${form("join", "room")}>Join by ID</button></div>
  </form>`;
}
