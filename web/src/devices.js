// The user's signed-in browsers and device keys, and the settings for tracking apps.
import { useEffect, useRef, useState } from "preact/hooks";
import { deviceText } from "./allowed.js";
import { messageOf } from "./api.js";
import { base } from "./config.js";
import { Confirm } from "./confirm.js";
import { Copyable, useRequest } from "./controls.js";
import { timeText } from "./days.js";
import { destructive } from "./destructive.js";
import { ago } from "./geo.js";
import { html } from "./html.js";
import { seen } from "./standing.js";

/** @import { FieldEvent, Live } from "./types.js" */
/** @typedef {{device: string, kind: "app" | "browser", created: number, last_seen?: number, current?: true, dropped?: Dropped}} Device */
/** @typedef {{count: number, at: number, code: string, message: string}} Dropped */
/** @typedef {{name: string, value: string}} Setting */
/** @typedef {{id: string, name: string, stores?: Setting[], prepare?: string[], where: string, settings: Setting[], note?: string, link?: string, qr?: string}} App */
/** @typedef {{device: string, apps: App[]}} NewKey */

/** How often the list is read while a new key is on screen, to show its first report. */
const pollMs = 3000;

/**
 * @param {{live: Live, created: NewKey | null, onCreated: (key: NewKey | null) => void, children: unknown}} props
 *   The page holds the new key, so that switching tabs does not lose it.
 */
export function Devices({ live, created, onCreated, children }) {
  const [devices, setDevices] = useState(/** @type {Device[]} */ ([]));
  const [name, setName] = useState("");
  const [listing, change] = [useRequest(), useRequest()];
  const online = live.link.state === "open";
  const list = () => listing.run(async () => setDevices((await (await live.call("GET", "me/devices")).json()).devices));
  useEffect(() => live.on("signedIn", list), []);
  useEffect(() => {
    if (!online) return;
    list();
    if (!created) return;
    const timer = setInterval(() => document.hidden || list(), pollMs);
    return () => clearInterval(timer);
  }, [online, created]);
  /** @param {Event} event */
  const create = (event) => {
    event.preventDefault();
    change.run(async () => {
      onCreated(await (await live.call("POST", "me/devices", { body: { device: name.trim(), base_url: base() } })).json());
      setName("");
    });
  };
  /** @param {string} device */
  const revoke = (device) => change.run(async () => {
    await live.call("DELETE", `me/devices/${encodeURIComponent(device)}`);
    if (created?.device === device) onCreated(null);
    await list();
  });
  const revokeOthers = () => change.run(async () => {
    await live.call("DELETE", "me/devices?all=true");
    onCreated(null);
    live.emit("say", "Your other devices are signed out.");
    await list();
  });
  const others = devices.filter(({ current }) => !current).map(({ device }) => `“${device}”`);
  return html`<section id="devices" aria-labelledby="devices-title">
    <h2 class="section" id="devices-title" tabindex="-1">Your devices</h2>
    <ul class="rows">${devices.map(({ device, kind, last_seen, current, dropped }) => html`<li class="row asked" key=${device} data-device=${device}>
      <span class="who"><span class="name">${device}</span>
        <span class="sub">${current ? "This browser" : `${kind === "app" ? "App" : "Browser"} · ${last_seen ? `last used ${seen(last_seen, live.now())}` : "not used yet"}`}</span>
        ${dropped && html`<span class="sub dropped">${droppedText(dropped, live.now())}</span>`}</span>
      ${!current && html`<${Confirm} label="Disconnect" subject=${device} what=${destructive.disconnectDevice({ name: device, isBrowser: kind === "browser" })} onConfirm=${() => revoke(device)} />`}</li>`)}</ul>
    ${others.length > 0 && html`<div class="buttons" id="revoke-all"><${Confirm} label="Lost a phone? Sign out all other devices" onConfirm=${revokeOthers}
      what=${destructive.disconnectOthers({ names: others })} /></div>`}
    ${children}
    ${created ? html`<${Settings} live=${live} created=${created} used=${devices.find(({ device }) => device === created.device)} onDone=${() => onCreated(null)} />` : html`<form class="field" onSubmit=${create}>
      <label for="device-name">Connect a phone app<span class="sub block">This page shares your location only while it is on screen. An app such as OwnTracks continues in the background.</span></label>
      <div class="inline"><input id="device-name" required maxlength="64" autocomplete="off" placeholder="Phone name" value=${name}
        onInput=${(/** @type {FieldEvent} */ e) => setName(e.currentTarget.value)} /><button class="primary" disabled=${change.busy}>Connect app</button></div></form>`}
    <p class="hint wrong" role="alert">${change.error || listing.error}</p>
  </section>`;
}

/** How many of a device's points the server dropped, and why. @param {Dropped} dropped @param {number} now */
export function droppedText({ count, at, code, message }, now) {
  const points = count === 1 ? "1 point dropped" : `${count.toLocaleString()} points dropped, most recently`;
  const when = now - at < 86_400_000 ? ago(now - at) : `on ${timeText(at, now)}`;
  return `${points} ${when}. ${messageOf(message || code).replace(/\.?$/, ".")}`;
}

/**
 * Whether a position has arrived with a new key. Its use alone proves nothing, since apps also send other messages.
 * @param {Live} live @param {Device} [key] each new value repeats the check
 */
function useFirstPosition(live, key) {
  const [received, setReceived] = useState(false);
  const check = async () => {
    /** @type {{devices: {device: string, last_seen?: number}[]}} */
    const { devices } = await (await live.call("GET", "me")).json();
    if (devices.some(({ device, last_seen }) => device === key?.device && last_seen)) setReceived(true);
  };
  useEffect(() => void (key?.last_seen && !received && check().catch(() => {})), [key]);
  return received;
}

/** Says which device others see, since a position that has arrived need not be the one that counts. @param {Live} live @param {string} device */
function leaderText({ client: { allowed } }, device) {
  if (!allowed) return "";
  const { position } = allowed;
  if (position.state === "none" || position.state === "stale") return "Others will see the next one.";
  if (position.device === device) return `Others see the location from “${device}”.`;
  return `Others still see the location from ${deviceText(position)}. “${device}” takes over when it moves, or when that device stops.`;
}

/** @param {{live: Live, created: NewKey, used?: Device, onDone: () => void}} props used is the key's row in the list */
function Settings({ live, created: { device, apps }, used, onDone }) {
  const [id, setID] = useState("");
  const card = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    card.current?.querySelector("select")?.focus();
    card.current?.scrollIntoView({ block: "start" });
  }, []);
  const received = useFirstPosition(live, used);
  const app = apps.find((a) => a.id === id) ?? apps[0];
  const manual = html`<div class="stack"><p>Enter these under ${app.where}.</p>
    ${app.settings.map(({ name, value }) => html`<${Copyable} key=${app.id + name} label=${name} value=${value} />`)}
    ${app.note && !app.link && html`<p class="sub">${app.note}</p>`}</div>`;
  return html`<div class="card stack" id="device-settings" ref=${card}>
    <p><b>Settings for “${device}”</b><span class="sub block">They contain a password and are shown only once.</span></p>
    <select aria-label="App" value=${app.id} onChange=${(/** @type {FieldEvent} */ e) => setID(e.currentTarget.value)}>
      ${apps.map((a) => html`<option key=${a.id} value=${a.id}>${a.name}</option>`)}</select>
    <ol class="steps">
      <li>Install ${app.name}.${app.stores && html`<div class="buttons">
        ${app.stores.map(({ name, value }) => html`<a key=${name} class="button" href=${value} target="_blank" rel="noreferrer">${name}</a>`)}</div>`}</li>
      ${app.prepare?.map((step) => html`<li key=${step}>${step}</li>`)}
      <li>${app.link ? html`Apply the settings.<div class="buttons"><a class="button" href=${app.link}>Set up ${app.name} on this phone</a></div>
        ${app.qr && html`<details><summary>QR code for another phone</summary><img class="qr" src=${app.qr} alt=${`QR code with the settings for ${app.name}`} /></details>`}
        <details><summary>Enter them by hand</summary>${manual}</details>${app.note && html`<p class="sub">${app.note}</p>`}` : manual}</li>
      <li id="first-position"><span role="status">${received ? html`<b>First position received.</b> ${leaderText(live, device)}`
        : `${used?.last_seen ? "The app has connected. " : ""}Waiting for the first position…`}</span></li>
    </ol>
    <button class="primary" onClick=${onDone}>Done</button>
  </div>`;
}
