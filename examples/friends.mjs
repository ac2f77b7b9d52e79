// A minimal client that prints what the server sends. Usage: node friends.mjs URL TOKEN
const [url, token] = process.argv.slice(2);
if (!url || !token) {
  console.error("usage: node friends.mjs ws://127.0.0.1:8080/v1/ws TOKEN");
  process.exit(2);
}

const WebSocket = globalThis.WebSocket ?? (await import("ws")).WebSocket; // built in since Node.js 22
const ws = new WebSocket(url);
ws.addEventListener("open", () => ws.send(JSON.stringify({ type: "connect", token })));
ws.addEventListener("message", ({ data }) => {
  if (JSON.parse(data).type === "ping") ws.send('{"type":"pong"}');
  else console.log(data);
});
ws.addEventListener("error", () => console.error("connection failed; is kith serve running?"));
ws.addEventListener("close", ({ code, reason }) => console.log("closed", code, reason));
