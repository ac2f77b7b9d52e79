// People near me who are no friends: only if I let them see me too, and none of us
// exactly.
import { useState } from "preact/hooks";
import { Avatar } from "./friends.js";
import { html } from "./html.js";
import { Unconfirmed } from "./unconfirmed.js";

const far = { "<1": "less than 1 km away", "1-2": "1 to 2 km away", "2-5": "2 to 5 km away", "5-8": "5 to 8 km away" };
const seen = { "10m": "", "1h": ", last seen over 10 minutes ago", today: ", last seen over an hour ago" };

const clock = (ms) => new Date(ms).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit" });

/** Nothing where the node serves no strangers. */
export function Strangers({ live }) {
  const { on, near, min_people, next } = live.client.strangers;
  const [asked, setAsked] = useState(() => new Set());
  if (!live.settings?.strangers) return null;
  const say = (what) => what.catch((e) => live.choices.report(e));
  const greet = (id) => say(live.client.stranger("request", id).then(() => setAsked(new Set([...asked, id]))));
  return html`<section id="strangers" aria-labelledby="strangers-title">
    <h2 class="section" id="strangers-title">Strangers nearby${near.length > 0 && html` <span class="count">${near.length}</span>`}</h2>
    ${!on && html`<${Join} onJoin=${(name) => say(live.client.meetStrangers({ name }))} />`}
    ${on && html`
      <ul class="rows" aria-label="Strangers nearby">
        ${near.map(({ id, name, bucket, seen: when }) => html`<li class="row asked" key=${id}>
          <${Avatar} user=${id} card=${{ name: name || "?" }} />
          <span class="who"><span class="name">${name || "Anonymous"}</span><span class="sub">${far[bucket]}${seen[when]}</span>
            <${Unconfirmed} live=${live} about=${({ stranger }) => stranger === id} /></span>
          <button class="plain" disabled=${asked.has(id)} onClick=${() => greet(id)}>${asked.has(id) ? "Request sent" : "Add friend"}<span class="hidden"> ${name}</span></button>
          <button class="plain" onClick=${() => say(live.awake().stranger("block", id))}>Block<span class="hidden"> ${name}</span></button></li>`)}
      </ul>
      <p class="hint">${near.length === 0 && `No one to show yet. People appear when at least ${min_people} are in an area. `}Next update at ${clock(next - live.clockAhead)}.</p>`}
  </section>`;
}

/** Stays above every tab while strangers can see the user. */
export function StrangersBar({ live }) {
  const { on, until } = live.client.strangers;
  if (!on) return null;
  const stop = () => live.awake().leaveStrangers().catch((e) => live.choices.report(e));
  return html`<div class="bar" id="strangers-on"><span class="who">${live.ghost ? "Meeting strangers is on" : "Strangers nearby can see you"} until ${clock(until - live.clockAhead)}
    <${Unconfirmed} live=${live} about=${({ type }) => type === "strangers"} /></span>
    <button class="plain" onClick=${stop}>Stop<span class="hidden"> meeting strangers</span></button></div>`;
}

function Join({ onJoin }) {
  const [name, setName] = useState("");
  const submit = (e) => {
    e.preventDefault();
    onJoin(name.trim());
  };
  return html`<form class="field" onSubmit=${submit}>
    <label for="strangers-name">For one hour, you and other people nearby who opt in can see each other’s approximate distance. Choose a name to show them.</label>
    <div class="inline"><input id="strangers-name" maxlength="64" autocomplete="off" value=${name} onInput=${(e) => setName(e.currentTarget.value)} />
    <button class="primary">Start</button></div>
  </form>`;
}
