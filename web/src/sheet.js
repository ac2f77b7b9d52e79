// On a phone the list is a sheet over the map: it is drawn up and down by a finger, and
// stays at one of three heights.

const heights = ["low", "half", "tall"];
/** A movement shorter than this is a tap, pixels. */
const tap = 8;
/** A finger faster than this throws the sheet to the next height, pixels/ms. */
const thrown = 0.4;
/** One that rested so long before it was lifted has not thrown it, ms. */
const heldMs = 80;

const isPhone = matchMedia("(max-width: 760px)");

/** How high the sheet is at a name, pixels of a window so high. */
const pixels = (name, window) => ({ low: 132, half: 0.46 * window, tall: 0.9 * window })[name];

/** Where a sheet comes to rest that was let go at a height, with a speed upwards in pixels/ms. */
export function rest(height, speed, window) {
  if (Math.abs(speed) > thrown) {
    const on = heights.filter((h) => (speed > 0 ? pixels(h, window) > height : pixels(h, window) < height));
    return (speed > 0 ? on[0] : on.at(-1)) ?? (speed > 0 ? "tall" : "low");
  }
  return heights.reduce((best, h) => (Math.abs(pixels(h, window) - height) < Math.abs(pixels(best, window) - height) ? h : best));
}

/** The next height for whoever uses a button. */
export const next = (height) => (height === "tall" ? "low" : heights[heights.indexOf(height) + 1]);

/**
 * Lets fingers draw the panel; page is the element whose --sheet says how high it is, set
 * is told at which height it was let go. Returns what ends that.
 */
export function drawSheet(page, panel, height, set) {
  let from = null; // where a finger began: {y, height, id, moving}
  let last = null; // where it was last: {y, at, speed}
  const down = (e) => {
    if (!isPhone.matches || e.target.closest("input, select, dialog, .room-log")) return;
    // The list itself scrolls once the sheet is tall; its head always moves the sheet.
    if (height === "tall" && e.target.closest(".body")) return;
    from = { y: e.clientY, height: panel.getBoundingClientRect().height, id: e.pointerId, moving: false };
    last = { y: e.clientY, at: e.timeStamp, speed: 0 };
  };
  const move = (e) => {
    if (e.pointerId !== from?.id) return;
    const by = from.y - e.clientY;
    if (!from.moving && Math.abs(by) < tap) return;
    if (!from.moving) panel.setPointerCapture(e.pointerId); // so no click follows
    from.moving = true;
    last = { y: e.clientY, at: e.timeStamp, speed: (last.y - e.clientY) / Math.max(1, e.timeStamp - last.at) };
    page.classList.add("drawn");
    page.style.setProperty("--sheet", `${Math.max(90, Math.min(0.92 * innerHeight, from.height + by))}px`);
  };
  const up = (e) => {
    if (e.pointerId !== from?.id) return;
    if (from.moving) {
      const speed = e.timeStamp - last.at > heldMs ? 0 : last.speed;
      set(rest(panel.getBoundingClientRect().height, speed, innerHeight));
      page.classList.remove("drawn");
      page.style.removeProperty("--sheet");
    }
    from = null;
  };
  const on = { pointerdown: down, pointermove: move, pointerup: up, pointercancel: up };
  for (const [name, fn] of Object.entries(on)) panel.addEventListener(name, fn);
  return () => {
    for (const [name, fn] of Object.entries(on)) panel.removeEventListener(name, fn);
  };
}

/** Keeps --notices at the height of the banners and toasts, so that a tall sheet ends below them. Returns what ends that. */
export function yieldToNotices(page) {
  const notices = page.querySelector(".notices");
  const observer = new ResizeObserver(() => page.style.setProperty("--notices", `${notices.offsetHeight}px`));
  observer.observe(notices);
  return () => observer.disconnect();
}
