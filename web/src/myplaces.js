// The user's own places: their circles on the map, and the tab that edits them.
import L from "leaflet";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { config } from "./config.js";
import { Confirm, Confirmation } from "./confirm.js";
import { useRequest } from "./controls.js";
import { timeText } from "./days.js";
import { destructive } from "./destructive.js";
import { canonical, metres } from "./geo.js";
import { html } from "./html.js";
import { linkIn } from "./maplinks.js";
import { OfferDialog } from "./offers.js";
import { positionIn } from "./pasted.js";
import { usePlaceLayer } from "./placelayer.js";

/** @import { KithMap } from "./map.js" */
/** @import { FieldEvent, Live } from "./types.js" */
/** @import { Offer, Place } from "../../sdk/js/kith.js" */
/** @typedef {{live: Live, map: KithMap, pin: {at: {lat: number, lng: number} | null}, places: ReturnType<typeof usePlaces>}} Props */

const radii = [50, 100, 150, 200, 300, 500, 750, 1000, 2000, 3000, 5000];
const defaultRadius = 150;
/** In a wider view, the centre is unlikely to be near the new place, so the map does not zoom to it. */
const townZoom = 9;

/** Friends see the id, so it must not reveal anything. randomUUID would require HTTPS. */
const newID = () => Array.from(crypto.getRandomValues(new Uint8Array(8)), (byte) => byte.toString(16).padStart(2, "0")).join("");

/** @param {Place} place */
const factsOf = ({ name }) => ({ name, keepsArrivals: Boolean(config.arrivals) });

/** Loads the user's places and draws them, with the one being edited. @param {Live} live @param {KithMap | null} map */
export function usePlaces(live, map) {
  const [all, setAll] = useState(/** @type {Place[] | null} */ (null));
  const [offers, setOffers] = useState(/** @type {Offer[]} */ ([]));
  const [draft, setDraft] = useState(/** @type {Place | null} */ (null));
  const { error, run } = useRequest();
  const reads = useRef(0);
  const read = () => run(async () => {
    const own = ++reads.current;
    const { places, offers: offered } = await (await live.call("GET", "me/places")).json();
    if (own !== reads.current) return;
    setOffers(offered ?? []);
    setAll(places.sort((/** @type {Place} */ a, /** @type {Place} */ b) => a.name.localeCompare(b.name)));
  });
  const online = live.link.state === "open" && !live.me.guest;
  useEffect(() => {
    if (!online) return;
    read();
    const offs = [live.on("offers", read), live.on("place", (/** @type {{user: string}} */ { user }) => user === live.me.user && read())];
    return () => offs.forEach((off) => off());
  }, [online]);
  // No message says that an offer has ended with its friendship.
  useEffect(() => void (online && offers.length > 0 && read()), [live.mine.friends?.size]);
  usePlaceLayer(map, useMemo(() => [...(draft ? [draft] : []), ...(all ?? []).filter(({ id }) => id !== draft?.id), ...offers]
    .map((place) => ({ ...place, tentative: place === draft || "from" in place })), [all, offers, draft]));
  return { all, offers, error, read, draft, setDraft };
}

/** @param {Props & {onShowMap: () => void}} props onShowMap uncovers the map on a phone */
export function MyPlaces({ live, map, pin, places, onShowMap }) {
  const { all, draft, setDraft, read } = places;
  const removal = useRequest();
  const [offering, setOffering] = useState(/** @type {Place | null} */ (null));
  const hasFriends = Boolean(live.mine.friends?.size);
  const add = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    if (all || places.error) read(); // another device may have changed them
    return () => setDraft(null);
  }, []);
  // The form takes the focus with it when it closes.
  useLayoutEffect(() => void (document.activeElement === document.body && add.current?.focus()), [draft]);
  /** @param {Place} place */
  const edit = (place) => {
    onShowMap();
    setDraft(place);
    if (place.name || map.map.getZoom() >= townZoom) reveal(map, place);
  };
  /** @param {Place} place */
  const remove = ({ id }) => removal.run(async () => {
    await live.call("DELETE", `me/places/${id}`).finally(read);
    add.current?.focus();
  });
  const endOffer = () => {
    setOffering(null);
    if (!document.activeElement?.closest("#places")) add.current?.focus(); // the form that had the focus is gone
  };
  if (draft) return html`<${Form} live=${live} map=${map} pin=${pin} places=${places} draft=${draft} onCreated=${hasFriends ? setOffering : undefined} />`;
  return html`${offering && html`<${OfferDialog} live=${live} place=${offering} onClose=${endOffer} />`}
    <h2 class="section">Your places</h2>
    <p class="hint">Friends who see your exact location${live.settings?.far ? "" : " and are in range"} are told when you arrive at a place or leave it. They see its name, but not its circle. To hear of a friend’s arrival, offer them the place.</p>
    <div class="buttons"><button class="primary" id="add-place" ref=${add} onClick=${() => edit({ id: newID(), name: "", ...centreOf(map), radius_m: defaultRadius })}>Add a place</button></div>
    <p class="hint wrong" role="alert">${removal.error || places.error}</p>
    <ul class="rows" id="places">${all?.map((place) => html`<li class="row asked" key=${place.id}>
      <span class="who"><span class="name">${place.name}</span>
        <span class="sub">${place.since ? `Here since ${timeText(place.since, live.now())}` : `Radius ${metres(place.radius_m)}`}</span></span>
      ${hasFriends && html`<button class="plain" onClick=${() => setOffering(place)}>Offer<span class="hidden"> ${place.name}</span></button>`}
      <button class="plain" onClick=${() => edit(place)}>Edit<span class="hidden"> ${place.name}</span></button>
      <${Confirm} label="Delete" subject=${place.name} what=${destructive.deletePlace(factsOf(place))} onConfirm=${() => remove(place)} /></li>`)}</ul>`;
}

/** The centre of the part of the map that the panel does not cover. @param {KithMap} map */
const centreOf = (map) => canonical(map.map.containerPointToLatLng(map.free().getCenter()));

/** @param {KithMap} map @param {Place} place */
export function reveal(map, { lat, lng, radius_m }) {
  const bounds = L.latLng(lat, lng).toBounds(2 * radius_m);
  map.showAll([bounds.getSouthWest(), bounds.getNorthEast()]);
}

/** @param {Props & {draft: Place, onCreated?: (place: Place) => void}} props */
function Form({ live, map, pin, places: { all, setDraft, read }, draft, onCreated }) {
  const { busy, error, run } = useRequest();
  const name = useRef(/** @type {HTMLElement | null} */ (null));
  const [pasted, setPasted] = useState("");
  const [asking, setAsking] = useState(false);
  /** @param {Partial<Place>} fields */
  const change = (fields) => {
    if ("lat" in fields) setPasted("");
    setDraft((before) => before && { ...before, ...fields });
  };
  /** @param {FieldEvent} event */
  const paste = ({ currentTarget: { value } }) => {
    const at = positionIn(value);
    if (at) {
      change(at);
      reveal(map, { ...draft, ...at });
    }
    setPasted(value);
  };
  const unreadable = pasted.trim() !== "" && !positionIn(pasted);
  useLayoutEffect(() => {
    name.current?.focus();
    map.onPick = (at) => change(canonical(at));
    return () => void (map.onPick = null);
  }, []);
  const moveToMe = () => {
    if (pin.at) change(canonical(pin.at));
    map.findMe();
  };
  const stored = all?.find(({ id }) => id === draft.id);
  const moved = stored && (stored.lat !== draft.lat || stored.lng !== draft.lng);
  const resized = stored && stored.radius_m !== draft.radius_m;
  const mayEndOffers = resized && Boolean(live.mine.friends?.size);
  const save = () => run(async () => {
    const { id, lat, lng, radius_m } = draft;
    await live.call("PUT", `me/places/${id}`, { body: { name: draft.name.trim(), lat, lng, radius_m } });
    await read();
    if (!stored) onCreated?.(draft);
    setDraft(null);
  });
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    if (unreadable) return document.getElementById("place-position")?.focus(); // the circle is still elsewhere
    if (moved || mayEndOffers) setAsking(true);
    else save();
  };
  const answers = { onConfirm: save, onClose: () => setAsking(false) };
  return html`<form class="stack inset" id="place-form" aria-label="Place" onSubmit=${submit}>
    <label class="inline"><span>Name</span><input id="place-name" ref=${name} required maxlength="64" autocomplete="off" placeholder="Home" value=${draft.name}
      onInput=${(/** @type {FieldEvent} */ e) => change({ name: e.currentTarget.value })} /></label>
    <label class="inline"><span>Radius</span><input id="place-radius" type="range" min="0" max=${radii.length - 1} value=${radii.findIndex((r) => r >= draft.radius_m)}
      aria-valuetext=${metres(draft.radius_m)} onInput=${(/** @type {FieldEvent} */ e) => change({ radius_m: radii[Number(e.currentTarget.value)] })} /><b>${metres(draft.radius_m)}</b></label>
    <p class="sub">Tap the map to move the circle, or use:</p>
    <div class="buttons">
      ${pin.at && html`<button type="button" id="place-here" onClick=${moveToMe}>My location</button>`}
      <button type="button" onClick=${() => change(centreOf(map))}>Map centre</button>
    </div>
    <input id="place-position" aria-label="Coordinates or a map link" placeholder="Paste coordinates or a map link" autocomplete="off" autocapitalize="none" spellcheck=${false}
      value=${pasted} aria-invalid=${unreadable} aria-describedby="place-unreadable" onInput=${paste} />
    ${unreadable && html`<p class="wrong" id="place-unreadable" role="status">This has no coordinates of a place, such as 43.7350, 7.4210. Tap the map, or open the link and copy the place’s coordinates.</p>`}
    ${!unreadable && linkIn(pasted)?.centre && html`<p class="sub" role="status">This link marks no place, so the circle is in the middle of its map. Check it before you save.</p>`}
    ${error && html`<p class="wrong" role="alert">${error}</p>`}
    <div class="buttons"><button class="primary" disabled=${busy}>Save place</button><button type="button" class="plain" onClick=${() => setDraft(null)}>Cancel</button></div>
  </form>
  ${asking && stored && (moved ? html`<${Confirmation} what=${destructive.movePlace(factsOf(stored))} ...${answers} />`
    : html`<${Confirmation} what=${destructive.resizePlace(factsOf(stored))} ...${answers} />`)}`;
}
