// The user's signed-in browsers and device keys, and the settings for tracking apps.
import { useEffect, useRef, useState } from "preact/hooks";
import { messageOf } from "./api.js";
import { base } from "./config.js";
import { Confirm, Copyable, useRequest } from "./controls.js";
import { timeText } from "./days.js";
import { ago } from "./geo.js";
import { html } from "./html.js";
import { seen } from "./standing.js";

/** @import { FieldEvent, Live } from "./types.js" */
/** @typedef {{device: string, kind: "app" | "browser", last_seen?: number, current?: true, dropped?: Dropped}} Device */
/** @typedef {{count: number, at: number, code: string, message: string}} Dropped */
/** @typedef {{id: string, name: string, where: string, settings: {name: string, value: string}[], note?: string, link?: string, qr?: string}} App */
/** @typedef {{device: string, apps: App[]}} NewKey */

/** How often the list is read while a new key is on screen, to show its first report. */
const pollMs = 5000;

/**
 * @param {{live: Live, created: NewKey | null, onCreated: (key: NewKey | null) => void}} props
 *   The page holds the new key, so that switching tabs does not lose it.
 */
export function Devices({ live, created, onCreated }) {
  const [devices, setDevices] = useState(/** @type {Device[]} */ ([]));
  const [name, setName] = useState("");
  const [listing, change] = [useRequest(), useRequest()];
  const online = live.link.state === "open";
  const list = () => listing.run(async () => setDevices((await (await live.call("GET", "me/devices")).json()).devices));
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
  return html`<section id="devices" aria-labelledby="devices-title">
    <h2 class="section" id="devices-title">Your devices</h2>
    <ul class="rows">${devices.map(({ device, kind, last_seen, current, dropped }) => html`<li class="row asked" key=${device} data-device=${device}>
      <span class="who"><span class="name">${device}</span>
        <span class="sub">${current ? "This browser" : `${kind === "app" ? "App" : "Browser"} · ${last_seen ? `last used ${seen(last_seen, live.now())}` : "not used yet"}`}</span>
        ${dropped && html`<span class="sub dropped">${droppedText(dropped, live.now())}</span>`}</span>
      ${!current && html`<${Confirm} label="Revoke" subject=${device} question=${`“${device}” will lose access to your account immediately.`} onConfirm=${() => revoke(device)} />`}</li>`)}</ul>
    ${created ? html`<${Settings} created=${created} onDone=${() => onCreated(null)} />` : html`<form class="field" onSubmit=${create}>
      <label for="device-name">Connect a phone app<span class="sub block">This page shares your location only while it is on screen. An app such as OwnTracks continues in the background.</span></label>
      <div class="inline"><input id="device-name" required maxlength="64" autocomplete="off" placeholder="Phone name" value=${name}
        onInput=${(/** @type {FieldEvent} */ e) => setName(e.currentTarget.value)} /><button class="primary" disabled=${change.busy}>Create key</button></div></form>`}
    <p class="hint wrong" role="alert">${change.error || listing.error}</p>
  </section>`;
}

/** How many of a device's points the server dropped, and why. @param {Dropped} dropped @param {number} now */
export function droppedText({ count, at, code, message }, now) {
  const points = count === 1 ? "1 point dropped" : `${count.toLocaleString()} points dropped, most recently`;
  const when = now - at < 86_400_000 ? ago(now - at) : `on ${timeText(at, now)}`;
  return `${points} ${when}. ${messageOf(message || code).replace(/\.?$/, ".")}`;
}

/** @param {{created: NewKey, onDone: () => void}} props */
function Settings({ created: { device, apps }, onDone }) {
  const [id, setID] = useState("");
  const card = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    card.current?.querySelector("select")?.focus();
    card.current?.scrollIntoView({ block: "nearest" });
  }, []);
  const app = apps.find((a) => a.id === id) ?? apps[0];
  return html`<div class="card stack" id="device-settings" ref=${card}>
    <p><b>Settings for “${device}”</b><span class="sub block">They contain a secret key and are shown only once.</span></p>
    <select aria-label="App" value=${app.id} onChange=${(/** @type {FieldEvent} */ e) => setID(e.currentTarget.value)}>
      ${apps.map((a) => html`<option key=${a.id} value=${a.id}>${a.name}</option>`)}</select>
    ${app.link && html`<a class="button" href=${app.link}>Set up ${app.name} on this phone</a>`}
    ${app.qr && html`<details><summary>QR code for another phone</summary><img class="qr" src=${app.qr} alt=${`QR code with the settings for ${app.name}`} /></details>`}
    <p>${app.where}</p>
    ${app.settings.map(({ name, value }) => html`<${Copyable} key=${app.id + name} label=${name} value=${value} />`)}
    ${app.note && html`<p class="sub">${app.note}</p>`}
    <button class="primary" onClick=${onDone}>Done</button>
  </div>`;
}
