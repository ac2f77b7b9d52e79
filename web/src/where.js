// The first thing that somebody is asked who has no place yet.
import { useEffect, useRef, useState } from "preact/hooks";
import { rule } from "./friends.js";
import { html } from "./html.js";
import { retentionText } from "./retention.js";

export function WhereAmI({ pin, live, onClose, onApp }) {
  const [wrong, setWrong] = useState("");
  const [asking, setAsking] = useState(false);
  const use = async () => {
    setAsking(true);
    setWrong(await pin.use());
    setAsking(false);
  };
  const { guest } = live.me;
  const who = guest ? "Everyone in this room will see your location." : live.ghost ? "You are hiding, so nobody will see your location." : `Share your location ${live.settings?.far ? "with" : "to see"} your friends. ${rule(live)}`;
  return html`<div class="float where" id="where">
    <h2>Where are you?</h2>
    <button class="close" aria-label="Not now" onClick=${onClose}>×</button>
    <p class="sub">${who} ${!guest && "This page sends your location only while open. "}${retentionText(live)}</p>
    <div class="buttons">
      <button class="primary" disabled=${asking} onClick=${use}>${asking ? "Locating…" : "Use my location"}</button>
      ${!guest && html`<button class="plain" onClick=${onApp}>Use an app</button>`}
      <button class="plain" onClick=${() => pin.takeInHand()}>Set manually</button>
    </div>
    <p class="wrong" role="alert">${wrong}</p>
  </div>`;
}

export function ByHand({ pin, map }) {
  const first = useRef(null);
  useEffect(() => first.current.focus(), []); // the button that led here is gone
  return html`<div class="banner" id="by-hand">
    <p>Tap the map to set your location. Others will see you there. ${retentionText(pin.live)}</p>
    <div class="buttons"><button ref=${first} onClick=${() => map.bringPin()}>Use the map centre</button><button onClick=${() => pin.stop()}>Cancel</button></div>
  </div>`;
}
