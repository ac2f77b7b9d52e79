// Lets sdk/scenarios drive the client: an order and then commands, one line of JSON each.

import process from "node:process";
import { createInterface } from "node:readline";
import WebSocket from "ws";
import { KithClient } from "../kith.js";

let client;
let connections = 0;

function start({ url, token_url, ping_s }) {
  const token = async ({ refused = false } = {}) => {
    const answer = await fetch(`${token_url}?refused=${refused}`);
    if (!answer.ok) throw new Error(answer.statusText);
    return answer.text();
  };
  client = new KithClient({ url, token, ping_s, device: "phone", WebSocket });
  client.on("connected", () => connections++);
  client.on("error", () => {});
  client.start();
}

function obey({ fixes = 0, lat, background }) {
  if (background !== undefined) client.setBackground(background);
  for (let i = 0; i < fixes; i++) client.fix({ lat, lng: 13.4123456, ts: Date.now() - fixes + i, acc: 12.5 });
  const view = Object.fromEntries([...client.view].map(([user, friend]) => [user, friend.lat]));
  process.stdout.write(`${JSON.stringify({ connections, pending: client.pending, stopped: client.state === "closed", view })}\n`);
}

for await (const line of createInterface({ input: process.stdin })) (client ? obey : start)(JSON.parse(line));
await client.close();
