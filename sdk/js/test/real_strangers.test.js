// Strangers against a real node.

import assert from "node:assert/strict";
import { test } from "node:test";
import { BERLIN } from "./fakes.js";
import { Server, next, token, until } from "./server.js";

test("members of a pool page through each other's cards, greet, reply, block and report", async (t) => {
  const server = await Server.start(t, "strangers.tick=1s", "strangers.most=2");
  const [kim, lee] = await Promise.all(["kim", "lee", "max", "ned"].map(async (user) => {
    /** @type {import("../kith.js").KithClient} */
    const client = server.client(t, user, { people: true, token: () => token(user, 3600, { kith_pools: ["fair"] }) });
    await until("the opt-in", () => client.meetStrangers({ name: `${user}!`, card: { text: user }, linger: true, pool: "fair" }).then(() => true));
    await until("the status says why", () => client.strangers.status === "no_fix");
    client.fix(BERLIN);
    return client;
  }));
  await assert.rejects(kim.meetStrangers({ pool: "other" }), { code: "forbidden" });
  /** @type {Record<string, string>} */
  const ids = await until("all are on two pages", async () => {
    const first = await kim.listStrangers();
    const near = first.more ? [...first.near, ...(await kim.listStrangers(first.more)).near] : [];
    const byCard = Object.fromEntries(near.map(({ id, card }) => [card?.text, id]));
    return Object.keys(byCard).length === 3 && byCard;
  });
  await until("the socket has cards", () => kim.strangers.near[0]?.card);
  const { status, cell_m, name, card, linger, pool } = kim.strangers;
  assert.deepEqual([status, cell_m, name, card, linger, pool], ["ok", 1000, "kim!", { text: "kim" }, true, "fair"]);

  const greeted = next(lee, "request");
  await kim.greetStranger(ids.lee, "Hello");
  const request = await greeted;
  assert.deepEqual(kim.me.pools, ["fair"]);
  const { greetings: [received], match_share, replies } = await lee.listGreetings();
  assert.deepEqual(request, { type: "request", user: received.id, stranger: true, name: "kim!", text: "Hello" });
  assert.deepEqual([received.sent, received.name, received.card, match_share, replies], [false, "kim!", { text: "kim" }, "opt_in", true]);
  const [{ id }] = (await kim.listGreetings()).greetings;
  await assert.rejects(kim.replyToGreeting(id, "Well?"), { code: "conflict" });
  const changed = next(kim, "greetings");
  for (let i = 0; i < 2; i++) await lee.replyToGreeting(received.id, "Hi", "one key");
  assert.deepEqual(await changed, { ids: [id] });
  await lee.acceptGreeting(received.id);
  const [{ state, user, messages }] = (await kim.listGreetings()).greetings;
  assert.deepEqual([state, user, messages.map(({ text }) => text)], ["accepted", "lee", ["Hello", "Hi"]]);
  await kim.closeGreeting(id);
  assert.deepEqual((await kim.listGreetings()).greetings, []);
  await lee.share({ user: "kim", mode: "exact" });
  await lee.leaveStrangers({ end_matches: true });
  await until("the share has ended", () => lee.me.friends.get("kim")?.share.mode === "none");
  assert.equal(lee.me.friends.get("kim").match, true);
  await lee.reportStranger("kim", "spam");
  assert.deepEqual((await lee.strangerBlocks()).map(({ name }) => name), ["kim!"]);

  const [, [block]] = await Promise.all([kim.stranger("block", ids.max), kim.strangerBlocks()]);
  assert.equal(block.name, "max!");
  await kim.unblockStranger(block.id);
  assert.deepEqual(await kim.strangerBlocks(), []);
});
