// A backend that owns the friendships and keeps Kith in step with them; see README.md.
import { createHmac, timingSafeEqual } from "node:crypto";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";

const { KEY, SECRET, SERVER = "http://127.0.0.1:8080", PORT = "8071", TABLE = "friendships.json" } = process.env;
if (!KEY || !SECRET) {
  console.error("set KEY to an API key with the scope users, and SECRET to the webhook's secret");
  process.exit(2);
}
const signingKey = Buffer.from(SECRET.replace("whsec_", ""), "base64");

/**
 * One row per pair. `n` is that of the last event.
 * @type {Record<string, {users: string[], friends: boolean, n: number}>}
 */
const table = existsSync(TABLE) ? JSON.parse(readFileSync(TABLE, "utf8")) : {};

/** @type {(a: string, b: string) => (typeof table)[string]} */
const row = (a, b) => (table[[a, b].sort().join(" ")] ??= { users: [a, b], friends: false, n: 0 });

/** @param {string} user */
const friendsOf = (user) =>
  Object.values(table).flatMap((r) => (r.friends && r.users.includes(user) ? r.users.filter((u) => u !== user) : []));

function save() {
  writeFileSync(`${TABLE}.new`, JSON.stringify(table), { flush: true });
  renameSync(`${TABLE}.new`, TABLE);
}

let queue = Promise.resolve();

/**
 * Runs jobs one at a time, so that a list that was read before an event is never sent after it.
 * @param {() => Promise<void>} job
 */
function serially(job) {
  const done = queue.then(job);
  queue = done.catch(() => {});
  return done;
}

/**
 * Calls a route below /v1/users. Returns undefined if there is no body or no such user.
 * @param {string} method
 * @param {string[]} path
 * @param {object} [body]
 * @param {string} [query]
 * @returns {Promise<any>}
 */
async function kith(method, path, body, query = "") {
  const response = await fetch(`${SERVER}/v1/users/${path.map(encodeURIComponent).join("/")}${query}`, {
    method,
    headers: { Authorization: `Bearer ${KEY}`, "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  const text = await response.text();
  if (response.status === 404) return undefined;
  if (!response.ok) throw new Error(`Kith answered ${response.status}: ${text}`);
  return text ? JSON.parse(text) : undefined;
}

/**
 * Sends a user's list to Kith, which skips a friendship that a user has ended even if the event has not arrived yet.
 * @param {string} user
 */
async function sync(user) {
  const friends = friendsOf(user);
  const result = await kith("PUT", [user, "friends"], { friends });
  if (!result) return console.log(`${user}: not a user of Kith`);
  const { added, removed, skipped } = result;
  console.log(`${user}: [${friends}] added ${added}, removed ${removed}, skipped [${skipped}]`);
}

/** @param {string} line */
async function command(line) {
  const [verb, a, b] = line.trim().split(/\s+/);
  if (verb === "sync" && a) return sync(a);
  if ((verb !== "add" && verb !== "remove") || !b || a === b) throw new Error("write add A B, remove A B or sync A");
  if (verb === "add") {
    for (const user of [a, b]) await kith("PUT", [user], {});
    // Both have just agreed in the app, so this replaces an earlier removal. A list must never say restore.
    await kith("PUT", [a, "friends", b], undefined, "?restore=true");
  }
  row(a, b).friends = verb === "add";
  save();
  await sync(a);
}

/** @param {{type: string, data: {user: string, friend: string, n: number}}} event */
async function handle({ type, data: { user, friend, n } }) {
  if (!type.startsWith("friendship.") || n <= row(user, friend).n) return; // delivery is at least once
  Object.assign(row(user, friend), { friends: type === "friendship.started", n });
  save();
  console.log(`${type}: ${user} ${friend}`);
}

/**
 * Checks the age and signature of a request, as Standard Webhooks specifies.
 * @param {import("node:http").IncomingHttpHeaders} headers
 * @param {Buffer} body
 */
function verify(headers, body) {
  const { "webhook-id": id, "webhook-timestamp": at, "webhook-signature": signatures } = headers;
  const expected = Buffer.from("v1," + createHmac("sha256", signingKey).update(`${id}.${at}.${body}`).digest("base64"));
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
    await serially(() => handle(JSON.parse(body.toString())));
    response.writeHead(204).end();
  } catch (error) {
    console.error(error);
    response.writeHead(500).end(); // Kith retries the event
  }
}).listen(Number(PORT), "127.0.0.1", () => console.log(`listening on port ${PORT}`));

for await (const line of createInterface({ input: process.stdin })) {
  await serially(() => command(line)).catch((error) => console.error(error.message));
}
