// Invites that this browser creates, for another browser or for a new user, and the notice of a new browser.
import { useEffect, useRef, useState } from "preact/hooks";
import { base, config } from "./config.js";
import { Copyable, useRequest } from "./controls.js";
import { timeText } from "./days.js";
import { html } from "./html.js";
import { friendsOf, hasFriendNamed, most, useTicks } from "./introductions.js";
import { load, save } from "./saved.js";
import { isKey } from "./session.js";
import { invitedEntry } from "./standing.js";

/** @import { Device } from "./devices.js" */
/** @import { FieldEvent, Live } from "./types.js" */
/** @typedef {{url: string, qr: string, expires: number, user?: string, name?: string}} Invite */
/** @typedef {ReturnType<typeof useInvite>} Inviting */

/** One invite. The page holds it, so that switching tabs does not lose the link. @param {Live} live */
export function useInvite(live) {
  const [invite, setInvite] = useState(/** @type {Invite | null} */ (null));
  const { busy, error, run } = useRequest();
  /** @param {string} [name] of a new user @param {string[]} [introduce] friends to whom that user is introduced */
  const create = (name, introduce) => busy || run(async () => {
    const response = await live.call("POST", "me/invites", { body: { name, introduce, base_url: base() } });
    const created = await response.json();
    if (created.user) save(invitedEntry, { ...load(invitedEntry), [created.user]: created.expires });
    setInvite({ ...created, name });
  });
  useEffect(() => live.on("signedIn", () => setInvite((shown) => (shown?.user ? shown : null))), []);
  useEffect(() => forgetJoined(live));
  return { invite, busy, error, create, close: () => setInvite(null) };
}

/** Keeps a friend who has joined and then hides from appearing as invited again. @param {Live} live */
function forgetJoined(live) {
  const all = Object.entries(load(invitedEntry) ?? {});
  const open = all.filter(([user, expires]) => expires > live.now() && !live.locate(user) && !live.mine.friends?.get(user)?.last_seen);
  if (open.length < all.length) save(invitedEntry, Object.fromEntries(open));
}

/** @param {{live: Live, inviting: Inviting}} props */
export function InviteMember({ live, inviting: { invite, busy, error, create, close } }) {
  const [name, setName] = useState("");
  useEffect(() => void (invite && setName("")), [invite]);
  const friends = config.introduce ? friendsOf(live) : [];
  const [introduce, ticks] = useTicks(friends, friends.length <= most, "Introduce them to these friends, who each get a request:");
  const duplicate = name !== "" && !busy && hasFriendNamed(live, name);
  // The ticks appear below the button, where a phone would hide them.
  useEffect(() => void (name && document.getElementById("invite-name")?.closest("form")?.scrollIntoView({ block: "nearest" })), [name !== "", duplicate]);
  if (!config.invites || !isKey(live.me.token)) return null;
  if (invite) {
    return html`<${Link} live=${live} invite=${invite} title=${`Invite for ${invite.name}`} onDone=${close}>
      Send it only to ${invite.name}: anyone who uses it becomes your friend and sees your location. To cancel it, remove ${invite.name} from your friends.<//>`;
  }
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    create(name.trim(), introduce);
  };
  return html`<form class="field" onSubmit=${submit}>
    <label for="invite-name">Invite someone who is new to Kith</label>
    <div class="inline"><input id="invite-name" required maxlength="64" autocomplete="off" placeholder="Their name" value=${name}
      onInput=${(/** @type {FieldEvent} */ e) => setName(e.currentTarget.value)} /><button class="primary" aria-busy=${busy}>Create invite</button></div>
    ${duplicate && html`<p class="wrong" id="namesake" role="alert"><bdi>${name}</bdi> is already your friend, and this invite would create a second account.
      For a new phone, ask the person who runs this server for a link.</p>`}
    ${name !== "" && ticks}
    <p class="wrong" role="alert">${error}</p></form>`;
}

/** @param {{live: Live, inviting: Inviting}} props */
export function InviteBrowser({ live, inviting: { invite, busy, error, create, close } }) {
  if (!isKey(live.me.token)) return null;
  if (invite) {
    return html`<${Link} live=${live} invite=${invite} title="Sign in on another device" onDone=${close}>
      Scan the code with your other device, or open the link there. <b>Do not give it to anyone else:</b> it signs them in as you. It replaces any code that you created before.<//>`;
  }
  return html`<div class="buttons"><button id="link-browser" aria-busy=${busy} onClick=${() => create()}>Sign in on another device</button></div>
    <p class="hint wrong" role="alert">${error}</p>`;
}

/** @param {{live: Live, invite: Invite, title: string, onDone: () => void, children: unknown}} props */
function Link({ live, invite: { url, qr, expires, user }, title, onDone, children }) {
  const card = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    card.current?.focus({ preventScroll: true }); // the pressed button is gone
    card.current?.scrollIntoView({ block: "start" });
  }, []);
  const done = () => {
    document.getElementById("tab-panel")?.focus();
    onDone();
  };
  const valid = expires > live.now();
  return html`<div class="card stack invite" id="invite" role="group" aria-labelledby="invite-title" tabindex="-1" ref=${card}>
    <p id="invite-title"><b>${title}</b></p>
    ${valid ? html`<p class="sub">The link works once, until ${timeText(expires, live.now())}. ${children}</p>
      ${qr && html`<img class="qr" src=${qr} alt="QR code of the link" />`}
      <${Copyable} label="Link" value=${url} />` : html`<p role="alert">The link has expired.</p>`}
    <div class="buttons">${valid && user && "share" in navigator && html`<button onClick=${() => navigator.share({ title, url }).catch(() => {})}>Share…</button>`}
      <button class="primary" onClick=${done}>Done</button></div></div>`;
}

/** Holds the creation time of the newest browser that the user has seen announced here. */
const seenEntry = "browsersSeen";

/**
 * Names the browsers that have signed in after this one, until the user dismisses them. It reads the
 * list at each connection too, because this page may have been closed at the time.
 * @param {{live: Live, onReview: () => void}} props
 */
export function NewBrowsers({ live, onReview }) {
  const [added, setAdded] = useState(/** @type {Device[]} */ ([]));
  const read = async () => {
    /** @type {{devices: Device[]}} */
    const { devices } = await (await live.call("GET", "me/devices")).json();
    const since = Math.max(devices.find(({ current }) => current)?.created ?? Infinity, live.personal.get(seenEntry) ?? 0);
    setAdded(devices.filter(({ kind, created }) => kind === "browser" && created > since));
  };
  useEffect(() => {
    if (!isKey(live.me.token)) return;
    const check = () => void read().catch(() => {});
    if (live.link.state === "open") check();
    const offs = [live.on("connected", check), live.on("signedIn", check)];
    return () => offs.forEach((off) => off());
  }, []);
  const newest = added.at(-1);
  if (!newest) return null;
  const dismiss = () => {
    live.personal.set(seenEntry, newest.created);
    setAdded([]);
    document.getElementById("panel")?.focus(); // the pressed button disappears
  };
  const more = added.length > 1 ? ` and ${added.length - 1} more` : "";
  return html`<div class="banner" id="new-browser">
    <p role="alert"><b>New sign-in to your account:</b> “${newest.device}” at ${timeText(newest.created, live.now())}${more}.</p>
    <div class="buttons"><button onClick=${dismiss}>That was me</button><button onClick=${() => (dismiss(), onReview())}>Review devices</button></div></div>`;
}
