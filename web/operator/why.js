// Asks why one user does or does not see another.
import { $, say } from "./dom.js";

let latest = 0;

/** @param {string} id */
const segment = (id) => encodeURIComponent(/** @type {HTMLInputElement} */ ($(id)).value.trim());

/** @returns {Promise<string>} */
async function ask() {
  try {
    const answer = await fetch(`./v1/users/${segment("why-viewer")}/sees/${segment("why-user")}`, { signal: AbortSignal.timeout(5000) });
    const body = await answer.json();
    return answer.ok ? body.text : `No answer: ${body.detail}`;
  } catch {
    return "The node does not respond. Try again.";
  }
}

$("why-form")?.addEventListener("submit", async (event) => {
  event.preventDefault();
  const question = ++latest;
  say($("why-say"), "Asking…");
  const text = await ask();
  if (question === latest) say($("why-say"), text);
});
