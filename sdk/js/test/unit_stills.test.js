import assert from "node:assert/strict";
import { test } from "node:test";
import { BERLIN, fakeClient } from "./fakes.js";

const MINUTE = 60_000;

/** Lets time pass while the server answers, and returns the type of all that was sent. */
async function pass(w, ms) {
  const types = [];
  for (let left = ms; left > 0; left -= 10_000) {
    await w.clock.pass(Math.min(left, 10_000));
    for (const { type, seq, lat } of w.ws.sent.splice(0)) {
      types.push(type === "still" && lat ? "still at" : type);
      if (type === "fix") w.ws.say({ type: "ack", seq });
    }
    w.ws.say({ type: "ok" });
  }
  return types;
}

test("V12: who reports once and stays is present: stills go out, ever more rarely", async () => {
  const w = fakeClient();
  await w.open();
  assert.deepEqual(await pass(w, MINUTE), ["connect"], "no position yet");
  w.client.fix(BERLIN);
  assert.deepEqual(await pass(w, 20 * MINUTE), ["fix", ...Array(9).fill("still")]);
  await pass(w, 20_000);
  w.client.fix(BERLIN);
  assert.deepEqual(await pass(w, 20_000), ["fix"]);
  w.client.still();
  assert.deepEqual(await pass(w, 20_000), ["still"]);
  assert.deepEqual(await pass(w, 10_000), ["still"]);
  await pass(w, 10 * MINUTE);
  await w.comeBack({ session: 2 });
  assert.deepEqual(await pass(w, 1), ["connect", "still at"], "a server that has started anew does not know where");
  assert.deepEqual(await pass(w, MINUTE), ["still", "still"]);
  await w.client.close();
  await w.clock.pass(MINUTE);
  assert.deepEqual(w.ws.sent, []);
  assert.equal(w.clock.waiting, 0);
});

test("V12: the option stills: false leaves it to the application", async () => {
  const w = fakeClient({ stills: false });
  await w.open();
  w.client.fix(BERLIN);
  assert.deepEqual(await pass(w, 5 * MINUTE), ["connect", "fix"]);
  w.client.still();
  assert.deepEqual(await pass(w, 5 * MINUTE), ["still"]);
});

test("V12: a forgotten tab keeps its position for an hour, also if it reconnects; one that is looked at keeps it on", async () => {
  const w = fakeClient();
  await w.open();
  w.client.fix(BERLIN);
  await pass(w, 90 * MINUTE);
  assert.deepEqual(await pass(w, 6 * MINUTE), ["still", "still"], "it is looked at");
  w.page.document.visibilityState = "hidden";
  await pass(w, 30 * MINUTE);
  await w.comeBack({ session: 2 });
  assert.equal((await pass(w, 29 * MINUTE)).filter((type) => type === "still at").length, 1);
  await pass(w, 4 * MINUTE);
  assert.deepEqual(await pass(w, 60 * MINUTE), []);
  await w.comeBack({ session: 2 });
  w.page.document.visibilityState = "visible";
  assert.deepEqual(await pass(w, 10 * MINUTE), ["connect"], "where the device is now only a fix can say");
  w.client.fix(BERLIN);
  assert.deepEqual(await pass(w, MINUTE), ["fix", "still", "still"]);
});

test("V12: a device that has slept for long says nothing of an old position", async () => {
  const w = fakeClient();
  await w.open();
  w.client.fix(BERLIN);
  await pass(w, MINUTE);
  w.clock.freeze(2 * 60 * MINUTE);
  assert.equal((await pass(w, 20_000)).includes("still"), false);
});

test("V8: a device that comes back to the same session sends its last fix in the first still, and not as a new fix", async () => {
  const w = fakeClient();
  await w.open();
  w.client.fix(BERLIN);
  await pass(w, 20 * MINUTE);
  await w.comeBack();
  assert.deepEqual(await pass(w, MINUTE), ["connect", "still at", "still"]);
});

test("V12: a fix that came too late to show anybody where the device is is carried by the next still", async () => {
  const w = fakeClient();
  w.client.fix(BERLIN);
  await w.clock.pass(11 * MINUTE);
  await w.open();
  assert.deepEqual(await pass(w, MINUTE), ["connect", "fix", "still at", "still"]);
});

test("paused stills resume with the next fix", async () => {
  const w = fakeClient();
  await w.open();
  w.client.fix(BERLIN);
  w.client.pauseStills();
  assert.deepEqual(await pass(w, MINUTE), ["connect", "fix"]);
  w.client.fix(BERLIN);
  assert.deepEqual(await pass(w, MINUTE), ["fix", "still", "still"]);
});

test("a ping is answered by a still that is due before the next one", async () => {
  const w = fakeClient();
  await w.open();
  w.client.fix(BERLIN);
  await pass(w, 4 * MINUTE); // the next still is due in 3 minutes, and pings come after 25 s
  await pass(w, 150_000);
  w.ws.say({ type: "ping" });
  assert.deepEqual(await pass(w, 10_000), ["pong"]);
  w.ws.say({ type: "ping" });
  assert.deepEqual(await pass(w, MINUTE), ["still"]);
});

test("in the background, fixes that repeat a place of rest are left out, and news is sent at once", async () => {
  const w = fakeClient();
  await w.open();
  const at = (metres, more) => w.client.fix({ lat: BERLIN.lat + metres / 111_195, lng: BERLIN.lng, acc: 40, battery: 0.5, ...more });
  const stay = async (metres) => {
    for (let i = 0; i < 4; i++, await pass(w, 30_000)) assert.notEqual(at(metres + i), 0);
  };
  await stay(0);
  assert.notEqual(at(5), 0, "in the foreground");
  w.client.setBackground(true);
  assert.equal(at(30), 0);
  assert.notEqual(at(5, { battery: 0.4 }), 0);
  assert.notEqual(at(5, { battery: 0.4, acc: 10 }), 0);
  assert.equal(at(5, { battery: 0.4 }), 0);
  await stay(100);
  assert.equal(at(100), 0);
  w.ws.say({ type: "sos", user: w.client.user, on: true });
  assert.notEqual(at(100), 0, "during an SOS");
});

test("the background holds for later connections", async () => {
  const w = fakeClient();
  w.client.setBackground(true);
  await w.open();
  assert.equal(w.ws.take("connect")[0].view, false);
  w.client.setBackground(false);
  assert.equal(w.ws.take("view")[0].on, true);
  await w.comeBack();
  assert.equal(w.ws.take("connect")[0].view, undefined);
});

test("a client that was closed sends no still until the next fix, since the device may have moved", async () => {
  const w = fakeClient();
  await w.open();
  w.client.fix(BERLIN);
  await pass(w, MINUTE);
  await w.client.close();
  await w.clock.pass(20 * MINUTE);
  await w.open({ session: 2 });
  assert.deepEqual(await pass(w, 5 * MINUTE), ["connect"]);
  w.client.fix(BERLIN);
  assert.deepEqual(await pass(w, 40_000), ["fix", "still"]);
});

test("stills outlast a short stop", async () => {
  const w = fakeClient();
  await w.open();
  w.client.fix(BERLIN);
  await pass(w, MINUTE);
  await w.client.close();
  await w.clock.pass(10_000);
  await w.open();
  assert.ok((await pass(w, MINUTE)).includes("still"));
});

test("a new session is told at once of a still that followed the last fix, which may be from a hide", async () => {
  const w = fakeClient();
  await w.open();
  w.client.fix(BERLIN);
  await pass(w, 10_000);
  await w.comeBack({ session: 2 });
  assert.deepEqual(await pass(w, 1000), ["connect", "fix"]);
  w.client.still();
  await pass(w, 1000);
  await w.comeBack({ session: 3 });
  assert.deepEqual(await pass(w, 1000), ["connect", "fix", "still"]);
});
