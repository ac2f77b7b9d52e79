// ESLint runs in the repository's root, on all of web and sdk/js except the untyped sources
// that tsconfig.json excludes and the tests that are listed here.
import js from "@eslint/js";
import { posix } from "node:path";
import tsconfig from "./tsconfig.json" with { type: "json" };

const testFolders = ["web/test", "sdk/js/test"];
const unlintedSources = tsconfig.exclude.map((path) => posix.join("web", path)).filter((path) => !testFolders.includes(path));
const unlintedTests = [
  "web/test/geo.test.js", "web/test/glide.test.js", "web/test/identity.test.js", "web/test/live.test.js",
  "web/test/look.test.js", "web/test/map.test.js", "web/test/said.test.js", "web/test/standing.test.js",
  "sdk/js/test/fakes.js", "sdk/js/test/page.js", "sdk/js/test/proxy.js", "sdk/js/test/real_browser.test.js",
  "sdk/js/test/real_chaos.test.js", "sdk/js/test/real_node.test.js", "sdk/js/test/real_readme.test.js",
  "sdk/js/test/server.js", "sdk/js/test/unit_clock.test.js", "sdk/js/test/unit_connection.test.js",
  "sdk/js/test/unit_fixes.test.js", "sdk/js/test/unit_me.test.js", "sdk/js/test/unit_rooms.test.js",
  "sdk/js/test/unit_rules.test.js", "sdk/js/test/unit_stills.test.js", "sdk/js/test/unit_storage.test.js",
  "sdk/js/test/unit_strangers.test.js", "sdk/js/test/unit_twin.test.js", "sdk/js/test/unit_types.test.js",
  "sdk/js/test/unit_view.test.js",
];

// Tests have the globals of Node.js, and those of browsers that they simulate.
const simulated = ["IDBDatabase", "IDBFactory", "indexedDB", "self"];
const testGlobals = Object.fromEntries([...Object.getOwnPropertyNames(globalThis), ...simulated].map((name) => [name, "readonly"]));

export default [
  { ignores: [...unlintedSources, ...unlintedTests] },
  js.configs.recommended,
  // The type check reports undefined names, and knows the globals of browsers and Node.js.
  { rules: { "no-undef": "off" } },
  // Tests have no type check.
  { files: testFolders.map((folder) => `${folder}/**/*.js`), languageOptions: { globals: testGlobals }, rules: { "no-undef": "error" } },
];
