import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import * as kith from "../kith.js";

const path = (name) => fileURLToPath(new URL(name, import.meta.url));

test("the type declarations compile strictly, and refuse what is wrong", () => {
  const program = ts.createProgram(["types.ts", "../far.js", "../requests.js"].map(path), {
    allowJs: true,
    strict: true, noEmit: true, skipDefaultLibCheck: true, exactOptionalPropertyTypes: true, noUncheckedIndexedAccess: true, types: [],
    target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.NodeNext, moduleResolution: ts.ModuleResolutionKind.NodeNext,
  });
  const wrong = ts.getPreEmitDiagnostics(program).map((d) => `${d.file?.fileName}: ${ts.flattenDiagnosticMessageText(d.messageText, "\n")}`);
  assert.deepEqual(wrong, []);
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
  const program = ts.createProgram([path("../kith.d.ts")], { strict: true, noEmit: true, skipDefaultLibCheck: true, types: [], lib: ["lib.es2022.d.ts"] });
  assert.deepEqual(ts.getPreEmitDiagnostics(program).map((d) => d.messageText), []);
});

test("the package includes the licence", () => {
  const [{ files }] = JSON.parse(execFileSync("npm", ["pack", "--dry-run", "--json", "--offline"], { cwd: path("..") }));
  assert.ok(files.some((file) => file.path === "LICENSE"));
  assert.equal(readFileSync(path("../LICENSE"), "utf8"), readFileSync(path("../../../LICENSE"), "utf8"));
});
