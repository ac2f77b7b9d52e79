// The switch for notifications in this browser, and the choice of alerts for each friend.
import { useEffect, useRef, useState } from "preact/hooks";
import { config } from "./config.js";
import { useRequest } from "./controls.js";
import { html } from "./html.js";
import { InstallAdvice } from "./install.js";
import { forgetNtfy, Ntfy, NtfyEnded, resumeNtfy } from "./ntfy.js";
import { forgetPush, isAllowed, isLost, isSubscribed, obstacle, resumePush, subscribe, subscriptionOf, unsubscribe } from "./push.js";
import { isAttendee } from "./sections.js";
import { endSubscription, Failing, Subscriptions, useSubscriptions } from "./subscriptions.js";

/** @import { FieldEvent, Live } from "./types.js" */
/** @typedef {Record<string, boolean>} Choice */

const alerts = { near: "Comes near", places: "Arrives at or leaves a place", silent: "Is silent for an hour", battery: "Has a low battery" };
const lostText = "Notifications are off, so you will not be told of an SOS while Kith is closed.";

/** Renews the subscription once the server has accepted the user, and tracks changes to it. @param {Live} live */
export function usePush(live) {
  const request = useRequest();
  const accepted = live.settings !== null && !live.me.guest;
  const listing = useSubscriptions(live, accepted);
  /** Any action may change the server's list. @param {() => Promise<unknown>} action */
  const run = (action) => request.run(action).then(listing.read);
  const resume = () => void (accepted && run(() => resumePush(live)).then((all) => resumeNtfy(live, all)));
  useEffect(resume, [accepted]);
  // The permission can be revoked, or granted again, while the page is open.
  useEffect(() => void (isLost(live.me.user) && !request.busy && resume()), [isAllowed()]);
  return { ...request, run, listing };
}

/** @param {{live: Live, push: ReturnType<typeof usePush>, onReview: () => void}} props */
export function NotificationWarnings({ live, push: { listing }, onReview }) {
  return html`<${Failing} live=${live} listing=${listing} onReview=${onReview} /><${NtfyEnded} live=${live} listing=${listing} />`;
}

/** @param {{live: Live, push: ReturnType<typeof usePush>}} props */
export function Notifications({ live, push: { busy, error, run, listing } }) {
  const here = subscriptionOf(live.me.user);
  const [on, blocked] = [isSubscribed(live.me.user), obstacle()];
  const toggle = () => busy || run(() => (on ? unsubscribe(live) : subscribe(live)));
  /** @param {string} id */
  const end = async (id) => {
    await endSubscription(live, id);
    if (id === here) await forgetPush(live.me.user);
    forgetNtfy(live.me.user, id);
  };
  const failing = listing.all?.some((s) => s.id === here && s.failing);
  const state = blocked || (busy ? "Please wait…" : on && failing ? "On, but notifications are not arriving." : on ? "On for every SOS. Choose other alerts below, or on a friend’s card."
    : isLost(live.me.user) ? lostText : "Get an SOS and other alerts while Kith is closed.");
  return html`<h2 class="section" id="notifications-title" tabindex="-1">Notifications</h2>
    <label class="switch"><span class="who"><span class="name">Notify this device</span><span class="sub" id="push-state">${state}</span></span>
      <input type="checkbox" role="switch" id="push" disabled=${blocked !== ""} aria-busy=${busy} checked=${on} onChange=${toggle} /><span class="track" aria-hidden="true"></span></label>
    <p class="hint wrong" id="push-error" role="alert">${!blocked && error}</p>
    ${on && html`<div class="buttons"><button id="push-test" disabled=${busy} onClick=${() => run(listing.test)}>Send a test notification</button></div>`}
    <${Subscriptions} live=${live} listing=${listing} here=${here} onEnd=${end} />
    <div class="inset"><${Alerts} live=${live} user="" /><${Ntfy} live=${live} listing=${listing} /></div>`;
}

/**
 * Asks once in each browser that stays signed in.
 * @param {{live: Live, push: ReturnType<typeof usePush>, messages?: boolean}} props messages offers only those of conversations
 */
export function NotificationsPrompt({ live, push, messages = isAttendee(live) }) {
  const { busy, error, run } = push;
  const { user, kept } = live.me;
  if (config.push && isLost(user)) return html`<${Lost} live=${live} push=${push} />`;
  if (!config.push || !kept || live.personal.get("pushAsked") || isSubscribed(user)) return null;
  const blocked = obstacle();
  if (messages && blocked) return null; // Me explains the obstacle
  const accept = () => run(async () => {
    await subscribe(live);
    const { all, alerts: chosen } = await (await live.call("GET", "me/alerts")).json();
    const hasChosen = all || chosen.length > 0;
    if (!hasChosen && !messages) await live.call("PUT", "me/alerts", { body: { places: true, battery: true } });
    live.personal.set("pushAsked", true);
    live.emit("say", "Notifications are on. You can change them under Me.");
  });
  return html`<div class="card" id="push-prompt">
    <p><b>Get notified</b> when ${messages ? "somebody writes to you" : "a friend sends an SOS, arrives at a place or has a low battery"}.</p>
    ${(blocked || error) && html`<p class="sub" role="alert">${blocked || error}</p>`}
    <div class="buttons">${!blocked && html`<button class="primary" disabled=${busy} onClick=${accept}>Turn on notifications</button>`}
      <button class="plain" onClick=${() => run(async () => live.personal.set("pushAsked", true))}>Not now</button></div></div>`;
}

/** The browser has revoked the permission, or dropped the subscription. @param {{live: Live, push: ReturnType<typeof usePush>}} props */
function Lost({ live, push: { busy, error, run } }) {
  const blocked = obstacle();
  /** The card disappears, so the focus moves to the list. @param {(live: Live) => Promise<void>} action @param {string} result */
  const choose = (action, result) => busy || run(async () => {
    await action(live);
    live.personal.set("pushAsked", true);
    document.getElementById("tab-panel")?.focus();
    live.emit("say", `Notifications are ${result}. You can change them under Me.`);
  });
  return html`<div class="card stack" id="push-lost">
    <p role="alert"><b>${lostText}</b></p>
    ${(blocked || error) && html`<p class="sub" role="alert">${blocked || error}</p>`}
    <div class="buttons">${!blocked && html`<button class="primary" aria-busy=${busy} onClick=${() => choose(subscribe, "on")}>Turn on again</button>`}
      <button class="plain" onClick=${() => choose(unsubscribe, "off")}>Leave off</button></div>
    <${InstallAdvice} /></div>`;
}

/** The choice for one friend, or with user "" for all. @param {{live: Live, user: string}} props */
export function Alerts({ live, user }) {
  const [choice, setChoice] = useState(/** @type {Choice | null} */ (null));
  const { error, run } = useRequest();
  const saving = useRef(Promise.resolve());
  // Only the server knows: the browser may have lost its storage, or the topic may have ended.
  const [hasNtfy, setHasNtfy] = useState(false);
  const read = async () => {
    const { subscriptions } = await live.call("GET", "me/push").then((response) => response.json()).catch(() => ({}));
    if (subscriptions) setHasNtfy(subscriptions.some((/** @type {{kind: string}} */ s) => s.kind === "ntfy"));
    const { all, alerts: rows } = await (await live.call("GET", "me/alerts")).json();
    const stored = !user ? all : rows.find((/** @type {{user: string}} */ row) => row.user === user);
    setChoice(Object.fromEntries(Object.keys(alerts).map((kind) => [kind, Boolean(stored?.[kind])])));
  };
  /** @param {Choice} body */
  const choose = (body) => {
    const before = choice;
    setChoice(body);
    // Each request replaces the whole choice, so they must arrive in order.
    saving.current = saving.current.then(() => run(() => live.call("PUT", user ? `me/alerts/${encodeURIComponent(user)}` : "me/alerts", { body }).then(() => {}, async (failure) => {
      await read().catch(() => setChoice(before));
      throw failure;
    })));
  };
  return html`<details class="alerts" onToggle=${(/** @type {{currentTarget: HTMLDetailsElement}} */ e) => e.currentTarget.open && saving.current.then(() => run(read))}>
    <summary>${user ? "Alerts" : "Alerts for all friends"}</summary>
    ${choice && html`<fieldset><legend class="sub">Notify me when ${user ? live.nameOf(user) : "any friend"}:</legend>
      ${Object.entries(alerts).map(([kind, label]) => html`<label key=${kind}><input type="checkbox" name=${kind} checked=${choice[kind]}
        onChange=${(/** @type {FieldEvent} */ e) => choose({ ...choice, [kind]: e.currentTarget.checked })} />${label}</label>`)}</fieldset>
      <p class="sub">SOS is always on. “Comes near” requires your own location. Place and battery alerts require their exact location.${!user && " A change here replaces your choices for single friends."}</p>
      ${!isSubscribed(live.me.user) && !hasNtfy && html`<p class="sub"><b>Notifications are off on this device.</b> Turn them on under Me.</p>`}`}
    <p class="wrong" role="alert">${error}</p>
  </details>`;
}
