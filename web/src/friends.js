// The list of everybody: who asks, friends near and not near, whom I asked and block.
import { useEffect, useState } from "preact/hooks";
import { config } from "./config.js";
import { ago, metres, wind } from "./geo.js";
import { html } from "./html.js";
import { idPattern } from "./identity.js";
import { look } from "./look.js";
import { EndFriendship, Sharing, ending } from "./sharing.js";
import { groups } from "./standing.js";

/** Rows shown at once of each group; there is a button for more. */
const page = 50;
/** Where friends are who are not near is asked this often while somebody looks, ms. */
const lookMs = 30_000;

/** Somebody's letter on their colour; card = {name, color} where there is no connection that knows them. */
export function Avatar({ live, user, card, self, away, small }) {
  const { color, ink, letter } = self ? live.self : live ? live.look(user) : look(user, card);
  return html`<span class="avatar ${away ? "away" : ""} ${small ? "small" : ""}" style=${{ "--who": color, "--ink-on": ink }} aria-hidden="true">${letter}</span>`;
}

export function People({ live, pin, selected, onSelect, onShowAll }) {
  useEffect(() => {
    const off = live.on("view", ({ entered, gone }) => entered.length + gone.length > 0 && live.lookAround());
    const timer = setInterval(() => document.hidden || live.lookAround(), lookMs);
    return () => {
      off();
      clearInterval(timer);
    };
  }, [live]);
  const { near, elsewhere, offline, hidden, ghost } = groups(live);
  const { friends, requests, asked, blocked } = live.mine;
  const far = live.located.filter((f) => !live.near.has(f.user)).sort((a, b) => a.distance_m - b.distance_m);
  const unplaced = pin.server === null || pin.stale;
  const rows = { live, selected, onSelect };
  return html`
    <${Ghost} live=${live} />
    <${Requests} live=${live} users=${requests} />
    ${pin.at && !live.ghost && html`<${Group} id="near" title="Near you" people=${near} ...${rows} row=${Near}
      none=${friends?.size === 0 ? "No friends yet. Ask somebody below." : far.length > 0 ? "" : `No friend within ${metres(live.radius || 0)}. Those who come near appear here by themselves.`} />`}
    <${Group} id="far" title="Farther away" people=${far} ...${rows} row=${Near} />
    ${far.length > 0 && html`<div class="buttons"><button id="show-all" onClick=${onShowAll}>Show everyone on the map</button></div>`}
    <${Group} id="ghosted" title="Friends" people=${ghost} ...${rows} />
    <${Group} id="elsewhere" title=${unplaced ? "Online" : "Elsewhere"} people=${unplaced ? elsewhere.map((f) => ({ ...f, words: "shown once you share your location" })) : elsewhere} ...${rows} />
    <${Group} id="offline" title="Offline" people=${offline} ...${rows} />
    <${Group} id="hidden-from" title="Hidden by you" people=${hidden} ...${rows} />
    <p class="hint" id="rule">${rule(live)}</p>
    <${Some} live=${live} title="You asked" users=${asked}>${(user, name) => html`
      <button class="plain" onClick=${() => live.friend("remove", user)}>Take back<span class="hidden"> what I asked ${name}</span></button>`}<//>
    <${Ask} live=${live} />
    <${Some} live=${live} title="Blocked" users=${blocked}>${(user, name) => html`
      <button class="plain" onClick=${() => live.friend("unblock", user)}>Unblock<span class="hidden"> ${name}</span></button>`}<//>`;
}

/** From how far away friends can see the user on this server. Each friend chooses their own radius. */
export function rule({ settings }) {
  if (!settings) return "";
  if (settings.far) return "Friends you share with see you at any distance.";
  if (!config.radius) return "Friends see you only when you are near them.";
  return `Friends see you only when you are near them: within ${metres(config.radius)}${config.maxRadius > config.radius ? `, or up to ${metres(config.maxRadius)} if they widen their range` : ""}.`;
}

function Group({ id, title, people, none, row = Far, live, selected, onSelect }) {
  const [most, setMost] = useState(page);
  if (!people.length && !none) return null;
  const shown = people.slice(0, most);
  const chosen = people.find((f) => f.user === selected);
  if (chosen && !shown.includes(chosen)) shown.push(chosen);
  return html`<section aria-labelledby=${`${id}-title`}>
    <h2 class="section" id=${`${id}-title`}>${title}${people.length > 0 && html` · <span class="count">${people.length}</span>`}</h2>
    ${!people.length && html`<p class="hint">${none}</p>`}
    <ul class="rows" id=${id}>${shown.map((f) => html`<${row} key=${f.user} live=${live} friend=${f} open=${f.user === selected} onSelect=${onSelect} />`)}</ul>
    ${people.length > shown.length && html`<button class="plain wide" onClick=${() => setMost(most + page)}>Show more of ${people.length}</button>`}
  </section>`;
}

function Row({ live, user, is, away, open, onSelect, sub, end, children }) {
  return html`<li class="row ${open ? "open" : ""} ${live.isFresh(user) ? "fresh" : ""}" data-user=${user} data-is=${is}>
    <button class="row-head" aria-expanded=${open} onClick=${() => onSelect(open ? "" : user)}>
      <${Avatar} live=${live} user=${user} away=${away} />
      <span class="who"><span class="name">${live.nameOf(user)}</span><span class="sub">${sub}</span></span>${end}
    </button>
    ${open && html`<div class="row-body">${children}<${Sharing} live=${live} user=${user} /><${EndFriendship} live=${live} user=${user} /></div>`}
  </li>`;
}

/** How somebody gets about at a speed in m/s. */
function gait({ state, speed }) {
  if (state === "idle" || speed < 0.3) return "at rest";
  if (!Number.isFinite(speed)) return "";
  return speed < 2.5 ? "walking" : speed < 8 ? "cycling" : speed < 38 ? "driving" : "by train";
}

function Near({ live, friend, ...more }) {
  const age = live.now() - friend.ts;
  const area = friend.precision === "area" ? "about a kilometre exact" : "";
  const sub = [area || gait(friend), age < 5000 ? "now" : ago(age)].filter(Boolean).join(", ");
  const end = html`<span class="far"><b>${metres(friend.distance_m)}</b><span class="sub">${wind(friend.bearing_deg)}</span></span>`;
  return html`<${Row} live=${live} user=${friend.user} is=${live.near.has(friend.user) ? "near" : "far"} sub=${sub} end=${end} ...${more}><${Facts} item=${friend} /><//>`;
}

function Facts({ item }) {
  const facts = [
    ["Exact to", item.precision === "area" ? "a square kilometre" : item.acc ? `± ${metres(item.acc)}` : "not told"],
    Number.isFinite(item.speed) && ["Speed", `${Math.round(item.speed * 3.6)} km/h`],
    Number.isFinite(item.battery) && ["Battery", `${Math.round(item.battery * 100)} %`],
  ].filter(Boolean);
  return html`<dl class="facts">${facts.map(([k, v]) => html`<div key=${k}><dt>${k}</dt><dd>${v}</dd></div>`)}</dl>`;
}

const Far = ({ live, friend, ...more }) => html`<${Row} live=${live} user=${friend.user} is=${friend.is} away=${true} sub=${friend.words} ...${more} />`;

/** Says what a ghost must know, and offers the way back. */
function Ghost({ live }) {
  if (!live.ghost) return null;
  const share = live.shareWith("");
  return html`<div class="card" id="is-ghost">
    <p><b>You are a ghost:</b> nobody sees you${live.near.size ? "" : " and you see nobody"}.</p>
    ${share.until > 0 && html`<p class="sub">${ending(live, share)}</p>`}
    <div class="buttons"><button class="primary" onClick=${() => live.hide(false)}>Be seen again</button></div>
  </div>`;
}

// Anybody may take any name, so the id stands there too.
const Requests = ({ live, users }) => [...(users ?? [])].map((user) => html`
  <div class="card request" key=${user} data-user=${user} data-asks="me">
    <${Avatar} live=${live} user=${user} />
    <span class="who"><span class="name">${live.nameOf(user)}</span><span class="sub">${live.nameOf(user) === user ? "" : `${user} `}wants to be your friend</span></span>
    <div class="buttons"><button class="primary" onClick=${() => live.friend("accept", user)}>Accept<span class="hidden"> ${user}</span></button>
    <button class="plain" onClick=${() => live.friend("decline", user)}>Decline<span class="hidden"> ${user}</span></button></div>
  </div>`);

// A list of people with what can be done about each; nothing if it is empty.
function Some({ live, title, users, children }) {
  if (!users?.size) return null;
  return html`<section><h2 class="section">${title}</h2>
    <ul class="rows" aria-label=${title}>
      ${[...users].map((user) => html`<li class="row asked" key=${user} data-user=${user}>
        <${Avatar} live=${live} user=${user} away=${true} /><span class="who"><span class="name">${live.nameOf(user)}</span></span>${children(user, live.nameOf(user))}</li>`)}
    </ul></section>`;
}

function Ask({ live }) {
  const [user, setUser] = useState("");
  const submit = async (e) => {
    e.preventDefault();
    if (await live.friend("request", user.trim())) setUser("");
  };
  return html`<form class="field" onSubmit=${submit}>
    <label for="ask-user">Add a friend by their id${config.dev && html`<span class="sub">, linus for example</span>`}</label>
    <div class="inline"><input id="ask-user" required pattern=${idPattern} autocomplete="off" autocapitalize="none" spellcheck=${false} value=${user} onInput=${(e) => setUser(e.currentTarget.value)} />
    <button class="primary">Ask</button></div>
  </form>`;
}
