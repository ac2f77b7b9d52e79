import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import * as kith from "../kith.js";

const path = (name) => fileURLToPath(new URL(name, import.meta.url));

/** Runs tsc strictly, and without the types of Node.js. @param {string[]} files @param {string[]} options */
function assertCompiles(files, options) {
  const always = ["--ignoreConfig", "--strict", "--noEmit", "--skipDefaultLibCheck", "--types", ""];
  const { status, stdout, stderr } = spawnSync(process.execPath, [path("../node_modules/typescript/bin/tsc"), ...always, ...options, ...files.map(path)], { encoding: "utf8" });
  assert.equal(stdout + stderr, "");
  assert.equal(status, 0);
}

test("the type declarations compile strictly, and refuse what is wrong", () => {
  const options = ["--allowJs", "--exactOptionalPropertyTypes", "--noUncheckedIndexedAccess", "--target", "es2022", "--module", "nodenext"];
  assertCompiles(["types.ts", "../far.js", "../requests.js"], options);
});

test("the declarations declare what there is, and all of it", () => {
  const text = readFileSync(path("../kith.d.ts"), "utf8");
  const exported = [...text.matchAll(/^export (?:class|function) (\w+)/gm)].map(([, name]) => name);
  assert.deepEqual(exported.sort(), Object.keys(kith).sort());
  const body = text.slice(text.indexOf("export class KithClient"));
  const declared = [...body.matchAll(/^  (?:readonly )?(\w+)[(<:]/gm)].map(([, name]) => name);
  const there = [kith.KithClient, Object.getPrototypeOf(kith.KithClient)].flatMap(({ prototype }) => Object.getOwnPropertyNames(prototype));
  assert.deepEqual(new Set(declared), new Set(there));
});

test("the declarations need no DOM library", () => {
  assertCompiles(["../kith.d.ts"], ["--lib", "es2022"]);
});

test("the package includes the licence", () => {
  const [{ files }] = JSON.parse(execFileSync("npm", ["pack", "--dry-run", "--json", "--offline"], { cwd: path("..") }));
  assert.ok(files.some((file) => file.path === "LICENSE"));
  assert.equal(readFileSync(path("../LICENSE"), "utf8"), readFileSync(path("../../../LICENSE"), "utf8"));
});
