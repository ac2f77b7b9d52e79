// Sends a secret vote to the actor of a room, and prints its answer. Usage: node vote.mjs URL TOKEN ROOM USER
import { KithClient } from "../../sdk/js/kith.js"; // "kith-client" in your own project

const [url, token, room, kick] = process.argv.slice(2);
if (!kick) {
  console.error("usage: node vote.mjs http://127.0.0.1:8080 TOKEN ROOM USER");
  process.exit(2);
}

const client = new KithClient({ url, token: () => token });
client.on("room", (e) => {
  if (e.event !== "signal" || e.user !== "#convoy") return;
  console.log(e.data);
  process.exit(0);
});
setTimeout(() => {
  console.error("The actor did not answer. Vote again; a repeated vote counts once.");
  process.exit(1);
}, 30_000);

client.start();
await client.room("join", { room });
await client.room("signal", { room, to: "#convoy", data: { kick } });
