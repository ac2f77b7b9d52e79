// Places that friends offer to the user, and the dialog that offers one to them.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useRequest } from "./controls.js";
import { metres } from "./geo.js";
import { html } from "./html.js";

/** @import { Offer, Place } from "../../sdk/js/kith.js" */
/** @import { FieldEvent, Live } from "./types.js" */

/** With more friends than this, none is selected at first: they are not one family. */
const family = 8;

/** @param {{live: Live, offers: Offer[], onChange: () => void, onShow: (offer: Offer) => void}} props */
export function Offers({ live, offers, onChange, onShow }) {
  const { busy, error, run } = useRequest();
  /** @param {Offer} offer @param {boolean} accept */
  const answer = ({ id, name }, accept) => run(async () => {
    await (accept ? live.client.acceptOffer(id) : live.client.declineOffer(id)).finally(onChange);
    if (accept) live.emit("say", `${name} is now one of your places.`);
  });
  return html`${offers.map((offer) => html`<div class="card offer" key=${offer.id}>
      <p><b>${live.nameOf(offer.from)} offers you the place “${offer.name}”.</b></p>
      <p class="sub">If you accept, friends who see your exact location are told when you come within ${metres(offer.radius_m)} of it, and when you leave.</p>
      <div class="buttons">
        <button class="primary" disabled=${busy} onClick=${() => answer(offer, true)}>Accept<span class="hidden"> ${offer.name}</span></button>
        <button onClick=${() => onShow(offer)}>Show<span class="hidden"> ${offer.name} on the map</span></button>
        <button class="plain" disabled=${busy} onClick=${() => answer(offer, false)}>Decline<span class="hidden"> ${offer.name}</span></button>
      </div></div>`)}
    ${error && html`<p class="hint wrong" role="alert">${error}</p>`}`;
}

/** @param {{live: Live, place: Place, onClose: () => void}} props */
export function OfferDialog({ live, place, onClose }) {
  const friends = [...(live.mine.friends?.keys() ?? [])];
  const [chosen, setChosen] = useState(friends.length <= family ? friends : []);
  const { busy, error, run } = useRequest();
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => dialog.current?.showModal(), []);
  /** @param {boolean} on */
  const send = (on) => run(async () => {
    for (const user of chosen) await live.client.offerPlace(place.id, user, on);
    live.emit("say", on ? `${place.name} was offered to ${chosen.map((user) => live.nameOf(user)).join(", ")}.` : `The offer of ${place.name} was withdrawn.`);
    dialog.current?.close();
  });
  /** @param {string} user @param {FieldEvent} event */
  const toggle = (user, { currentTarget }) => setChosen(currentTarget.checked ? [...chosen, user] : chosen.filter((other) => other !== user));
  const idle = busy || chosen.length === 0;
  return html`<dialog ref=${dialog} id="offer" class="alerts" aria-label=${`Offer ${place.name}`} onClose=${onClose}>
    <p><b>Offer “${place.name}” to friends?</b> Kith tells you of a friend’s arrival only if they have the place too. They will see where it is.</p>
    <fieldset><legend class="hidden">Friends</legend>${friends.map((user) => html`<label key=${user}>
      <input type="checkbox" checked=${chosen.includes(user)} onChange=${(/** @type {FieldEvent} */ e) => toggle(user, e)} />${live.nameOf(user)}</label>`)}</fieldset>
    <p class="wrong" role="alert">${error}</p>
    <div class="buttons"><button class="primary" disabled=${idle} onClick=${() => send(true)}>Offer</button>
      <button onClick=${() => dialog.current?.close()}>Not now</button>
      <button class="plain" disabled=${idle} onClick=${() => send(false)}>Withdraw</button></div></dialog>`;
}
