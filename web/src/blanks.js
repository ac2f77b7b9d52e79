// Browsers accept spaces as the value of a required field. Importing this makes every form of the page refuse them.

/** Spaces, and characters that draw nothing. */
const blank = /^[\p{White_Space}\p{Default_Ignorable_Code_Point}\u2800]+$/u;

/** Empties the blank fields, so that the browser asks for a value in the user's language. @param {SubmitEvent} event */
function refuseBlanks(event) {
  const form = /** @type {HTMLFormElement} */ (event.target);
  const fields = [...form.querySelectorAll("input")].filter(({ required, value }) => required && blank.test(value));
  if (fields.length === 0) return;
  event.preventDefault();
  event.stopPropagation();
  for (const field of fields) {
    field.value = "";
    field.dispatchEvent(new Event("input", { bubbles: true }));
  }
  form.reportValidity();
}

document.addEventListener("submit", refuseBlanks, { capture: true });
