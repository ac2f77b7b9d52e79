// The list of everybody: who asks, friends near and not near, whom I asked and block.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { markOf } from "./allowed.js";
import { FriendArrivals } from "./arrivals.js";
import { config } from "./config.js";
import { Distance, Facts, LowBattery } from "./facts.js";
import { ago, metres } from "./geo.js";
import { html } from "./html.js";
import { idPattern } from "./identity.js";
import { Introduce, hasFriendNamed } from "./introductions.js";
import { look } from "./look.js";
import { MatchShare } from "./match.js";
import { isMatch } from "./matchshare.js";
import { Alerts } from "./notifications.js";
import { Paged } from "./paged.js";
import { isVague } from "./precision.js";
import { ReportButton } from "./report.js";
import { isAttendee } from "./sections.js";
import { EndFriendship, Sharing, ending } from "./sharing.js";
import { groups } from "./standing.js";
import { Unconfirmed } from "./unconfirmed.js";

/** Somebody's letter on their colour; card = {name, color} where there is no connection that knows them. */
export function Avatar({ live, user, card, self, away, small }) {
  const { color, ink, letter } = self ? live.self : live ? live.look(user) : card?.letter ? card : look(user, card);
  return html`<span class="avatar ${away ? "away" : ""} ${small ? "small" : ""}" style=${{ "--who": color, "--ink-on": ink }} aria-hidden="true">${letter}</span>`;
}

/** Prompts follow the people, so that they cannot push them out of sight. */
export function People({ live, pin, selected, onSelect, onShowAll, prompts, invite }) {
  useEffect(() => live.lookAgain(), [live, selected]);
  const { near, far, reconnecting, elsewhere, offline, hidden, ghost } = groups(live);
  const { friends, asked, blocked } = live.mine;
  const unplaced = pin.server === null || pin.stale;
  const awaitsMatch = isAttendee(live) && friends?.size === 0;
  const rows = { live, selected, onSelect };
  const showAll = html`<div class="buttons"><button id="show-all" onClick=${onShowAll}>Show everyone on the map</button></div>`;
  return html`
    <${Ghost} live=${live} />
    ${!friends && live.link.last && html`<p class="hint">Your friends appear once the server can be reached. An SOS or a hide waits until then.</p>`}
    <${Requests} live=${live} users=${live.discovery.otherRequests} />
    ${awaitsMatch && html`<div class="empty"><b>No friends yet</b><p>Say hello in Discover. Once a greeting is accepted, you find that person here and on the map.</p></div>`}
    ${pin.at && !live.ghost && !awaitsMatch && html`<${Group} id="near" title="Nearby" people=${near} ...${rows}
      none=${friends?.size === 0 ? "No friends yet. Add one below." : far.length + reconnecting.length > 0 ? "" : `No friends within ${metres(live.radius || 0)}. They appear here when they are nearby.`} />`}
    <${Group} id="far" title=${pin.server === null ? "Friends" : "Farther away"} people=${far} ...${rows} />
    ${far.length > 0 && showAll}
    <${Group} id="reconnecting" title="Reconnecting" people=${reconnecting} ...${rows} />
    <${Group} id="ghosted" title="Friends" people=${ghost} ...${rows} />
    <${Group} id="elsewhere" title=${unplaced ? "Online" : "Out of range"} people=${unplaced ? elsewhere.map((f) => ({ ...f, words: "share your location to see theirs" })) : elsewhere} ...${rows} />
    <${Group} id="offline" title="Offline" people=${offline} ...${rows} />
    ${far.length === 0 && live.located.length > near.length && showAll}
    <${Group} id="hidden-from" title="Not sharing with" people=${hidden} ...${rows} />
    <div class="prompts">${prompts}</div>
    <p class="hint" id="rule">${rule(live)}</p>
    <${Some} live=${live} title="Sent requests" users=${asked}>${(user, name) => html`
      <button class="plain" onClick=${() => live.friend("remove", user)}>Cancel<span class="hidden"> request to ${name}</span></button>`}<//>
    ${invite}
    <${Ask} live=${live} />
    <${Some} live=${live} title="Blocked" users=${blocked}>${(user, name) => html`
      <button class="plain" onClick=${() => live.friend("unblock", user)}>Unblock<span class="hidden"> ${name}</span></button>
      <${ReportButton} live=${live} id=${user} name=${name} />`}<//>`;
}

/** From how far away friends can see the user on this server. Each friend chooses their own radius. */
export function rule({ settings }) {
  if (!settings) return "";
  if (settings.far) return "Friends you share with can see you at any distance.";
  if (!config.radius) return "Friends can see you only when you are nearby.";
  return `Friends can see you only within ${metres(config.radius)}${config.maxRadius > config.radius ? `, or up to ${metres(config.maxRadius)} if they widen their range` : ""}.`;
}

function Group({ id, title, people, none, live, selected, onSelect }) {
  if (!people.length && !none) return null;
  return html`<section aria-labelledby=${`${id}-title`}>
    <h2 class="section" id=${`${id}-title`}>${title}${people.length > 0 && html` · <span class="count">${people.length}</span>`}</h2>
    ${!people.length && html`<p class="hint">${none}</p>`}
    <${Paged} id=${id} label=${title} people=${people} nameOf=${(f) => live.nameOf(f.user)} selected=${selected}>${(f) => html`
      <${Number.isFinite(f.lat) ? Near : Far} key=${f.user} live=${live} friend=${f} open=${f.user === selected} onSelect=${onSelect} />`}<//>
  </section>`;
}

/** A ref for a row, which is scrolled into view when it opens. */
export function useRevealed(open) {
  const row = useRef(null);
  useLayoutEffect(() => void (open && row.current.scrollIntoView({ block: "nearest" })), [open]);
  return row;
}

function Row({ live, user, is, away, open, onSelect, sub, end, children }) {
  const visit = live.visits.text(user);
  const greeting = live.greetings.of(user);
  const mark = markOf(live, user);
  return html`<li ref=${useRevealed(open)} class="row ${open ? "open" : ""} ${live.isFresh(user) ? "fresh" : ""}" data-user=${user} data-is=${is}>
    <button class="row-head" aria-expanded=${open} onClick=${() => onSelect(open ? "" : user)}>
      <${Avatar} live=${live} user=${user} away=${away} />
      <span class="who"><span class="name">${live.nameOf(user)}</span>${greeting?.name && html`<span class="sub alias">met as <bdi>${greeting.name}</bdi></span>`}
        ${greeting && live.greetings.isUnread(greeting) && html`<span><span class="waiting">new message</span></span>`}
        ${visit && html`<span class="sub visit">${visit}</span>`}<span class="sub">${sub}</span>
        ${mark && html`<span class="sub allows">${mark}</span>`}
        <${Unconfirmed} live=${live} about=${(message) => message.user === user} /></span>${end}
    </button>
    ${open && html`<div class="row-body">${greeting && html`<button class="primary wide message" onClick=${() => live.greetings.show(greeting.id)}>Message</button>`}
      ${children}${isMatch(live, user) && html`<${MatchShare} live=${live} user=${user} />`}<${FriendArrivals} live=${live} user=${user} /><${Sharing} live=${live} user=${user} /><${Alerts} live=${live} user=${user} /><${Introduce} live=${live} user=${user} /><${EndFriendship} live=${live} user=${user} /></div>`}
  </li>`;
}

/** How somebody gets about at a speed in m/s. */
function gait({ state, speed }) {
  if (state === "idle" || speed < 0.3) return "stationary";
  if (!Number.isFinite(speed)) return "";
  return speed < 2.5 ? "walking" : speed < 8 ? "cycling" : speed < 38 ? "driving" : "travelling fast";
}

function Near({ live, friend, ...more }) {
  const age = live.now() - friend.ts;
  const away = friend.is === "offline";
  const sub = [isVague(friend) ? "approximate" : !away && gait(friend), away ? friend.words : age < 5000 ? "now" : ago(age)].filter(Boolean).join(", ");
  return html`<${Row} live=${live} user=${friend.user} is=${friend.is} away=${away} sub=${html`${sub}<${LowBattery} item=${friend} />`} end=${html`<${Distance} item=${friend} />`} ...${more}>
    <${Facts} item=${friend} now=${live.now()} /><//>`;
}

const Far = ({ live, friend, ...more }) => html`<${Row} live=${live} user=${friend.user} is=${friend.is} away=${true} sub=${friend.words} ...${more} />`;

/** Says what a ghost must know, and offers the way back. */
function Ghost({ live }) {
  if (!live.ghost) return null;
  const share = live.shareWith("");
  return html`<div class="card" id="is-ghost">
    <p><b>Your current location is hidden</b>${live.near.size ? "" : ", and you cannot see your friends"}.</p>
    ${ending(live, share) && html`<p class="sub">${ending(live, share)}</p>`}
    <div class="buttons"><button class="primary" onClick=${() => live.hide(false)}>Stop hiding</button></div>
  </div>`;
}

function introducedBy(live, user) {
  const via = live.mine.introducers?.get(user);
  return live.mine.friends?.has(via) ? `, introduced by ${live.nameOf(via)}` : "";
}

/** Anybody may take any name, so a request shows the id unless a friend vouches for an unambiguous name. */
const needsID = (live, user) => live.nameOf(user) !== user && (!introducedBy(live, user) || hasFriendNamed(live, live.nameOf(user)));

const Requests = ({ live, users }) => [...(users ?? [])].map((user) => html`
  <div class="card request" key=${user} data-user=${user} data-asks="me">
    <${Avatar} live=${live} user=${user} />
    <span class="who"><span class="name">${live.nameOf(user)}</span><span class="sub">${needsID(live, user) ? `${user} ` : ""}wants to be your friend${introducedBy(live, user)}</span></span>
    <div class="buttons"><button class="primary" onClick=${() => live.friend("accept", user)}>Accept<span class="hidden"> ${live.nameOf(user)}</span></button>
    <button class="plain" onClick=${() => live.friend("decline", user)}>Decline<span class="hidden"> ${live.nameOf(user)}</span></button>
    <button class="plain" onClick=${() => live.friend("block", user)}>Block<span class="hidden"> ${live.nameOf(user)}</span></button>
    <${ReportButton} live=${live} id=${user} name=${live.nameOf(user)} /></div>
  </div>`);

// A list of people with what can be done about each; nothing if it is empty.
function Some({ live, title, users, children }) {
  if (!users?.size) return null;
  return html`<section><h2 class="section">${title}</h2>
    <ul class="rows" aria-label=${title}>
      ${[...users].map((user) => html`<li class="row asked" key=${user} data-user=${user}>
        <${Avatar} live=${live} user=${user} away=${true} /><span class="who"><span class="name">${live.nameOf(user)}</span>
          <${Unconfirmed} live=${live} about=${(message) => message.user === user} /></span>${children(user, live.nameOf(user))}</li>`)}
    </ul></section>`;
}

function Ask({ live }) {
  const [user, setUser] = useState("");
  const submit = async (e) => {
    e.preventDefault();
    if (await live.friend("request", user.trim())) setUser("");
  };
  return html`<form class="field" onSubmit=${submit}>
    <label for="ask-user">Add a friend by user ID<span class="sub"> (${config.dev ? "for example, linus" : `yours is ${config.invites ? "under Me, Details" : live.me.user}`})</span></label>
    <div class="inline"><input id="ask-user" required pattern=${idPattern} autocomplete="off" autocapitalize="none" spellcheck=${false} value=${user} onInput=${(e) => setUser(e.currentTarget.value)} />
    <button class="primary">Send request</button></div>
  </form>`;
}
