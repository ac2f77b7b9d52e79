// Draining the node: asked for in a dialog, then shown until the node has ended.
import { $, say } from "./dom.js";
import { count } from "./format.js";

let last = null; // the last snapshot
let most = 0; // connections when the drain began
let phase = ""; // "", "asked", "draining", "ended"
let drained = ""; // the instance that drains

$("drain").addEventListener("click", () => {
  say($("drain-what"), last ? `${last.node.instance} has ${count(last.live.connections)} connections from ${count(last.live.users)} users.` : "");
  $("drain-dialog").returnValue = ""; // Escape would repeat the last answer
  $("drain-dialog").showModal();
});

$("drain-dialog").addEventListener("close", async () => {
  if ($("drain-dialog").returnValue !== "yes" || phase) return;
  phase = "asked";
  const instance = last?.node.instance;
  try {
    const answer = await fetch("./v1/drain", { method: "POST" });
    if (!answer.ok) throw new Error((await answer.json()).detail);
  } catch (e) {
    phase = "";
    $("drained").hidden = false;
    say($("drained-text"), `Could not start the drain: ${e.message.replace(/\.$/, "")}.`);
    return;
  }
  begin(instance);
});

function begin(instance = "") {
  phase = "draining";
  drained = instance;
  say($("drained-title"), "Draining");
  most = last?.live.connections ?? 0;
  $("drained").hidden = false;
  $("drain").disabled = true;
  step(most);
}

function reset() {
  phase = "";
  $("drained").hidden = true;
  $("drain").disabled = false;
}

function end(text) {
  say($("drained-title"), "Drained");
  $("drained-bar").value = 1;
  say($("drained-text"), text);
}

const nodeOf = (instance) => instance.split("#")[0];

/** Another instance answers: the node has restarted, or a proxy leads to a different one. */
function replaced(instance) {
  reset();
  if (nodeOf(instance) === nodeOf(drained)) return;
  $("drained").hidden = false;
  end(`Node ${nodeOf(drained)} has stopped. This page shows ${nodeOf(instance)}.`);
}

function step(left) {
  most = Math.max(most, left);
  $("drained-bar").value = most ? 1 - left / most : 1;
  say($("drained-text"), left ? `${count(left)} of ${count(most)} clients are still connected.` : "All clients have disconnected. Writing history.");
}

/**
 * Hears each snapshot, or null when the node does not answer. Tells whether that
 * is because it was drained.
 */
export function draining(s) {
  if (s) {
    const { instance, state } = s.node;
    const hasBegun = phase === "draining" || phase === "ended";
    drained ||= instance; // the drain was asked for before the first snapshot
    if (hasBegun && instance !== drained) replaced(instance);
    else if (phase === "ended") begin(instance); // it had only been slow to answer
    else if (!phase && instance !== last?.node.instance) reset(); // the notice of an earlier drain names another node
    if (!phase && state === "draining") begin(instance); // somebody else asked
    last = s;
    if (phase === "draining") step(s.live.connections);
    return true;
  }
  if (phase !== "draining" && phase !== "ended") return false;
  phase = "ended";
  end("The node has stopped. This page will resume when it restarts.");
  return true;
}
