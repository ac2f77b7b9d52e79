// What has just happened, as cards over the map. Screen readers hear the same sentences.
import { Avatar } from "./friends.js";
import { html } from "./html.js";

export function Toasts({ live, said, onSelect }) {
  const press = (t) => {
    said.dismiss(t.id);
    if (t.greeting) live.greetings.show(t.greeting);
    else if (live.locate(t.user)) onSelect(t.user);
  };
  return html`<ul class="toasts" aria-hidden="true">
    ${said.toasts.map((t) => html`<li key=${t.id} class="float toast ${t.kind}" data-user=${t.user} onClick=${() => press(t)}>
      ${t.user && html`<${Avatar} live=${live} user=${t.user} away=${t.kind === "out"} />`}<span><b>${t.text}</b>${t.more && html`<span class="sub">${t.more}</span>`}</span></li>`)}
  </ul>`;
}
