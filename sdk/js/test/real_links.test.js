// Follow links against a real node.

import assert from "node:assert/strict";
import { test } from "node:test";
import { BERLIN } from "./fakes.js";
import { Server, next, until } from "./server.js";

test("a viewer follows a link until the sharer ends it", async (t) => {
  const server = await Server.start(t);
  /** @type {import("../kith.js").KithClient} */
  const ann = server.client(t, "ann");
  ann.fix(BERLIN);
  const changed = next(ann, "links");
  const { id, url, until: end } = await ann.createLink({ for_s: 600, name: "Taxi" });
  await changed;

  const invite = new URLSearchParams(new URL(url).hash.slice(1)).get("invite");
  /** @type {import("../kith.js").KithClient} */
  const viewer = server.client(t, "viewer", { token: () => ({ invite }) });
  await until("the viewer sees ann", () => viewer.rooms.get(id)?.peers.get("ann")?.lat === BERLIN.lat);
  assert.deepEqual(await ann.links(), [{ id, name: "Taxi", until: end, watching: 1 }]);
  assert.equal(ann.rooms.size, 0);

  await ann.endLink(id);
  await until("the viewer has nothing left", () => viewer.state === "closed" && viewer.rooms.size === 0);
  await assert.rejects(ann.endLink(id), { code: "not_found" });
});
