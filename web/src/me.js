// The tab about me: who I am, who sees me, where I am, and behind "Details" the connection.
import { useState } from "preact/hooks";
import { deviceText } from "./allowed.js";
import { ArrivalsSwitch } from "./arrivals.js";
import { isShare } from "./choices.js";
import { Avatar, rule } from "./friends.js";
import { ago, duration, metres } from "./geo.js";
import { html } from "./html.js";
import { Install } from "./install.js";
import { MyData, SignOut } from "./leaving.js";
import { closeText, linkText } from "./link.js";
import { Notifications } from "./notifications.js";
import { retentionText } from "./retention.js";
import { Sharing } from "./sharing.js";
import { Unconfirmed } from "./unconfirmed.js";
import { Units } from "./units.js";

const least = 500;
const most = 50_000;
const steps = 60;
// The slider is logarithmic; what it stands for is rounded to two digits.
const toStep = (m) => Math.round((Math.log(m / least) / Math.log(most / least)) * steps);
const toMetres = (step) => Number((least * (most / least) ** (step / steps)).toPrecision(2));

export function Me({ live, pin, map, offered, licences, onSwitch, onErased, devices, push, more }) {
  const ghost = live.wanted("")?.mode === "none";
  return html`
    ${!live.me.guest && html`<${Shown} live=${live} />${more}
    <h2 class="section">Who can see you</h2>
    <p class="hint">${live.shareWith("")?.mode === "none" ? "Your current location is hidden from all of your friends." : rule(live)}
      ${live.settings?.strangers && " People in Discover get only a rough distance, whatever you share with friends."}</p>
    <label class="switch"><span class="who"><span class="name">Hide my location</span><span class="sub">While you hide, you cannot see your friends.</span>
      <${Unconfirmed} live=${live} about=${(message) => isShare(message, "")} /></span>
      <input type="checkbox" role="switch" id="ghost" disabled=${ghost && !live.mine.share} checked=${ghost} onChange=${(e) => live.hide(e.currentTarget.checked)} /><span class="track" aria-hidden="true"></span></label>
    <${Sharing} live=${live} user="" /><${ArrivalsSwitch} live=${live} />`}
    <h2 class="section">Your location</h2>
    ${pin.server && html`<p class="hint" id="source">${source(pin, live)}</p>`}
    <p class="hint" id="retention">${retentionText(live)}</p>
    <div class="buttons">
      <${Follow} pin=${pin} live=${live} />
      ${!pin.demo && html`<button onClick=${() => (pin.byHand ? pin.stop() : pin.takeInHand())}>${pin.byHand ? "Stop setting manually" : "Set manually"}</button>`}
      ${pin.byHand && html`<button onClick=${() => map().bringPin()}>Move my pin to the map centre</button>`}
      ${pin.at && html`<button onClick=${() => map().frame()}>Show nearby friends</button>`}
    </div>
    ${pin.byHand && html`<p class="hint">Drag your pin, or focus it and use the arrow keys. Hold Shift for larger steps.</p>`}
    ${!live.me.guest && html`<${Radius} live=${live} /><${Notifications} live=${live} push=${push} />${devices}<${Install} />`}
    <h2 class="section">Units</h2>
    <${Units} onChange=${() => (map().redraw(), live.emit("change"))} />
    <h2 class="section">${offered.length > 1 ? "Demo users" : "This browser"}</h2>
    <div class="buttons">
      ${offered.length > 1 && html`<${Another} live=${live} offered=${offered} />`}
      <${SignOut} live=${live} onLeave=${onSwitch} />
    </div>
    ${!live.me.guest && html`<${MyData} live=${live} onErased=${onErased} />`}
    <${Details} live=${live} licences=${licences} />`;
}

/** Which device the server has my position from. */
function source({ server, fix }, live) {
  const said = `${server.mock ? "Set manually in" : "From"} ${deviceText(server)}, ${ago(live.now() - server.ts)}.`;
  return fix && !server.this_device ? `${said} This browser will take over if it moves while that device is stationary.` : said;
}

/** My name and colour, as friends see them. */
function Shown({ live }) {
  const { name, color } = live.self;
  const [typed, setTyped] = useState(null);
  const set = async (card) => {
    try {
      await live.client.setCard(card);
    } catch (e) {
      live.emit("say", e.message);
    }
    setTyped(null);
  };
  const save = (e) => {
    e.preventDefault();
    if (typed !== null && typed !== name) set({ name: typed });
  };
  return html`<form class="my-card" onSubmit=${save}>
    <label class="my-color" title="Change your colour"><${Avatar} live=${live} self=${true} /><span class="hidden">Your colour</span>
      <input type="color" value=${color} onChange=${(e) => set({ color: e.currentTarget.value })} /></label>
    <label class="who"><span class="hidden">Your name</span>
      <input id="my-name" required maxlength="64" autocomplete="off" value=${typed ?? name} onInput=${(e) => setTyped(e.currentTarget.value)} /></label>
    ${typed !== null && typed !== name && html`<button class="primary">Save</button>`}
  </form>`;
}

function Follow({ pin, live }) {
  const toggle = async () => {
    if (pin.following) return pin.stop();
    const wrong = await pin.use();
    if (wrong) live.emit("say", wrong);
  };
  return html`<button class=${pin.following ? "" : "primary"} aria-pressed=${pin.following} onClick=${toggle}>${pin.following ? "Stop using my location" : "Use my location"}</button>`;
}

function Radius({ live }) {
  const [dragged, setDragged] = useState(null);
  const metresNow = dragged ?? live.radius;
  if (!metresNow) return null;
  return html`<div class="field">
    <label for="radius">${live.settings?.far ? "Count friends as nearby" : "Show friends"} within <b>${metres(metresNow)}</b></label>
    <input id="radius" type="range" min="0" max=${steps} value=${toStep(metresNow)} aria-valuetext=${metres(metresNow)}
      onInput=${(e) => setDragged(toMetres(Number(e.currentTarget.value)))}
      onChange=${(e) => {
        setDragged(null);
        live.setRadius(toMetres(Number(e.currentTarget.value)));
      }} />
  </div>`;
}

/** A link that opens the next persona in a new tab. */
export function Another({ live, offered }) {
  const i = offered.findIndex((p) => p.user === live.me.user);
  const next = offered[(i + 1) % offered.length];
  const href = `./#user=${encodeURIComponent(next.user)}`;
  return html`<a class="button another" href=${href} target="_blank" rel="noopener">Open ${next.name || next.user} in a new tab <span aria-hidden="true">↗</span></a>`;
}

function Details({ live, licences }) {
  const { link, node, pending } = live;
  const rows = [
    ["User ID", live.me.user],
    ["Connection", linkText(link, live.cutOff).long],
    ["Unsent updates", pending === 0 ? "none" : pending],
    ["Unconfirmed choices", Math.max(live.choices.waiting.length, live.chosen.size) || "none", "waiting-choices"],
    node && ["Node", node],
    live.settings && ["Update interval", duration(live.settings.fix_s * 1000)],
    link.last && ["Last disconnection", `${closeText(link.last)} (${link.last.code})`],
  ].filter(Boolean);
  return html`<details class="details"><summary>Details</summary>
    <dl class="facts column">${rows.map(([k, v, id]) => html`<div key=${k}><dt>${k}</dt><dd id=${id}>${v}</dd></div>`)}</dl>
    <p class="hint"><a href=${licences}>Third-party licences</a></p></details>`;
}
