// Choices and the background upload against a real node.

import assert from "node:assert/strict";
import { test } from "node:test";
import { KithClient, upload } from "../kith.js";
import { BERLIN } from "./fakes.js";
import { Server, token, until } from "./server.js";
import { testStorage } from "./storage.js";

test("an upload delivers what a client queued, and no malformed choice blocks a client", async (t) => {
  const server = await Server.start(t);
  await server.befriend("alice", "bob");
  const shared = { url: server.http, token: () => token("alice"), device: "phone", storage: testStorage() };
  const first = new KithClient({ ...shared, WebSocket: class {} });
  await assert.rejects(first.sos(true), { waiting: true });
  await assert.rejects(first.share({ mode: "none" }), { waiting: true });
  first.fix(BERLIN);
  await first.close();

  const { sent, waiting, error } = await upload({ ...shared, fixes: [{ ...BERLIN, acc: 5 }], timeout_ms: 120_000 });
  assert.deepEqual([error, sent.choices.length, sent.choices[0].answer?.friends, sent.fixes, waiting], [undefined, 2, 1, 2, { choices: [], fixes: 0 }]);

  const client = server.client(t, "alice", shared);
  /** @type {any[]} */
  const malformed = [{ mode: "secret" }, { mode: 7 }, { mode: "none", until: "soon" }, { mode: "none", user: {} }, {}];
  const calls = [...malformed.map((share) => client.share(share)), client.room("leave", { room: "none" }), client.stranger("block", "s~a"), client.leaveStrangers()];
  const settled = Promise.allSettled(calls);
  client.fix(BERLIN);
  await until("the fix is acknowledged", () => client.pending === 0);
  await settled;
  assert.deepEqual([client.me.share.mode, client.choices, (await server.history("alice")).length], ["none", [], 3]);
});
