import assert from "node:assert/strict";
import { test } from "node:test";

test("the worker sends the server a subscription that the browser has replaced", async () => {
  /** @type {Record<string, (event: object) => void>} */
  const handlers = {};
  /** @type {unknown[][]} */
  const requests = [];
  const subscribe = async (/** @type {{applicationServerKey: string}} */ options) => ({ toJSON: () => ({ endpoint: options.applicationServerKey }) });
  Object.assign(globalThis, {
    self: { addEventListener: (/** @type {string} */ name, /** @type {() => void} */ fn) => (handlers[name] = fn), registration: { pushManager: { subscribe } } },
    caches: { open: async () => ({ match: async () => new Response(JSON.stringify({ token: "secret", key: "public" })) }) },
    fetch: async (/** @type {string} */ url, /** @type {{method: string, headers: Headers, body: string}} */ { method, headers, body }) => {
      requests.push([method, url, headers.get("Authorization"), body]);
      return new Response();
    },
  });
  await import("../src/sw.js");
  await new Promise((waitUntil) => handlers.pushsubscriptionchange({ waitUntil }));
  assert.deepEqual(requests, [["PUT", "./v1/me/push", "Bearer secret", '{"endpoint":"public"}']]);
});
