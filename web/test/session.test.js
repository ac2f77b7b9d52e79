import assert from "node:assert/strict";
import { test } from "node:test";
import { browserName, keep, resume, signOut } from "../src/session.js";

const stored = new Map();
Object.defineProperty(globalThis, "localStorage", { value: { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored), removeItem: stored.delete.bind(stored) } });

test("only the server's answer ends a session, not an outage", async (t) => {
  let status = 503;
  t.mock.method(globalThis, "fetch", async () => new Response(null, { status }));
  const session = keep("anna", "kb_secret");
  await assert.rejects(signOut(session.token));
  assert.deepEqual(await resume(), session);
  status = 204;
  assert.equal(await resume(), null);
  assert.equal(stored.size, 0);
});

test("a browser is named after itself, not those it imitates", () => {
  const agents = ["(Linux; Android 10; K) Chrome/130.0 Mobile Safari/537.36", "(iPhone; CPU iPhone OS 17_5 like Mac OS X) FxiOS/130.0 Safari/605.1.15", ""];
  assert.deepEqual(agents.map(browserName), ["Chrome on Android", "Firefox on iPhone", "Browser"]);
});
