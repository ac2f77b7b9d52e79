import js from "@eslint/js";
import { readFileSync } from "node:fs";
import { posix } from "node:path";

// ESLint runs in the repository's root, on all of web and sdk/js except what tsconfig.json excludes.
/** @type {{exclude: string[]}} */
const { exclude } = JSON.parse(readFileSync(new URL("tsconfig.json", import.meta.url), "utf8"));
const ignores = exclude.map((path) => posix.join("web", path));

// The type check reports undefined names, and knows the globals of browsers and Node.js.
export default [{ ignores }, js.configs.recommended, { rules: { "no-undef": "off" } }];
