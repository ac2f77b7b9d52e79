// The tab of rooms: make or join one, see who is there, write, and let others in by a link.
import { useEffect, useRef, useState } from "preact/hooks";
import { Chat } from "./chat.js";
import { publicLink } from "./config.js";
import { Confirm } from "./confirm.js";
import { Copyable } from "./controls.js";
import { timeText } from "./days.js";
import { destructive } from "./destructive.js";
import { Distance, Facts } from "./facts.js";
import { Avatar, useRevealed } from "./friends.js";
import { ago, bearing, distance, metres } from "./geo.js";
import { html } from "./html.js";
import { Invitation, JoinForm } from "./join.js";
import { Kick } from "./kick.js";
import { paced } from "./paced.js";
import { Paged } from "./paged.js";
import { isOffline } from "./places.js";
import { isVague } from "./precision.js";
import { LeaveRoom, LeftRooms } from "./roomexits.js";
import { Extend, hourMs, lifetimes } from "./roomextend.js";
import { RoomMap, absentOf, flagsOf } from "./roommap.js";
import { HideMe, Stored, isHidden } from "./roomprivacy.js";
import { Unconfirmed } from "./unconfirmed.js";
import { unread } from "./unread.js";
import "./rooms.css";

/** Events of rooms redraw the tab at most this often. A large room has hundreds a second while people arrive. */
const drawMs = 120;

/** live and pin as everywhere; map is the KithMap; invited = {room, name, invite} of a link, or null. */
export function Rooms({ live, pin, map, invited, onInviteDone, selected, onSelect, onShowAll }) {
  const [, redraw] = useState(0);
  const [chosen, choose] = useState(live.personal.get("room"));
  const [chat, setChat] = useState(false);
  const marks = useRef(null);
  const rooms = live.client.rooms;
  const room = rooms.get(chosen) ?? rooms.values().next().value;
  useEffect(() => {
    marks.current = new RoomMap(map, live);
    const off = live.client.on("room", paced(() => redraw((n) => n + 1), () => drawMs));
    return () => {
      off();
      marks.current.shut();
    };
  }, [live.client]);
  useEffect(() => marks.current.show(room));
  useEffect(() => void (rooms.has(chosen) && live.personal.set("room", chosen)), [chosen, rooms.has(chosen)]);
  useEffect(() => void (selected && setChat(false)), [selected]);
  useEffect(() => {
    if (!invited) return;
    setChat(false); // the chat would hide the invitation
    if (!rooms.has(invited.room)) return;
    choose(invited.room);
    onInviteDone();
  }, [invited, rooms.has(invited?.room)]);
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
    if (done) show(done.room);
  };
  const show = (id) => {
    choose(id);
    setChat(false);
    live.set({ roomEnd: "" });
    document.getElementById("tab-panel")?.scrollTo(0, 0); // the forms are below the room
  };
  const chatting = chat && room;
  const waiting = (r) => {
    const n = unread(r, live.me.user).length;
    return n > 0 && html` <span class="waiting">${n}<span class="hidden"> unread</span></span>`;
  };
  return html`<div class="rooms ${chatting ? "chatting" : ""}">
    ${live.roomEnd && html`<div class="bar" id="room-end"><span class="who">${live.roomEnd}</span><button class="plain" onClick=${() => live.set({ roomEnd: "" })}>OK</button></div>`}
    ${!chatting && invited && !rooms.has(invited.room) && html`<${Invitation} key=${invited.invite} live=${live} invited=${invited} onJoined=${show} onDone=${onInviteDone} />`}
    ${!chatting && rooms.size > 1 && html`<div class="buttons room-list">${[...rooms.values()].map((r) => html`<button key=${r.room} aria-pressed=${r === room} onClick=${() => choose(r.room)}>${r.name || r.room}${waiting(r)}</button>`)}</div>`}
    ${room ? html`<div class="room-head inset">
      <div class="who"><h2 class="name" id="room-name">${room.name || room.room} · <span class="count">${room.peers.size + room.absent.size}</span></h2>
        <span class="sub" id="room-until">Ends ${timeText(room.until - live.clockAhead, Date.now())}</span>
        <${Unconfirmed} live=${live} about=${(message) => message.room === room.room} /></div>
      <div class="buttons"><button id="room-people" aria-pressed=${!chat} onClick=${() => setChat(false)}>People</button>
        <button id="room-chat" aria-pressed=${chat} onClick=${() => setChat(true)}>Chat${waiting(room)}</button></div></div>
      <${chat ? Chat : Room} key=${room.room} live=${live} pin=${pin} room=${room} ask=${ask} selected=${selected} onSelect=${onSelect} onShowAll=${onShowAll} />`
      : html`<p class="hint">People in a room see each other at any distance, even if they are not friends. A new room stores its messages and its members’ last locations until it ends.</p>`}
    ${!chatting && html`<${LeftRooms} live=${live} onEnter=${(id) => enter("join", { room: id })} onEnd=${(id) => ask("close", { room: id })} />`}
    ${!chatting && !live.me.guest && html`<${Enter} live=${live} enter=${enter} /><${JoinForm} live=${live} onJoined=${show} />`}
  </div>`;
}

function Room({ live, pin, room, ask, selected, onSelect, onShowAll }) {
  const [link, setLink] = useState("");
  const owner = room.role === "owner";
  const title = room.name || room.room;
  const act = (op, fields) => ask(op, { room: room.room, ...fields });
  const invite = async () => {
    const done = await act("invite", { role: "member" });
    if (done) setLink(publicLink(done.url));
  };
  const revoke = async () => {
    if (!(await act("revoke"))) return;
    setLink("");
    live.emit("say", "All links to this room have ended.");
  };
  // After a kick alone, the id in an old link would still admit other accounts to an open room.
  const kick = async (user) => (await act("kick", { user })) && revoke();
  const me = room.peers.get(live.client.user);
  const hidden = isHidden(live, room);
  const control = (peer) => {
    if (peer === me) return html`<${HideMe} live=${live} room=${room} hidden=${hidden} />`;
    const { name } = live.peerLook(peer);
    return owner && html`<${Kick} live=${live} room=${room.room} user=${peer.user} name=${name} onConfirm=${() => kick(peer.user)}>Remove<span class="hidden"> ${name}</span><//>`;
  };
  const row = (peer) => html`<${Peer} key=${peer.user} live=${live} pin=${pin} peer=${peer} hidden=${peer === me && hidden} open=${peer.user === selected} onSelect=${onSelect}>${peer.role && control(peer)}<//>`;
  const flag = (place, i) => html`<${Peer} key=${place.user} live=${live} pin=${pin} peer=${place} open=${place.user === selected} onSelect=${onSelect}>
    ${room.role !== "guest" && html`<${Confirm} class="unpin" label="Remove" subject=${place.look.name} what=${destructive.removeSpot({ name: place.look.name })} onConfirm=${() => act("pin", { key: room.pins[i].key })} />`}<//>`;
  const people = [me, ...[...room.peers.values()].filter((peer) => peer !== me), ...absentOf(room)].filter(Boolean);
  return html`
    <${Paged} id="room-peers" label="People in this room" people=${people} nameOf=${(peer) => live.peerLook(peer).name} selected=${selected}>${row}<//>
    ${room.pins.length > 0 && html`<ul class="rows" id="room-pins" aria-label="Places in this room">${flagsOf(room).map(flag)}</ul>`}
    ${[...people, ...room.pins].some((item) => item !== me && Number.isFinite(item.lat)) && html`<div class="buttons"><button id="show-all" onClick=${onShowAll}>Show everyone on the map</button></div>`}
    <${Stored} room=${room} />
    ${room.role !== "guest" && html`<div class="buttons"><button id="room-invite" onClick=${invite}>Create invite link</button>
      ${pin.at && html`<${Confirm} label="Meet at my location" onConfirm=${() => act("pin", { key: "meet", name: "Meet here", lat: pin.at.lat, lng: pin.at.lng })}
        what=${destructive.markSpot({ replaces: room.pins.some(({ key }) => key === "meet") })} />`}</div>`}
    ${link && html`<${Link} key=${link} link=${link} />`}
    ${owner && html`<${Extend} live=${live} room=${room} />`}
    <div class="buttons">
      <${LeaveRoom} id="room-leave" live=${live} room=${room} onLeave=${() => act("leave")} />
      ${owner && html`<${Confirm} label="End all links" what=${destructive.endRoomLinks({ name: title })} onConfirm=${revoke} />
        <${Confirm} label="End room" what=${destructive.endRoom({ name: title })} onConfirm=${() => act("close")} />`}
    </div>`;
}

function Link({ link }) {
  return html`<div class="card" ref=${useRevealed(true)}><${Copyable} label="Anyone with this link can join" value=${link}><a id="room-link" href=${link} target="_blank" rel="noopener">${link}</a><//></div>`;
}

/** A person or a place in a room. */
function Peer({ live, pin, peer, hidden, open, onSelect, children }) {
  const card = peer.look ?? live.peerLook(peer);
  const name = peer.look?.name ?? (peer.name || live.nameOf(peer.user)); // the second line marks a guest
  const self = peer.user === live.client.user;
  const located = Number.isFinite(peer.lat);
  const offline = isOffline(peer);
  const accuracy = located && isVague(peer) && (peer.acc ? `± ${metres(peer.acc)}` : "approximate");
  const age = located ? peer.ts && `${offline ? "last seen " : ""}${ago(live.now() - peer.ts)}` : offline ? "offline" : hidden ? "hidden" : "no location";
  const sub = [peer.role !== "member" && (peer.role ?? "place"), accuracy, age].filter(Boolean).join(" · ");
  return html`<li ref=${useRevealed(open)} class="row peer ${open && located ? "open" : ""}" data-user=${peer.user}>
    <button class="row-head" disabled=${!located} aria-expanded=${open && located} onClick=${() => onSelect(open ? "" : peer.user, peer)}>
      <${Avatar} user=${peer.user} card=${card} away=${!located || offline} />
      <span class="who"><span class="name">${name}${self ? " (you)" : ""}</span><span class="sub">${sub}</span></span>
      ${pin.at && located && !self && html`<${Distance} item=${{ ...peer, distance_m: distance(pin.at, peer), bearing_deg: bearing(pin.at, peer) }} />`}
    </button>
    ${children}
    ${open && located && html`<div class="row-body"><${Facts} item=${peer} now=${live.now()} /></div>`}</li>`;
}

function Enter({ live, enter }) {
  const [name, setName] = useState("");
  const [lifetime, setLifetime] = useState(24 * hourMs);
  const create = (e) => {
    e.preventDefault();
    enter("create", { name: name.trim(), open: false, keep: true, until: Date.now() + lifetime });
    setName("");
  };
  return html`<form class="field" id="new-room" onSubmit=${create}>
    <label for="room-new">Create a room</label>
    <input id="room-new" maxlength="64" required placeholder="Name of the room" value=${name} onInput=${(e) => setName(e.currentTarget.value)} />
    <select id="room-lifetime" aria-label="Lifetime of a new room" value=${lifetime} onChange=${(e) => setLifetime(Number(e.currentTarget.value))}>
      ${lifetimes.map(([ms, label]) => html`<option key=${ms} value=${ms}>Ends after ${label}</option>`)}</select>
    <div class="buttons"><button>Create room</button></div>
  </form>`;
}
