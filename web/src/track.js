// The tab with the user's own track for one day.
import L from "leaflet";
import { useEffect, useMemo, useState } from "preact/hooks";
import { Stays } from "./arrivals.js";
import { useRequest } from "./controls.js";
import { dayOf, startOf, timeText } from "./days.js";
import { metres, nearestCopy } from "./geo.js";
import { historyPath, useHistory } from "./history.js";
import { html } from "./html.js";
import { belowPeople } from "./placelayer.js";
import { linesOf, routesOf, worstAccuracy } from "./route.js";

/** @import { KithMap } from "./map.js" */
/** @import { Fix, Route } from "./route.js" */
/** @import { FieldEvent, Live } from "./types.js" */

const firstDay = "2000-01-01";
const formats = { gpx: "GPX", csv: "CSV", geojson: "GeoJSON" };

/** @param {{live: Live, map: KithMap, places: import("../../sdk/js/kith.js").Place[] | null}} props */
export function Track({ live, map, places }) {
  const today = dayOf(live.now());
  const [day, setDay] = useState(today);
  // Rendered only when the day changes: the panel's redraws would reset a half-typed date.
  const input = useMemo(() => html`<input type="date" id="track-day" aria-label="Day" required min=${firstDay} max=${today} value=${day}
    onChange=${(/** @type {FieldEvent} */ e) => e.currentTarget.validity.valid && setDay(e.currentTarget.value)} />`, [day, today]);
  return html`<h2 class="section">Your track</h2>
    <div class="stack inset" id="track">
      <div class="inline">
        <button class="plain" aria-label="Previous day" disabled=${day <= firstDay} onClick=${() => setDay(dayOf(startOf(day, -1)))}>‹</button>
        ${input}
        <button class="plain" aria-label="Next day" disabled=${day >= today} onClick=${() => setDay(dayOf(startOf(day, 1)))}>›</button>
      </div>
      <${Stays} live=${live} day=${day} places=${places} />
      <${Day} key=${day} live=${live} map=${map} day=${day} />
      <p class="sub">Friends cannot see your past tracks.</p>
    </div>`;
}

/** @param {{live: Live, map: KithMap, day: string}} props */
function Day({ live, map, day }) {
  const { fixes, done, truncated, error, retry } = useHistory(live, day);
  const routes = useMemo(() => (done ? routesOf(fixes) : []), [done, fixes]);
  const [device, choose] = useState("");
  const shown = routes.find((route) => route.device === device) ?? routes[0];
  const saving = useRequest();
  if (error) return html`<p class="wrong" role="alert">${error}</p><button class="plain" onClick=${retry}>Try again</button>`;
  if (!done) return html`<p role="status">Loading… ${fixes.length > 0 && positions(fixes.length)}</p>`;
  if (fixes.length === 0) return html`<p role="status">No positions are stored for this day.</p>`;
  const skipped = routes.reduce((n, route) => n - route.fixes.length, fixes.length);
  return html`
    ${routes.length > 1 && html`<select aria-label="Device" value=${shown.device} onChange=${(/** @type {FieldEvent} */ e) => choose(e.currentTarget.value)}>
      ${routes.map((r) => html`<option key=${r.device} value=${r.device}>${r.device.startsWith("js-") ? "Browser" : r.device} · ${metres(r.metres)}</option>`)}</select>`}
    ${shown && html`<${Line} key=${shown.device} map=${map} route=${shown} />`}
    <div class="buttons" role="group" aria-label="Download this day"><span class="sub">Download</span>
      ${Object.entries(formats).map(([format, label]) => html`<button disabled=${saving.busy} onClick=${() => saving.run(() => download(live, day, format))}>${label}</button>`)}</div>
    ${saving.error && html`<p class="wrong" role="alert">${saving.error}</p>`}
    ${skipped > 0 && html`<p class="sub">The map omits ${positions(skipped)} less accurate than ${worstAccuracy} m. Downloads include all positions.</p>`}
    ${truncated && html`<p class="sub">The map shows the first ${positions(fixes.length)}. Downloads include all positions.</p>`}`;
}

/** Draws a route on the map, with a slider that moves along it. The route may grow; the view then stays. @param {{map: KithMap, route: Route}} props */
function Line({ map, route }) {
  const { fixes } = route;
  const segments = useMemo(() => linesOf(route), [route]);
  const [index, setIndex] = useState(0);
  const cursor = useMemo(() => L.circleMarker(fixes[0], { className: "route-cursor", radius: 8, interactive: false }), []);
  const shift = useMemo(() => {
    const { lng } = map.showAll(segments.flat()).getCenter();
    return nearestCopy(lng, map.map.getCenter().lng) - lng;
  }, []);
  const place = (/** @type {Fix} */ { lat, lng }) => L.latLng(lat, lng + shift);
  useEffect(() => {
    const layer = L.layerGroup([
      L.polyline(segments.map((segment) => segment.map(place)), { pane: belowPeople, className: "route-line", interactive: false }),
      ...segments.map(([first]) => L.circleMarker(place(first), { className: "route-start", radius: 3, interactive: false })),
      cursor,
    ]).addTo(map.map);
    return () => void layer.remove();
  }, [segments]);
  useEffect(() => {
    cursor.setLatLng(place(fixes[index]));
    map.show(fixes[index]);
  }, [index]);
  const at = timeText(fixes[index].ts) + (fixes[index].mock ? " (set manually)" : "");
  return html`<p role="status"><b>${metres(route.metres)}</b> · ${timeText(fixes[0].ts)} to ${timeText(fixes[fixes.length - 1].ts)} · ${positions(fixes.length)}</p>
    ${fixes.length > 1 && html`<label class="sub">Position at <b>${at}</b>
      <input type="range" min="0" max=${fixes.length - 1} value=${index} aria-valuetext=${at} onInput=${(/** @type {FieldEvent} */ e) => setIndex(Number(e.currentTarget.value))} /></label>`}`;
}

/** @param {number} n */
const positions = (n) => (n === 1 ? "1 position" : `${n.toLocaleString()} positions`);

/** A plain link could not send the Authorization header. @param {Live} live @param {string} day @param {string} format */
async function download(live, day, format) {
  const response = await live.call("GET", `${historyPath(day)}&format=${format}`, { signal: AbortSignal.timeout(600_000) });
  const href = URL.createObjectURL(await response.blob());
  Object.assign(document.createElement("a"), { href, download: `kith-${day}.${format}` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
