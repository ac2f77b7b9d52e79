// How somebody is shown everywhere on the page: name, colour and letter.

/** Colours of those who have chosen none. White can be read on each. */
const palette = ["#3b62c4", "#b8620f", "#7a4fb5", "#2f8a4c", "#a2487c", "#4a7a8f", "#b5403a", "#66751c", "#0d7fa8", "#7d5f45"];

function hash(text) {
  let h = 2166136261;
  for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 16777619);
  return (h ^ (h >>> 15)) >>> 0;
}

/** White, or a dark ink where white could not be read on a colour. */
export function inkOn(color) {
  const part = (i) => {
    const v = parseInt(color.slice(i, i + 2), 16) / 255;
    return v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4;
  };
  const light = 0.2126 * part(1) + 0.7152 * part(3) + 0.0722 * part(5);
  return 1.05 / (light + 0.05) >= 3 ? "#ffffff" : "#17252b";
}

const graphemes = new Intl.Segmenter();

/** The first letter of a name as people see it: an emoji of several signs is one. */
function letterOf(name) {
  if (/^[ -~]{2}/.test(name)) return name[0].toLocaleUpperCase(); // the segmenter is slow, and these never combine
  const [first] = graphemes.segment(name);
  return (first?.segment ?? "").toLocaleUpperCase();
}

/** {name, color, ink, letter} of a user with this card, of whom the id is always known. */
export function look(user, card) {
  const name = card?.name || user;
  const shown = card?.color || palette[hash(user) % palette.length];
  return { name, color: shown, ink: inkOn(shown), letter: letterOf(name) };
}
