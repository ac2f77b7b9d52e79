// The first line of the page: whether anything is wrong, and what to do.
import { $, h, keep, say } from "./dom.js";

/** @typedef {{code: string, node: string, text: string}} Problem */
/** @typedef {{state: string, summary: string, problems: Problem[]}} Health */

/** @param {Health} health */
function show({ state, summary, problems }) {
  $("health")?.setAttribute("data-state", state);
  say($("health-summary"), summary);
  // One line for each code, because an outage affects every node of a large cluster.
  const lines = [...new Set(problems.map((p) => p.code))].map((code) => {
    const [first, ...rest] = problems.filter((p) => p.code === code);
    const others = [...new Set(rest.map((p) => p.node))].filter((node) => node !== first.node);
    return first.text + (others.length ? ` Also affected: ${others.join(", ")}.` : "");
  });
  keep($("health-problems"), lines, String, (/** @type {string} */ line) => h("li", {}, line), () => {});
}

async function watch() {
  if (!document.hidden) {
    try {
      const answer = await fetch("./v1/health", { signal: AbortSignal.timeout(5000) });
      if (!answer.ok) throw new Error(answer.statusText);
      show(await answer.json());
    } catch {
      show({ state: "down", summary: "Down: this node does not respond.", problems: [] });
    }
  }
  setTimeout(watch, 2000);
}

watch();
