// The client with the URL classes of React Native, taken from its npm package. Installing that
// would bring hundreds of packages, so only its archive is fetched, once.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import removeTypes from "flow-remove-types";
import { BERLIN, fakeClient } from "./fakes.js";

// Not the latest release: the URL class of this one lacks most getters, which is the harder case.
const VERSION = "0.76.9";

async function reactNative(name) {
  const cache = join(fileURLToPath(import.meta.url), "../../node_modules/.cache/");
  const archive = `${cache}react-native-${VERSION}.tgz`;
  mkdirSync(cache, { recursive: true });
  if (!existsSync(archive)) execFileSync("npm", ["pack", "--silent", `react-native@${VERSION}`], { cwd: cache });
  const source = execFileSync("tar", ["-xzOf", archive, `package/Libraries/Blob/${name}.js`], { encoding: "utf8" });
  const alone = removeTypes(source, { all: true })
    .toString()
    .replace(/^import NativeBlobModule .*/m, "const NativeBlobModule = null;")
    .replace(/^export \{.*/m, "");
  return (await import(`data:text/javascript,${encodeURIComponent(alone)}`))[name];
}

test("it connects and reports with React Native's URL, and without crypto", async (t) => {
  const replaced = { URL: await reactNative("URL"), URLSearchParams: await reactNative("URLSearchParams"), crypto: undefined };
  assert.throws(() => new replaced.URL("https://kith.test/").protocol, /not implemented/);
  for (const [name, value] of Object.entries(replaced)) {
    const original = Object.getOwnPropertyDescriptor(globalThis, name);
    Object.defineProperty(globalThis, name, { value, configurable: true });
    t.after(() => original && Object.defineProperty(globalThis, name, original));
  }
  const w = fakeClient({ url: "https://kith.test/kith/", device: undefined });
  await w.open();
  w.client.fix(BERLIN);
  assert.equal(w.ws.url, "wss://kith.test/kith/v1/ws");
  assert.equal(w.ws.take("fix").length, 1);
});
