// Calendar days and clock times in the browser's time zone. A day is written YYYY-MM-DD.

/** @param {number} ms */
export function dayOf(ms) {
  return new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
}

/**
 * The first millisecond of a day. Not every day has 24 hours, or begins at 00:00.
 * @param {string} day @param {number} [offset] days to add
 */
export function startOf(day, offset = 0) {
  const [year, month, date] = day.split("-").map(Number);
  return new Date(year, month - 1, date + offset).getTime();
}

const time = /** @type {const} */ ({ hour: "numeric", minute: "2-digit" });
/** Making a format costs far more than using it, and a chat shows a hundred times. @type {Map<string, Intl.DateTimeFormat>} */
const formats = new Map();

/** The time of day, with the date unless it is that of `now`. @param {number} ms @param {number} [now] */
export function timeText(ms, now = ms) {
  const sameDay = dayOf(ms) === dayOf(now);
  // A format keeps the time zone in which it was made, and the user may travel.
  const key = `${sameDay} ${new Date(ms).getTimezoneOffset()} ${new Date().getTimezoneOffset()}`;
  const format = formats.get(key) ?? new Intl.DateTimeFormat([], sameDay ? time : { ...time, day: "numeric", month: "short" });
  formats.set(key, format);
  return format.format(ms);
}
