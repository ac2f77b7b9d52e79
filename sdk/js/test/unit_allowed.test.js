import assert from "node:assert/strict";
import { test } from "node:test";

import { offline, online } from "./queues.js";

const POSITION = { state: "current", device: "phone", this_device: true };
const frame = (more) => ({ type: "allowed", friends: { mode: "exact" }, exceptions: [], rooms: [], links: [], position: POSITION, ...more });

test("only a client with the option asks for allowed", async () => {
  for (const allowed of [true, undefined]) {
    const w = await offline({ allowed });
    w.ws.accept();
    assert.equal(w.ws.sent[0].allowed, allowed);
  }
});

test("allowed is a snapshot of the last whole message", async () => {
  const w = await online({ allowed: true });
  const told = [];
  w.client.on("allowed", (now) => told.push(now));
  w.ws.say({ type: "allowed", more: true, exceptions: [{ user: "bob", mode: "area" }] });
  assert.deepEqual([w.client.allowed, w.client.allowedFor("bob")], [undefined, undefined]);
  w.ws.say(frame({ exceptions: [{ user: "kim", mode: "none" }], rooms: [{ room: "ride", mode: "none" }], links: [{ link: "l", mode: "area" }] }));
  const first = w.client.allowed;
  assert.ok(Object.isFrozen(first));
  assert.deepEqual(["bob", "kim", "max"].map((user) => w.client.allowedFor(user).mode), ["area", "none", "exact"]);
  assert.deepEqual([first.rooms.get("ride").mode, first.links.get("l").mode, first.position], ["none", "area", POSITION]);
  w.ws.say(frame());
  assert.deepEqual([first.exceptions.size, w.client.allowed.exceptions.size], [2, 0]);
  assert.deepEqual(told, [first, w.client.allowed]);
});

test("allowed ends with the connection, before the new state is announced", async () => {
  const w = await online({ allowed: true });
  w.ws.say(frame());
  w.ws.say({ type: "allowed", more: true, exceptions: [{ user: "bob", mode: "area" }] });
  const told = [];
  w.client.on("state", () => told.push(["state", w.client.allowed]));
  w.client.on("allowed", (now) => told.push(["allowed", now]));
  await w.client.close();
  assert.deepEqual(told, [["state", undefined], ["allowed", undefined]]);
  await w.open();
  w.ws.say(frame());
  assert.equal(w.client.allowed.exceptions.size, 0);
});
