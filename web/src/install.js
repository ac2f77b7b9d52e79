// Adding the page to a home screen.
import { html } from "./html.js";

/** @typedef {Event & {prompt: () => Promise<unknown>}} InstallEvent */

/** Only Chromium browsers send this event, and it can prompt once. @type {InstallEvent | null} */
let offer = null;
addEventListener("beforeinstallprompt", (event) => (offer = /** @type {InstallEvent} */ (event)));

function install() {
  offer?.prompt();
  offer = null;
}

const isInstalled = () => matchMedia("(display-mode: standalone)").matches;
const how = "choose “Add to Home Screen” in the browser’s menu. On an iPhone it is under Share.";

export function Install() {
  if (isInstalled()) return null;
  return html`<h2 class="section">Home screen</h2>
    ${offer ? html`<div class="buttons"><button onClick=${install}>Add to home screen</button></div>`
      : html`<p class="hint">To open Kith like an app, ${how}</p>`}`;
}

/** Chrome revokes the permission of a site whose notifications are ignored, unless it is installed. */
export function InstallAdvice() {
  if (isInstalled()) return null;
  return html`<p class="sub">Browsers may turn off a site’s notifications unless it is on your home screen.${!offer && ` To add Kith, ${how}`}</p>
    ${offer && html`<div class="buttons"><button onClick=${install}>Add to home screen</button></div>`}`;
}
