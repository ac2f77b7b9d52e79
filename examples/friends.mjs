// A minimal client that prints the frames that it sends (>) and receives (<).
const [url, token, lat, lng] = process.argv.slice(2);
if (!url || !token) {
  console.error("usage: node friends.mjs ws://127.0.0.1:8080/v1/ws TOKEN [LAT LNG]");
  process.exit(2);
}

const ws = new WebSocket(url, "kith.v1.json");

/** @param {object} frame */
function send(frame) {
  console.log(">", JSON.stringify(frame).replace(token, "TOKEN"));
  ws.send(JSON.stringify(frame));
}

function report() {
  const now = Date.now(); // as a sequence number, the time also increases across restarts
  send({ type: "fix", lat: Number(lat), lng: Number(lng), ts: now, seq: now });
}

ws.addEventListener("open", () => send({ type: "connect", token, device: "terminal" }));
ws.addEventListener("message", ({ data }) => {
  console.log("<", data);
  const frame = JSON.parse(data);
  if (frame.type === "ping") send({ type: "pong" });
  if (frame.type === "connected" && lng) {
    report();
    setInterval(report, frame.config.fix_s * 1000).unref();
  }
});
ws.addEventListener("error", () => console.error("connection failed; is kith serve running?"));
ws.addEventListener("close", ({ code, reason }) => console.log("closed", code, reason));
