// kith dev with several nodes: at which of them this page is, and a button that kills it.
import { useEffect, useState } from "preact/hooks";
import { html } from "./html.js";

const lookMs = 1000;

/** The nodes, [{name, back_s}]; back_s: seconds until a dead one returns, 0 = it lives. */
async function look() {
  const answer = await fetch("./dev/nodes.json", { cache: "no-store" });
  return answer.ok ? answer.json() : [];
}

async function kill(name, live) {
  const answer = await fetch(`./dev/nodes/${encodeURIComponent(name)}/kill`, { method: "POST" });
  live.emit("say", answer.ok ? `You killed node ${name}.` : (await answer.text()).trim());
}

export function Nodes({ live }) {
  const [nodes, setNodes] = useState([]);
  const refresh = () => look().then(setNodes, () => {}); // kith dev may have ended
  useEffect(() => {
    refresh();
    const timer = setInterval(() => document.hidden || refresh(), lookMs);
    return () => clearInterval(timer);
  }, []);
  const here = live.link.state === "open" ? live.node.split("#")[0] : "";
  const living = nodes.filter((n) => !n.back_s);
  const dead = nodes.filter((n) => n.back_s).map((n) => `${n.name} restarts in ${n.back_s} s`);
  const last = living.length === 1;
  const press = () => (last ? live.emit("say", `${here} is the last running node and cannot be killed.`) : kill(here, live).then(refresh, () => {}));
  return html`<section class="nodes" aria-label="Nodes">
    <span class="who"><span class="name" id="node" data-node=${here}>${here ? `Connected to ${here}` : "Reconnecting to another node"}</span>
      <span class="sub">${dead.join(", ") || `${nodes.length} nodes running`}</span></span>
    <button class="danger" id="kill" disabled=${!here} aria-disabled=${last} onClick=${press}>${last ? "Last node" : "Kill this node"}</button>
  </section>`;
}
