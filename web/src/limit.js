// The limit on a text field's length. Unlike maxlength, it does not cut what is pasted.
import { html } from "./html.js";

/** The counter appears when this share of the limit is used. */
const countFrom = 0.85;

/** @param {number} n */
const characters = (n) => `${n} ${n === 1 ? "character" : "characters"}`;

/**
 * Returns a ref for the field, which keeps its form from being submitted, and the counter.
 * @param {string} text @param {number} most in code points, as the server counts
 */
export function limitOf(text, most) {
  const used = [...text.trim()].length;
  const excess = used > most ? `${characters(used - most)} too many. The limit is ${most}.` : "";
  return {
    ref: (/** @type {HTMLInputElement | null} */ field) => void field?.setCustomValidity(excess),
    counter: used >= most * countFrom && html`<p class="counter ${excess ? "wrong" : "sub"}" role="status">${excess || `${characters(most - used)} left`}</p>`,
  };
}
