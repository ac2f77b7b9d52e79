// A position in a list: its distance on the row, and its details on the card.
import { Copyable } from "./controls.js";
import { timeText } from "./days.js";
import { areaText, metres, speedText } from "./geo.js";
import { html } from "./html.js";
import { isOffline } from "./places.js";
import { coordinatesOf, directionText, directionsLink, distanceText, isArea } from "./precision.js";

/** @import { Position, Relative } from "./precision.js" */

/** @param {{item: Relative}} props */
export const Distance = ({ item }) => item.distance_m !== undefined && html`<span class="far"><b>${distanceText(item)}</b><span class="sub">${directionText(item)}</span></span>`;

/** A battery at or below this level is shown in the list. */
const lowBattery = 0.2;

/** @param {{item: Position & {state?: string, battery?: number}}} props */
export function LowBattery({ item }) {
  const { battery = 1 } = item;
  return !isOffline(item) && battery <= lowBattery && html` · <span class="battery">battery ${Math.round(battery * 100)}%</span>`;
}

/** @param {{item: Position & {ts?: number, state?: string, speed?: number, battery?: number}, now: number}} props */
export function Facts({ item, now }) {
  const { ts, acc, speed, battery } = item;
  const offline = isOffline(item);
  const facts = Object.entries({
    "Last seen": offline && ts && timeText(ts, now),
    Accuracy: acc ? `± ${metres(acc)}` : isArea(item) && `an area of about ${areaText()}`,
    Speed: !offline && speed !== undefined && speedText(speed),
    Battery: !offline && battery !== undefined && `${Math.round(battery * 100)}%`,
  }).filter(([, value]) => value);
  const list = facts.length > 0 && html`<dl class="facts">${facts.map(([name, value]) => html`<div key=${name}><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>`;
  return coordinatesOf(item) ? html`<${Coordinates} item=${item} label=${offline ? "Last known position" : "Coordinates"}>${list}<//>` : list;
}

/** A link to directions, and the coordinates of a position. An area has neither. @param {{item: Position, label: string, children?: unknown}} props */
export function Coordinates({ item, label, children }) {
  const coordinates = coordinatesOf(item);
  return coordinates && html`<div class="coordinates">
    <a class="button" href=${directionsLink(coordinates, navigator.userAgent)} target="_blank" rel="noreferrer">Directions</a>
    ${children}<${Copyable} label=${label} value=${coordinates.join(", ")} /></div>`;
}
