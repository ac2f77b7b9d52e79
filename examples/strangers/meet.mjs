// Opts in to strangers and prints who is nearby. Usage: node meet.mjs URL TOKEN NAME LAT LNG
import { KithClient } from "../../sdk/js/kith.js"; // "kith-client" in your own project

const [url, token, name, lat, lng] = process.argv.slice(2);
if (!lng) {
  console.error("usage: node meet.mjs http://127.0.0.1:8080 TOKEN NAME LAT LNG");
  process.exit(2);
}

const client = new KithClient({ url, token: () => token });
client.on("state", ({ state, reason }) => reason && console.error(`${state}: ${reason}`));
client.on("strangers", ({ on, status, near, min_people, next = 0 }) => {
  for (const stranger of near) console.log(`${name} sees ${stranger.name ?? "someone"}, ${stranger.bucket} km away`);
  if (!on || near.length > 0) return;
  // An empty list is normal at first, so tell the user why.
  if (status && status !== "ok") return console.log(`${name} sees nobody yet. Status: ${status}.`);
  const at = new Date(next).toLocaleTimeString();
  console.log(`${name} sees nobody yet. People appear when at least ${min_people} are in an area. Next update: ${at}.`);
});

client.start();
client.fix({ lat: Number(lat), lng: Number(lng) });
await client.meetStrangers({ name }); // waits for the connection
