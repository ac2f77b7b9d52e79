// Lets sdk/scenarios drive the client: an order and then commands, one line of JSON each.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { setImmediate } from "node:timers/promises";
import { KithClient, upload } from "../kith.js";
import { testStorage } from "./storage.js";

/** @typedef {{url: string, token_url: string, ping_s?: number, device?: string, dir?: string, fast?: boolean}} Order */
/**
 * @typedef {object} Command
 * @property {boolean} [background]
 * @property {Record<string, any>} [call]
 * @property {number} [fixes]
 * @property {number} lat
 * @property {number} [ts]
 * @property {boolean} [still]
 * @property {boolean} [reopen]
 * @property {{lats?: number[], url?: string}} [upload]
 * @property {boolean} [sign_out]
 */

const FAST = { backoff: 50, backoffMost: 300, connect: 2_000, request: 8_000 };

/** @type {KithClient | undefined} */
let running;
/** @type {import("../kith.js").UploadOptions} */
let shared;
const seen = { connections: 0, unsent: 0, results: /** @type {string[]} */ ([]), refused: /** @type {string[]} */ ([]), full: "" };
/** @type {unknown[]} */
const heard = [];

/** @param {Order} order */
function start({ url, token_url, ping_s, device, dir, fast }) {
  const token = async ({ refused = false } = {}) => {
    const answer = await fetch(`${token_url}?refused=${refused}`);
    if (!answer.ok) throw new Error(answer.statusText);
    return answer.text();
  };
  if (dir) mkdirSync(dir, { recursive: true });
  shared = { url, token, device: device || "phone", storage: testStorage(dir && join(dir, "queue.json")) };
  const client = new KithClient({ ...shared, ping_s, times: fast ? FAST : {} });
  client.on("connected", () => seen.connections++);
  client.on("choice", ({ error }) => error && seen.refused.push(error.code));
  client.on("error", ({ room }) => room && (seen.full = room));
  client.on("room", ({ event, text, data }) => (event === "message" || event === "signal") && heard.push(text ?? data));
  client.start();
  return client;
}

/** Calls the public method for a socket message. @param {KithClient} client @param {Record<string, any>} message */
function call(client, { type, op, for_ms, ...fields }) {
  if (for_ms) fields.until = Date.now() + for_ms;
  switch (type) {
    case "share":
      return client.share({ mode: fields.mode, ...fields });
    case "friend":
      return fields.stranger ? client.stranger(op, fields.stranger) : client.friend(op, fields.user);
    case "strangers":
      return fields.on ? client.meetStrangers(fields) : client.leaveStrangers();
    case "sos":
      return client.sos(fields.on);
    case "link":
      return client.endLink(fields.link);
    case "room":
      return client.room(op, fields);
  }
  throw new Error(`the driver has no call for ${type}`);
}

/** @param {number} lat @param {number} ts */
const fixAt = (lat, ts) => ({ lat, lng: 13.4123456, ts, acc: 12.5 });

/** @param {KithClient} client @param {Command} command */
async function obey(client, command) {
  const { background, fixes = 0, lat, ts } = command;
  if (background !== undefined) client.setBackground(background);
  if (command.call) {
    const i = seen.results.push("") - 1;
    call(client, command.call).then(() => (seen.results[i] = "ok"), (error) => (seen.results[i] = error.code));
  }
  const last = ts || Date.now();
  for (let i = 1; i <= fixes; i++) client.fix(fixAt(lat, last - fixes + i));
  if (command.still) client.still();
  if (command.reopen) {
    void client.close();
    client.start();
  }
  if (command.upload) {
    const [lats, now] = [command.upload.lats ?? [], Date.now()];
    await upload({ ...shared, url: command.upload.url || shared.url, fixes: lats.map((at, i) => fixAt(at, now - lats.length + i + 1)) });
  }
  if (command.sign_out) seen.unsent = (await client.signOut()).choices.length;
  await setImmediate(); // the storage is synchronous, so every write is over by then
  const view = Object.fromEntries([...client.view].map(([user, friend]) => [user, friend.lat]));
  const rooms = Object.fromEntries([...client.rooms].map(([id, { keep, peers, absent }]) => [id, { keep, peers: [...peers.keys()], absent: Object.fromEntries(absent) }]));
  const { pending, state, choices } = client;
  process.stdout.write(`${JSON.stringify({ ...seen, pending, stopped: state === "closed", open: state === "open", choices: choices.length, view, rooms, heard })}\n`);
}

for await (const line of createInterface({ input: process.stdin })) {
  if (running) await obey(running, JSON.parse(line));
  else running = start(JSON.parse(line));
}
await running?.close();
