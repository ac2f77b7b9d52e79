// The answer to "Who can see me?": everybody whom the user allows a position, each with the action that ends it.
import { useLayoutEffect, useRef } from "preact/hooks";
import { allowanceText, deviceText, isStopped, seenBy } from "./allowed.js";
import { isShare } from "./choices.js";
import { config } from "./config.js";
import { reasonFor } from "./discovery.js";
import { html } from "./html.js";
import { Paged } from "./paged.js";
import { showPosition } from "./roomprivacy.js";
import { Unconfirmed } from "./unconfirmed.js";
import "./whosees.css";

/** @import { Allowance, Allowed } from "../../sdk/js/kith.js" */
/** @import { Message } from "./choices.js" */
/** @import { Pin } from "./pin.js" */
/** @import { Live } from "./types.js" */
/** @typedef {{active: {id: string, name: string}[], end: (id: string) => void}} Links */

/** @param {Allowance} allowance */
const showsNothing = ({ mode, until }) => mode === "none" && !until;

/**
 * @param {{live: Live, id: string, name: string, text: string, mode?: string, about?: (message: Message) => boolean, children: unknown}} props
 *   about selects the choices that are shown while they wait
 */
function Entry({ live, id, name, text, mode, about, children }) {
  return html`<li class="onlooker" data-viewer=${id} data-mode=${mode}>
    <span class="who"><bdi class="name">${name}</bdi><span class="sub">${text}</span>${about && html`<${Unconfirmed} live=${live} about=${about} />`}</span>${children}</li>`;
}

/** @param {{label: string, subject: string, onClick: () => void}} props */
const Action = ({ label, subject, onClick }) => html`<button class="plain" onClick=${onClick}>${label}<span class="hidden"> ${subject}</span></button>`;

/** @param {{live: Live, allowed: Allowed}} props */
function Friends({ live, allowed: { friends, exceptions } }) {
  const people = [...exceptions].map(([user, allowance]) => ({ ...allowance, user })).sort((a, b) => live.nameOf(a.user).localeCompare(live.nameOf(b.user)));
  /** @param {Allowance & {user: string}} friend */
  const row = (friend) => {
    const { user } = friend;
    const name = live.nameOf(user);
    const again = () => live.share(user, live.shareTaps.earlier(user, live.wanted(user) ?? friend) ?? "exact");
    return html`<${Entry} key=${user} live=${live} id=${`friend ${user}`} name=${name} text=${allowanceText(live, friend)} mode=${friend.mode} about=${(/** @type {Message} */ m) => isShare(m, user)}>
      ${showsNothing(friend) ? html`<${Action} label="Stop hiding" subject=${`from ${name}`} onClick=${again} />`
        : html`<${Action} label=${friend.mode === "none" ? "Keep hiding" : "Hide"} subject=${`from ${name}`} onClick=${() => live.share(user, "none")} />`}<//>`;
  };
  const hides = friends.mode === "none";
  return html`<ul class="rows">
      <${Entry} live=${live} id="friends" name=${people.length > 0 ? "Every other friend" : "Every friend"} text=${allowanceText(live, friends)} mode=${friends.mode} about=${(/** @type {Message} */ m) => isShare(m, "")}>
        <${Action} label=${hides ? "Stop hiding" : "Hide from all"} subject="" onClick=${() => live.hide(!hides)} /><//></ul>
    ${people.length > 0 && html`<${Paged} label="Friends with a setting of their own" people=${people} nameOf=${(/** @type {{user: string}} */ { user }) => live.nameOf(user)}>${row}<//>`}`;
}

/** @param {{live: Live, allowed: Allowed, links: Links, leave: unknown}} props */
function Others({ live, allowed, links, leave }) {
  const rooms = [...allowed.rooms].map(([room, allowance]) => {
    const name = live.client.rooms.get(room)?.name;
    const hidden = allowance.mode === "none";
    return html`<${Entry} key=${`room ${room}`} live=${live} id=${`room ${room}`} name=${name ? `Room “${name}”` : "Room"} text=${allowanceText(live, allowance)} mode=${allowance.mode}
      about=${(/** @type {Message} */ m) => m.room === room}>
      ${!live.ghost && html`<${Action} label=${hidden ? "Show me" : "Hide me"} subject=${`in ${name || "this room"}`} onClick=${() => showPosition(live, room, hidden)} />`}<//>`;
  });
  const followers = [...allowed.links].map(([id, allowance]) => {
    const name = links.active.find((link) => link.id === id)?.name;
    return html`<${Entry} key=${`link ${id}`} live=${live} id=${`link ${id}`} name=${name ? `Anyone with the link “${name}”` : "Anyone with your link"} text=${allowanceText(live, allowance)} mode=${allowance.mode}>
      <${Action} label="End link" subject=${name ?? ""} onClick=${() => links.end(id)} /><//>`;
  });
  const { on, pool, until = 0 } = live.client.strangers;
  const nearby = `${reasonFor(live).listed ? "sees" : "may see"} a rough distance until ${live.discovery.clock(until)}`;
  const strangers = on && html`<${Entry} live=${live} id="strangers" name=${pool ? `Each member of ${pool}` : "Anyone nearby in Discover"} text=${nearby}>${leave}<//>`;
  return (rooms.length > 0 || followers.length > 0 || on) && html`<ul class="rows">${rooms}${followers}${strangers}</ul>`;
}

/** @param {{live: Live, pin: Pin, allowed: Allowed}} props */
function Source({ live, pin, allowed }) {
  const { position } = allowed;
  const use = async () => {
    const wrong = await pin.use();
    if (wrong) live.emit("say", wrong);
  };
  const isMissing = position.state === "none" || position.state === "stale";
  return html`${position.state !== "none" && html`<p class="sub" id="who-sees-source">The location comes from ${deviceText(position)}.</p>`}
    ${isMissing && config.lastKnown && !live.me.guest && html`<p class="sub">Friends whom you allow it can still see your last known location.</p>`}
    ${(isMissing || isStopped(allowed, pin)) && !pin.demo && html`<div class="buttons"><button class="primary" onClick=${use}>Use my location</button></div>`}`;
}

/** @param {{live: Live, pin: Pin, links: Links, leave: unknown, onClose: () => void}} props leave is the button that ends Discover */
export function WhoSees({ live, pin, links, leave, onClose }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => dialog.current?.showModal(), []);
  // The pressed button may have disappeared with its entry.
  useLayoutEffect(() => void (document.activeElement === document.body && dialog.current?.querySelector("h2")?.focus()));
  const { allowed } = live;
  const isOutdated = allowed && !live.client.allowed;
  /** A dialog within this one closes too. @param {Event} event */
  const close = ({ target }) => target === dialog.current && onClose();
  return html`<dialog ref=${dialog} id="who-sees" class="stack" aria-labelledby="who-sees-title" onClose=${close}>
    <h2 id="who-sees-title" tabindex="-1" autofocus>Who can see me?</h2>
    <p role="status">${seenBy(live, pin)}.${isOutdated && " This is what the server said last."}</p>
    ${allowed && html`
      ${!isOutdated && html`<${Source} live=${live} pin=${pin} allowed=${allowed} />`}
      <div class="onlookers">
        ${!live.me.guest && html`<${Friends} live=${live} allowed=${allowed} />`}
        <${Others} live=${live} allowed=${allowed} links=${links} leave=${leave} /></div>`}
    ${allowed && !live.me.guest && html`<p class="sub">After you hide, friends still see your last location for a short time.</p>`}
    <div class="buttons"><button id="who-sees-done" onClick=${() => dialog.current?.close()}>Done</button></div>
  </dialog>`;
}
