import assert from "node:assert/strict";
import { test } from "node:test";
import { dayOf, startOf } from "../src/days.js";
import { linesOf, mostDrawn, routesOf } from "../src/route.js";

test("a day follows the time zone and its clock changes", () => {
  for (const [zone, day, hours] of /** @type {const} */ ([
    ["Europe/Berlin", "2024-03-31", 23], ["Europe/Berlin", "2024-10-27", 25], ["America/Santiago", "2024-09-08", 23], ["Asia/Kathmandu", "2024-12-31", 24],
  ])) {
    process.env.TZ = zone;
    const [from, to] = [startOf(day), startOf(day, 1)];
    assert.equal((to - from) / 3_600_000, hours, zone);
    assert.deepEqual([from - 1, from, to - 1, to].map((ms) => dayOf(ms) === day), [false, true, true, false], zone);
  }
});

/** @param {number} minute @param {number} lng */
const fix = (minute, lng, device = "phone", acc = 10) => ({ device, ts: minute * 60_000, lat: 0, lng, acc });

test("other devices, noise, poor fixes and gaps add no distance", () => {
  const routes = routesOf([fix(0, 5, "tablet"), fix(1, 0), fix(2, 5.0001, "tablet"), fix(3, 1, "phone", 3000), fix(4, 0.01), fix(70, 2)]);
  assert.deepEqual(routes.map((r) => [r.device, Math.round(r.metres), r.segments.map((s) => s.length)]), [["phone", 1112, [2, 1]], ["tablet", 0, [2]]]);
});

test("a route crosses the antimeridian the short way", () => {
  assert.deepEqual(routesOf([fix(0, 179.5), fix(1, -179.5)])[0].fixes.map((f) => f.lng), [179.5, 180.5]);
});

test("a day of one fix a second is drawn with few points, and keeps its ends and a brief detour", () => {
  const fixes = Array.from({ length: 86_400 }, (_, i) => ({ device: "phone", ts: i * 1000, lat: i === 40_001 ? 0.001 : 0, lng: i / 1e5 }));
  const [line] = linesOf(routesOf(fixes)[0]);
  assert.ok(line.length <= mostDrawn, `${line.length} points`);
  assert.deepEqual([line[0], line.find(({ lat }) => lat > 0), line.at(-1)], [fixes[0], fixes[40_001], fixes.at(-1)]);
  assert.deepEqual(line, line.toSorted((a, b) => a.ts - b.ts));
});
