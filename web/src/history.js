// The user's stored fixes of one day.
import { useEffect, useState } from "preact/hooks";
import { messageOf } from "./api.js";
import { startOf } from "./days.js";

/** @import { Fix } from "./route.js" */
/** @import { Live } from "./types.js" */

const pageSize = 10_000;
/** More than a fix per second, all day. Downloads have no limit. */
const maxFixes = 100_000;
/** While the user moves, new fixes are read this often. */
const followMs = 2000;
/** A position is announced before it is stored, so one read may miss it. */
const readsPerMove = 2;

/** @param {string} day @param {number} [from] */
export const historyPath = (day, from = startOf(day)) => `history?from=${from}&to=${startOf(day, 1)}`;

/**
 * Adds the later fixes of a day to those that are known, page by page.
 * @param {Live} live @param {string} day @param {Fix[]} known @param {AbortSignal} signal @param {(fixes: Fix[]) => void} [onProgress]
 */
async function readAfter(live, day, known, signal, onProgress) {
  const last = known.at(-1);
  const path = historyPath(day, last && last.ts + 1);
  let [fixes, cursor] = [known, ""];
  do {
    onProgress?.(fixes);
    const page = await (await live.call("GET", `${path}&limit=${pageSize}&cursor=${encodeURIComponent(cursor)}`, { signal })).json();
    if (page.fixes.length > 0) fixes = fixes.concat(page.fixes);
    cursor = page.next;
  } while (cursor && fixes.length < maxFixes);
  return { fixes, truncated: Boolean(cursor) };
}

/**
 * Calls `read` after the user's position has changed, and never twice at once. Returns what ends that.
 * @param {Live} live @param {() => Promise<void>} read
 */
function followMoves(live, read) {
  let due = readsPerMove; // the user may have moved during the first read
  let reading = false;
  const offs = ["self", "connected"].map((event) => live.on(event, () => (due = readsPerMove)));
  const timer = setInterval(async () => {
    const mayRead = !reading && !document.hidden && live.link.state === "open";
    if (due === 0 || !mayRead) return;
    due--;
    reading = true;
    await read().catch(() => {}); // the track stays as it is until the next move
    reading = false;
  }, followMs);
  return () => {
    clearInterval(timer);
    for (const off of offs) off();
  };
}

/** Reads a day's fixes, and keeps those of today current. @param {Live} live @param {string} day */
export function useHistory(live, day) {
  const empty = { fixes: /** @type {Fix[]} */ ([]), done: false, truncated: false, error: "" };
  const [state, setState] = useState(empty);
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    const abort = new AbortController();
    const { signal } = abort;
    let known = empty.fixes;
    /** @param {(fixes: Fix[]) => void} [onProgress] */
    const read = async (onProgress) => {
      if (known.length >= maxFixes) return;
      const { fixes, truncated } = await readAfter(live, day, known, signal, onProgress);
      known = fixes;
      setState({ ...empty, fixes, done: true, truncated });
    };
    const follow = () => {
      const isOver = startOf(day, 1) <= live.now();
      if (!isOver && !signal.aborted) signal.addEventListener("abort", followMoves(live, read));
    };
    read((fixes) => setState({ ...empty, fixes })).then(follow, (error) => signal.aborted || setState({ ...empty, error: messageOf(error) }));
    return () => abort.abort();
  }, [attempt]);
  return { ...state, retry: () => setAttempt(attempt + 1) };
}
