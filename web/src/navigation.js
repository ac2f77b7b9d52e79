// Gives an open conversation an entry in the browser's history, and restores the view after a reload.
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";

/** @import { Live } from "./types.js" */

/** The sections in which the page opens again. The others are short visits. */
const lasting = ["discover", "rooms"];

/** The section that the user left open, or "". @param {Live} live @returns {string} */
export const lastSection = (live) => live.personal.get("section") ?? "";

/** @param {Live} live @param {string} tab */
export function useNavigation(live, tab) {
  const { greetings } = live;
  useLayoutEffect(() => live.personal.set("section", lasting.includes(tab) ? tab : undefined), [tab]);

  /** history.back() takes effect later, and no entry may be added until then. */
  const returning = useRef(false);
  /** The conversation of a reloaded page, until the lists have arrived. */
  const awaited = useRef(history.state?.conversation);
  useEffect(() => {
    const onTraversal = () => {
      const byUser = !returning.current && !location.hash; // a link within the page also causes this event
      returning.current = false;
      awaited.current = undefined;
      if (byUser) greetings.restore(history.state?.conversation ?? "");
      else live.emit("change");
    };
    addEventListener("popstate", onTraversal);
    return () => removeEventListener("popstate", onTraversal);
  }, []);

  useLayoutEffect(() => {
    if (awaited.current && !greetings.open) {
      if (!greetings.rules) return;
      greetings.restore(awaited.current);
    }
    awaited.current = undefined;
    const { open } = greetings;
    const conversation = open?.greeting?.id ?? open?.key;
    const recorded = history.state?.conversation;
    if (returning.current || conversation === recorded) return;
    if (!conversation) {
      returning.current = true;
      history.back();
    } else if (recorded) history.replaceState({ conversation }, "");
    else history.pushState({ conversation }, "");
  });
}
