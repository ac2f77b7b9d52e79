import assert from "node:assert/strict";
import { test } from "node:test";

import { Rooms } from "../rooms.js";
import { fakeClient, settle } from "./fakes.js";

/** Rooms of ann, with what they asked for and what they told. */
function stage(join = () => new Promise(() => {})) {
  const asked = [];
  const told = [];
  const rooms = new Rooms(
    () => "ann",
    (room) => (asked.push(room), join(room)),
    (message) => told.push(message.event),
  );
  const say = (event, rest) => rooms.apply({ type: "room", room: "r", event, ...rest });
  const peers = [{ user: "ann", role: "member", lat: 1, lng: 2 }, { user: "bob", name: "Bob", role: "owner" }];
  say("state", { v: 7, n: 3, name: "Ride", role: "member", peers, pins: [], messages: [] });
  return { asked, told, rooms, say, room: () => rooms.now.get("r") };
}

test("a room is a snapshot that each event replaces", () => {
  const { asked, say, room } = stage();
  const before = room();
  say("peer", { v: 8, peer: { user: "eve", role: "guest" } });
  say("positions", { peers: [{ user: "bob", lat: 5, lng: 6 }, { user: "ann", hidden: true }, { user: "who", lat: 1, lng: 1 }] });
  say("message", { n: 4, user: "bob", ts: 1, text: "hi" });
  say("pins", { v: 9, pins: [{ key: "k", lat: 1, lng: 1 }] });
  say("left", { v: 10, user: "eve", reason: "left" });
  assert.equal(before.peers.size, 2);
  assert.deepEqual([...room().peers.keys()], ["ann", "bob"]);
  assert.deepEqual(room().peers.get("bob"), { user: "bob", lat: 5, lng: 6, name: "Bob", role: "owner" });
  assert.deepEqual(room().peers.get("ann"), { user: "ann", hidden: true, role: "member" });
  assert.equal(room().messages[0].text, "hi");
  assert.equal(room().pins.length, 1);
  say("peer", { v: 11, peer: { user: "ann", role: "owner" } });
  assert.equal(room().role, "owner");
  assert.deepEqual(asked, []);
});

test("a gap asks for the state once, and until it comes nothing is taken", () => {
  for (const gap of [["peer", { v: 9, peer: { user: "eve" } }], ["message", { n: 5, user: "bob" }]]) {
    const { asked, say, room } = stage();
    say(...gap);
    say(...gap);
    say("message", { n: 4, user: "bob" });
    assert.deepEqual(asked, ["r"]);
    assert.deepEqual([room().v, room().n], [7, 3]);
    say("state", { v: 9, n: 5, peers: [], pins: [], messages: [] });
    say("message", { n: 6, user: "bob" });
    assert.equal(room().n, 6);
  }
});

test("who left, or is in the room no more, has none", async () => {
  for (const end of [["closed", { reason: "kicked" }], ["left", { v: 9, user: "ann", reason: "left" }]]) {
    const { asked, say, room } = stage();
    say(...end);
    assert.equal(room(), undefined);
    assert.deepEqual(asked, []);
  }
  for (const [temporary, stays] of [[false, false], [true, true]]) {
    const { rooms, told, room } = stage(() => Promise.reject({ code: "not_found", temporary }));
    rooms.begin(); // a new connection
    await new Promise(setImmediate);
    assert.equal(room() !== undefined, stays);
    assert.equal(told.includes("closed"), !stays);
  }
});

test("a room that moves goes on from its new state, and a message keeps its name", () => {
  const { asked, told, say, room } = stage();
  const v = 2 ** 32 + 1;
  say("moved", { v });
  assert.equal(room().peers.size, 2);
  say("state", { v, n: 0, peers: [], pins: [], messages: [] });
  say("message", { n: 1, user: "guest~1", name: "Sam", text: "hi" });
  assert.deepEqual([asked, told], [[], ["state", "moved", "state", "message"]]);
  assert.equal(room().messages[0].name, "Sam");
});

test("R3: people move between the peers and the absent", () => {
  const { say, room } = stage();
  const lists = () => [room().peers, room().absent].map((list) => [...list.keys()].join());
  say("left", { v: 8, user: "bob", reason: "offline", absent: { user: "bob", role: "owner", lat: 5, lng: 6, ts: 7 } });
  assert.deepEqual([lists(), room().absent.get("bob").ts], [["ann", "bob"], 7]);
  say("peer", { v: 9, peer: { user: "bob", role: "owner" } });
  assert.deepEqual(lists(), ["ann,bob", ""]);
  say("state", { v: 9, n: 3, peers: [], absent: [{ user: "eve" }, { user: "sam" }], messages: [] });
  say("left", { v: 10, user: "eve", reason: "kicked" });
  assert.deepEqual(lists(), ["", "sam"]);
});

test("a short event changes the room, leaves no gap, and is reported as a state", () => {
  const { say, room, asked, told } = stage();
  say("message", { n: 4, user: "bob", text: "hello" });
  say("message", { n: 5, user: "max", text: "spam" });
  say("retracted", { user: "max" });
  say("edited", { name: "Walk", until: 9, capacity: 5 });
  say("message", { n: 6, user: "bob", text: "better" });
  assert.deepEqual([room().messages.map(({ n }) => n), asked], [[4, 6], []]);
  assert.deepEqual([room().name, room().until, room().capacity], ["Walk", 9, 5]);
  assert.deepEqual(told, ["state", "message", "message", "state", "state", "message"]);
});

/** A connected client in the room r, whose last message was the first. */
async function inRoom(more) {
  const w = fakeClient();
  const say = (event, rest) => w.ws.say({ type: "room", room: "r", event, ...rest });
  const state = (n, numbers) => say("state", { v: 1, n, peers: [], pins: [], messages: numbers.map((n) => ({ n })), ...more });
  await w.open();
  state(1, [1]);
  return { w, say, state };
}

test("R4: messages around a gap and a move are events once and in order", async () => {
  const { w, say, state } = await inRoom();
  const heard = [];
  w.client.on("room", ({ event, n }) => event === "message" && heard.push(n));
  for (const n of [3, 4]) say("message", { n });
  state(4, [1, 2, 3, 4]);
  state(2 ** 32, [1, 2, 3, 4, 5]);
  state(2 ** 32, [1, 2, 3, 4, 5]);
  say("message", { n: 2 ** 32 + 1 });
  assert.deepEqual(heard, [2, 3, 4, 5, 2 ** 32 + 1]);
});

test("R4: only a room with keep gets an unanswered message again, once and with the same key", async () => {
  for (const keep of [false, true]) {
    const { w } = await inRoom({ keep });
    const failed = assert.rejects(w.client.room("send", { room: "r", text: "hi" }), { code: "not_connected" });
    const keys = [];
    for (let i = 0; i < 3; i++) {
      await settle();
      keys.push(...w.ws.take("room").filter(({ op }) => op === "send").map(({ key }) => key));
      await w.comeBack();
    }
    await failed;
    assert.ok(keys[0]);
    assert.deepEqual(keys, keep ? [keys[0], keys[0]] : [keys[0]]);
  }
});

test("a room's position is hidden or shown once the server confirms it", async () => {
  const { w } = await inRoom();
  for (const on of [false, true]) {
    const done = w.client.room("position", { room: "r", on });
    await settle();
    assert.equal(w.client.rooms.get("r").hidden, on);
    w.ws.say({ type: "ok", id: w.ws.take("room")[0].id });
    await done;
    assert.equal(w.client.rooms.get("r").hidden, !on);
  }
});

test("an absent event replaces one entry, and never a peer's", () => {
  const { asked, say, room } = stage();
  say("absent", { absent: { user: "eve", role: "member", lat: 1, lng: 2 } });
  const before = room();
  say("absent", { absent: { user: "eve", role: "member" } });
  say("absent", { absent: { user: "bob", role: "owner" } });
  assert.deepEqual([...room().absent.values()], [{ user: "eve", role: "member" }]);
  assert.deepEqual([before.absent.get("eve").lat, room().v, asked], [1, 7, []]);
});

test("the error of a full room names the room", async () => {
  const w = fakeClient();
  await w.open();
  w.ws.say({ type: "error", code: "too_many", message: "Full.", room: "r", temporary: true });
  assert.deepEqual([w.take("error").map(({ room }) => room), w.client.state], [["r"], "open"]);
});
