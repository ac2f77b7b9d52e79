// The switch for notifications in this browser, and the choice of alerts for each friend.
import { useEffect, useRef, useState } from "preact/hooks";
import { useRequest } from "./controls.js";
import { html } from "./html.js";
import { isSubscribed, obstacle, resumePush, subscribe, unsubscribe } from "./push.js";

/** @import { FieldEvent, Live } from "./types.js" */
/** @typedef {Record<string, boolean>} Choice */

const alerts = { near: "Comes near", places: "Arrives at or leaves a place", silent: "Is silent for an hour", battery: "Has a low battery" };

/** Renews the subscription once the server has accepted the user, and tracks changes to it. @param {Live} live */
export function usePush(live) {
  const request = useRequest();
  const accepted = live.settings !== null && !live.me.guest;
  useEffect(() => void (accepted && request.run(() => resumePush(live))), [accepted]);
  return request;
}

/** @param {{live: Live, push: ReturnType<typeof usePush>}} props */
export function Notifications({ live, push: { busy, error, run } }) {
  const [on, blocked] = [isSubscribed(live.me.user), obstacle()];
  const toggle = () => busy || run(() => (on ? unsubscribe(live) : subscribe(live)));
  const state = blocked || (busy ? "Please wait…" : on ? "On for every SOS. Choose other alerts on each friend’s card." : "Get an SOS and other alerts while Kith is closed.");
  return html`<h2 class="section">Notifications</h2>
    <label class="switch"><span class="who"><span class="name">Notify this device</span><span class="sub" id="push-state">${state}</span></span>
      <input type="checkbox" role="switch" id="push" disabled=${blocked !== ""} aria-busy=${busy} checked=${on} onChange=${toggle} /><span class="track" aria-hidden="true"></span></label>
    <p class="hint wrong" id="push-error" role="alert">${!blocked && error}</p>`;
}

/** @param {{live: Live, user: string}} props */
export function Alerts({ live, user }) {
  const [choice, setChoice] = useState(/** @type {Choice | null} */ (null));
  const { error, run } = useRequest();
  const saving = useRef(Promise.resolve());
  const read = async () => {
    const all = (await (await live.call("GET", "me/alerts")).json()).alerts;
    const stored = all.find((/** @type {{user: string}} */ row) => row.user === user);
    setChoice(Object.fromEntries(Object.keys(alerts).map((kind) => [kind, Boolean(stored?.[kind])])));
  };
  /** @param {Choice} body */
  const choose = (body) => {
    const before = choice;
    setChoice(body);
    // Each request replaces the whole choice, so they must arrive in order.
    saving.current = saving.current.then(() => run(() => live.call("PUT", `me/alerts/${encodeURIComponent(user)}`, { body }).then(() => {}, async (failure) => {
      await read().catch(() => setChoice(before));
      throw failure;
    })));
  };
  return html`<details class="alerts" onToggle=${(/** @type {{currentTarget: HTMLDetailsElement}} */ e) => e.currentTarget.open && saving.current.then(() => run(read))}>
    <summary>Alerts</summary>
    ${choice && html`<fieldset><legend class="sub">Notify me when ${live.nameOf(user)}:</legend>
      ${Object.entries(alerts).map(([kind, label]) => html`<label key=${kind}><input type="checkbox" name=${kind} checked=${choice[kind]}
        onChange=${(/** @type {FieldEvent} */ e) => choose({ ...choice, [kind]: e.currentTarget.checked })} />${label}</label>`)}</fieldset>
      <p class="sub">SOS is always on. “Comes near” requires your own location. Place and battery alerts require their exact location.</p>
      ${!isSubscribed(live.me.user) && html`<p class="sub"><b>Notifications are off on this device.</b> Turn them on under Me.</p>`}`}
    <p class="wrong" role="alert">${error}</p>
  </details>`;
}
