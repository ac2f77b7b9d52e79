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
 * One row per pair. `applied` means that Kith has had the friendship, and `n` is that of the last event.
 * @type {Record<string, {users: string[], friends: boolean, applied: boolean, n: number}>}
 */
const table = existsSync(TABLE) ? JSON.parse(readFileSync(TABLE, "utf8")) : {};

/** @type {(a: string, b: string) => (typeof table)[string]} */
const row = (a, b) => (table[[a, b].sort().join(" ")] ??= { users: [a, b], friends: false, applied: false, n: 0 });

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
 * @returns {Promise<any>}
 */
async function kith(method, path, body) {
  const response = await fetch(`${SERVER}/v1/users/${path.map(encodeURIComponent).join("/")}`, {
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
 * Sends a user's list to Kith.
 * @param {string} user
 */
async function sync(user) {
  /** @type {{friends: {user: string}[]} | undefined} */
  const list = await kith("GET", [user, "friends"]);
  if (!list) return console.log(`${user}: not a user of Kith`);
  // A friendship that Kith had and now lacks was ended by a user, even if the event has not arrived yet.
  const inKith = new Set(list.friends.map((f) => f.user));
  for (const friend of friendsOf(user)) {
    if (row(user, friend).applied && !inKith.has(friend)) row(user, friend).friends = false;
  }
  const friends = friendsOf(user);
  const { added, removed, skipped } = await kith("PUT", [user, "friends"], { friends });
  for (const friend of friends) row(user, friend).applied = !skipped.includes(friend);
  save();
  console.log(`${user}: [${friends}] added ${added}, removed ${removed}, skipped [${skipped}]`);
}

/** @param {string} line */
async function command(line) {
  const [verb, a, b] = line.trim().split(/\s+/);
  if (verb === "sync" && a) return sync(a);
  if ((verb !== "add" && verb !== "remove") || !b || a === b) throw new Error("write add A B, remove A B or sync A");
  for (const user of verb === "add" ? [a, b] : []) await kith("PUT", [user], {});
  Object.assign(row(a, b), { friends: verb === "add", applied: false });
  save();
  await sync(a);
}

/** @param {{type: string, data: {user: string, friend: string, n: number}}} event */
async function handle({ type, data: { user, friend, n } }) {
  if (!type.startsWith("friendship.") || n <= row(user, friend).n) return; // delivery is at least once
  const friends = type === "friendship.started";
  // If the user removed the friend between the two calls of sync, the second has restored the friendship.
  if (!friends) await kith("DELETE", [user, "friends", friend]);
  Object.assign(row(user, friend), { friends, applied: friends, n });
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
