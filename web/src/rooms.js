// The tab of rooms: make or join one, see who is there, write, and let others in by a link.
import { useEffect, useRef, useState } from "preact/hooks";
import { Chat } from "./chat.js";
import { publicLink } from "./config.js";
import { Confirm, Copyable } from "./controls.js";
import { timeText } from "./days.js";
import { Avatar } from "./friends.js";
import { ago, distance, metres } from "./geo.js";
import { html } from "./html.js";
import { RoomMap } from "./roommap.js";
import { unread } from "./unread.js";
import "./rooms.css";

/** live and pin as everywhere; map is the KithMap; invited = {room, invite} of a link, or null. */
export function Rooms({ live, pin, map, invited }) {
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
  useEffect(() => marks.current.show(room, (user) => user === live.client.user || live.locate(user)));
  const ask = async (op, fields) => {
    try {
      return await live.client.room(op, fields);
    } catch (e) {
      live.emit("say", e.message);
      return null;
    } finally {
      redraw((n) => n + 1);
    }
  };
  const enter = async (op, fields) => {
    const done = await ask(op, fields);
    if (!done) return;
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
    ${!chatting && invited && !rooms.has(invited.room) && html`<div class="card"><p>You are invited to the room <b>${invited.room}</b>. Everybody in it sees where you are while you are there.</p>
      <div class="buttons"><button class="primary" id="join-invited" onClick=${() => enter("join", invited)}>Join as ${live.self.name}</button></div></div>`}
    ${!chatting && rooms.size > 1 && html`<div class="buttons">${[...rooms.values()].map((r) => html`<button key=${r.room} aria-pressed=${r === room} onClick=${() => choose(r.room)}>${r.name || r.room}${waiting(r)}</button>`)}</div>`}
    ${room ? html`<div class="room-head inset">
      <div class="who"><h2 class="name" id="room-name">${room.name || room.room} · <span class="count">${room.peers.size}</span></h2>
        <span class="sub" id="room-until">Ends ${timeText(room.until, live.now())}</span></div>
      <div class="buttons"><button id="room-people" aria-pressed=${!chat} onClick=${() => setChat(false)}>People</button>
        <button id="room-chat" aria-pressed=${chat} onClick=${() => setChat(true)}>Chat${waiting(room)}</button></div></div>
      <${chat ? Chat : Room} key=${room.room} live=${live} pin=${pin} room=${room} ask=${ask} marks=${marks} />`
      : html`<p class="hint">In a room everybody sees everybody, at any distance, friends or not.</p>`}
    ${!chatting && !live.me.guest && html`<${Enter} enter=${enter} />`}
  </div>`;
}

function Room({ live, pin, room, ask, marks }) {
  const [link, setLink] = useState("");
  const owner = room.role === "owner";
  const act = (op, fields) => ask(op, { room: room.room, ...fields });
  const invite = async () => {
    const done = await act("invite");
    if (done) setLink(publicLink(done.url));
  };
  const revoke = async () => {
    if (!(await act("revoke"))) return;
    setLink("");
    live.emit("say", "All links to this room are revoked.");
  };
  // After a kick alone, the id in an old link would still admit other accounts to an open room.
  const kick = async (user) => (await act("kick", { user })) && revoke();
  const row = (peer) => {
    const card = live.peerLook(peer);
    const self = peer.user === live.client.user;
    return html`<li class="row peer" key=${peer.user} data-user=${peer.user}>
      <button class="row-head" disabled=${!Number.isFinite(peer.lat)} onClick=${() => marks.current.look(peer)}>
        <${Avatar} user=${peer.user} card=${card} away=${!Number.isFinite(peer.lat)} />
        <span class="who"><span class="name">${card.name}${self ? " (you)" : ""}</span><span class="sub">${peer.role}${peer.ts ? ` · ${ago(live.now() - peer.ts)}` : ""}</span></span>
        <span class="far">${pin.at && Number.isFinite(peer.lat) && !self && html`<b>${metres(distance(pin.at, peer))}</b>`}</span>
      </button>
      ${owner && !self && html`<${Confirm} label="Remove" subject=${card.name} question=${`${card.name} leaves the room, and all links to it stop working.`} onConfirm=${() => kick(peer.user)} />`}</li>`;
  };
  return html`
    <div class="buttons">
      ${room.role !== "guest" && html`<button id="room-invite" onClick=${invite}>Invite by a link</button>
        <button disabled=${!pin.at} onClick=${() => act("pin", { key: "meet", name: "Meet here", lat: pin.at.lat, lng: pin.at.lng })}>Meet where I am</button>`}
      <button class="plain" id="room-leave" onClick=${() => act("leave")}>Leave</button>
      ${owner && html`<${Confirm} label="Revoke links" question="All links to this room stop working. Those who have joined stay." onConfirm=${revoke} />
        <${Confirm} label="End room" question="The room ends for everyone, and its messages are deleted." onConfirm=${() => act("close")} />`}
    </div>
    ${link && html`<div class="card"><${Copyable} key=${link} label="Anyone with this link can join" value=${link}><a id="room-link" href=${link} target="_blank" rel="noopener">${link}</a><//></div>`}
    <ul class="rows" id="room-peers" aria-label="People in this room">${[...room.peers.values()].map(row)}</ul>`;
}

function Enter({ enter }) {
  const [name, setName] = useState("");
  const form = (op, field) => (e) => {
    e.preventDefault();
    enter(op, { [field]: name.trim() });
    setName("");
  };
  return html`<form class="field" id="new-room" onSubmit=${form("create", "name")}>
    <label for="room-new">Another room</label>
    <input id="room-new" maxlength="64" required placeholder="A name, or the id of a room" value=${name} onInput=${(e) => setName(e.currentTarget.value)} />
    <div class="buttons"><button>Open a new one</button><button type="button" disabled=${!name.trim()} onClick=${form("join", "room")}>Join by its id</button></div>
  </form>`;
}
