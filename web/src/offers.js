// Places that friends offer to the user, and the dialog that offers one to them.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { APIError } from "./api.js";
import { useRequest } from "./controls.js";
import { metres } from "./geo.js";
import { html } from "./html.js";
import { friendsOf } from "./introductions.js";
import { Ticks } from "./ticks.js";

/** @import { Offer, Place } from "../../sdk/js/kith.js" */
/** @import { Live } from "./types.js" */

/** With more friends than this, none is selected at first: they are not one family. */
const family = 8;

/** @param {Place} a @param {Place} b */
const isSame = (a, b) => a.name === b.name && a.lat === b.lat && a.lng === b.lng && a.radius_m === b.radius_m;

/**
 * Accepts offers in order. Of a place that several friends offer it accepts one copy, or each arrival would be announced twice.
 * @param {Live} live @param {Offer[]} offers
 * @returns {Promise<Offer[]>} the accepted ones
 */
async function acceptAll(live, offers) {
  /** @type {Offer[]} */
  const accepted = [];
  for (const offer of offers) {
    try {
      if (accepted.some((other) => isSame(other, offer))) await live.call("DELETE", `me/offers/${offer.id}`);
      else accepted.push(await live.call("POST", `me/offers/${offer.id}/accept`).then(() => offer));
    } catch (error) {
      if (!(error instanceof APIError && error.status === 404)) throw error; // it has just been withdrawn or answered
    }
  }
  return accepted;
}

/** @param {{live: Live, offers: Offer[], onChange: () => void, onShow: (offer: Offer) => void}} props */
export function Offers({ live, offers, onChange, onShow }) {
  const { busy, error, run } = useRequest();
  /** The buttons disappear, so the focus moves to the list. @param {() => Promise<Offer[]>} answer */
  const settle = (answer) => run(async () => {
    const accepted = await answer().finally(onChange);
    document.getElementById("tab-panel")?.focus({ preventScroll: true });
    if (accepted.length > 0) live.emit("say", accepted.length === 1 ? `${accepted[0].name} is now one of your places.` : `${accepted.length} places were added to yours.`);
  });
  const [first, several] = [offers[0], offers.length > 1];
  /** @param {Offer} offer */
  const buttons = (offer) => html`<div class="buttons">
    <button class=${several ? "" : "primary"} disabled=${busy} onClick=${() => settle(() => live.awake().acceptOffer(offer.id).then(() => [offer]))}>Accept<span class="hidden"> ${offer.name}</span></button>
    <button onClick=${() => onShow(offer)}>Show<span class="hidden"> ${offer.name} on the map</span></button>
    <button class="plain" disabled=${busy} onClick=${() => settle(() => live.awake().declineOffer(offer.id).then(() => []))}>Decline<span class="hidden"> ${offer.name}</span></button></div>`;
  return html`${first && !several && html`<div class="card offer">
      <p><b>${live.nameOf(first.from)} offers you the place “${first.name}”.</b></p>
      <p class="sub">If you accept, friends who see your exact location are told when you come within ${metres(first.radius_m)} of it, and when you leave.</p>
      ${buttons(first)}</div>`}
    ${several && html`<div class="card offer">
      <p><b>You are offered ${offers.length} places.</b></p>
      <p class="sub">If you accept, friends who see your exact location are told when you arrive at them, and when you leave.</p>
      <div class="buttons"><button class="primary" id="accept-all" disabled=${busy} onClick=${() => settle(() => acceptAll(live, offers))}>Accept all<span class="hidden"> offered places</span></button></div>
      <ul>${offers.map((offer) => html`<li key=${offer.id}><b><bdi>${offer.name}</bdi></b> <span class="sub">from ${live.nameOf(offer.from)}, radius ${metres(offer.radius_m)}</span>${buttons(offer)}</li>`)}</ul></div>`}
    ${error && html`<p class="hint wrong" role="alert">${error}</p>`}`;
}

/** @param {{live: Live, place: Place, onClose: () => void}} props */
export function OfferDialog({ live, place, onClose }) {
  const friends = friendsOf(live);
  const [chosen, setChosen] = useState(friends.length <= family ? friends.map(({ user }) => user).filter((user) => live.client.allowedFor(user)?.mode === "exact") : []);
  const { busy, error, run } = useRequest();
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => dialog.current?.showModal(), []);
  /** @param {boolean} on */
  const send = (on) => run(async () => {
    for (const user of chosen) await live.awake().offerPlace(place.id, user, on);
    live.emit("say", on ? `${place.name} was offered to ${chosen.map((user) => live.nameOf(user)).join(", ")}.` : `The offer of ${place.name} was withdrawn.`);
    dialog.current?.close();
  });
  /** @param {string} user @param {boolean} on */
  const tick = (user, on) => setChosen(on ? [...chosen, user] : chosen.filter((other) => other !== user));
  const idle = busy || chosen.length === 0;
  return html`<dialog ref=${dialog} id="offer" class="alerts" aria-label=${`Offer ${place.name}`} onClose=${onClose}>
    <p><b>Offer “${place.name}” to friends?</b> Kith tells you of a friend’s arrival only if they have the place too. They will see where it is.</p>
    <fieldset class="ticks"><legend class="hidden">Friends</legend><${Ticks} label="Friends" people=${friends} chosen=${new Set(chosen)} onTick=${tick} /></fieldset>
    <p class="wrong" role="alert">${error}</p>
    <div class="buttons"><button class="primary" disabled=${idle} onClick=${() => send(true)}>Offer</button>
      <button onClick=${() => dialog.current?.close()}>Not now</button>
      <button class="plain" disabled=${idle} onClick=${() => send(false)}>Withdraw</button></div></dialog>`;
}
