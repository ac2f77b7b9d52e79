// A position in a list: its distance on the row, and its details on the card.
import { Copyable } from "./controls.js";
import { timeText } from "./days.js";
import { metres } from "./geo.js";
import { html } from "./html.js";
import { isOffline } from "./places.js";
import { coordinatesOf, directionText, directionsLink, distanceText, isArea } from "./precision.js";

/** @import { Position, Relative } from "./precision.js" */

/** @param {{item: Relative}} props */
export const Distance = ({ item }) => item.distance_m !== undefined && html`<span class="far"><b>${distanceText(item)}</b><span class="sub">${directionText(item)}</span></span>`;

/** @param {{item: Position & {ts?: number, state?: string, speed?: number, battery?: number}, now: number}} props */
export function Facts({ item, now }) {
  const { ts, acc, speed, battery } = item;
  const offline = isOffline(item);
  const facts = Object.entries({
    "Last seen": offline && ts && timeText(ts, now),
    Accuracy: acc ? `± ${metres(acc)}` : isArea(item) && "an area of about 1 km²",
    Speed: !offline && speed !== undefined && `${Math.round(speed * 3.6)} km/h`,
    Battery: !offline && battery !== undefined && `${Math.round(battery * 100)}%`,
  }).filter(([, value]) => value);
  const coordinates = coordinatesOf(item);
  return html`${facts.length > 0 && html`<dl class="facts">${facts.map(([name, value]) => html`<div key=${name}><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>`}
    ${coordinates && html`<div class="coordinates"><${Copyable} label=${offline ? "Last known position" : "Coordinates"} value=${coordinates.join(", ")} />
      <a class="button" href=${directionsLink(coordinates, navigator.userAgent)} target="_blank" rel="noreferrer">Directions</a></div>`}`;
}
