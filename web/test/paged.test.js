import assert from "node:assert/strict";
import { test } from "node:test";
import { pageOf, pageRows } from "../src/paged.js";

const people = Array.from({ length: 120 }, (_, i) => ({ user: `u${i}`, name: `Name ${i}` }));
const show = (view) => pageOf(people, ({ name }) => name, { query: "", page: 0, selected: "", ...view });

test("the pages hold everybody once, in order", () => {
  const pages = [0, 1, 2].map((page) => show({ page }));
  assert.deepEqual(pages.flatMap(({ rows }) => rows), people);
  assert.deepEqual(pages.map(({ range }) => range), ["1–50 of 120", "51–100 of 120", "101–120 of 120"]);
});

test("a list that has shrunk shows its last page", () => {
  assert.deepEqual(show({ page: 7 }), show({ page: 2 }));
});

test("a search ignores case and covers all pages", () => {
  assert.deepEqual(show({ query: " nAME 119" }).rows, [people[119]]);
  assert.equal(show({ query: "nobody" }).range, "No matches");
});

test("the selected person is on every page, once", () => {
  assert.equal(show({ selected: "u119" }).rows.at(-1), people[119]);
  assert.equal(show({ selected: "u3" }).rows.length, pageRows);
});
