// A webhook receiver that forwards Kith's notifications to a native app's push provider.
// SECRET is the secret of a webhook with `events: [notification]`.
import { createHmac, timingSafeEqual } from "node:crypto";
import { createServer } from "node:http";

const { SECRET, PORT = "8072" } = process.env;
if (!SECRET) {
  console.error("set SECRET to the webhook's secret in kith.yaml");
  process.exit(2);
}
const key = Buffer.from(SECRET.replace("whsec_", ""), "base64");

/**
 * Replace the body with a call of your provider for each of the user's devices. Throw to have Kith retry.
 * @param {string} user The recipient. Kith has already applied alert choices, shares and blocks.
 * @param {string} id The same in a repeated delivery. Use it as the notification's tag, so that it is shown once.
 * @param {{type: string, user: string, ts: number}} notification See docs/push.md for all fields.
 * @returns {Promise<void>}
 */
async function sendPush(user, id, notification) {
  console.log(`push ${id} to ${user}: ${JSON.stringify(notification)}`);
}

/**
 * Checks the age and signature of a request, as Standard Webhooks specifies.
 * @param {import("node:http").IncomingHttpHeaders} headers
 * @param {Buffer} body
 */
function verify(headers, body) {
  const { "webhook-id": id, "webhook-timestamp": at, "webhook-signature": signatures } = headers;
  const expected = Buffer.from("v1," + createHmac("sha256", key).update(`${id}.${at}.${body}`).digest("base64"));
  const signed = String(signatures)
    .split(" ")
    .map((signature) => Buffer.from(signature))
    .some((signature) => signature.length === expected.length && timingSafeEqual(signature, expected));
  return signed && Math.abs(Date.now() / 1000 - Number(at)) < 300;
}

createServer(async (request, response) => {
  try {
    if (!(Number(request.headers["content-length"]) <= 65_536)) return response.writeHead(413).end();
    const body = Buffer.concat(await request.toArray());
    if (!verify(request.headers, body)) return response.writeHead(401).end();
    const { type, data } = JSON.parse(body.toString());
    if (type === "notification") await sendPush(data.user, String(request.headers["webhook-id"]), data.notification);
    response.writeHead(204).end();
  } catch (error) {
    console.error(error);
    response.writeHead(500).end(); // Kith retries the event
  }
}).listen(Number(PORT), "127.0.0.1", () => console.log(`listening on port ${PORT}`));
