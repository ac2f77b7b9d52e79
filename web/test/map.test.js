import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

globalThis.document = { querySelector: () => null };
globalThis.matchMedia = () => ({ matches: true, addEventListener() {} });
const { leaves } = await import("../src/geo.js");
const { next, rest } = await import("../src/sheet.js");
const { Streets } = await import("../src/streets.js");
const { streetNames } = await import("../src/streetnames.js");

test("P5: an arrow stands where the way to a friend leaves the map", () => {
  const box = { left: 0, top: 0, right: 200, bottom: 100 };
  assert.equal(leaves(box, { x: 10, y: 90 }), null);
  assert.deepEqual(leaves(box, { x: 300, y: 50 }), { x: 200, y: 50, angle: 0 });
  assert.deepEqual(leaves(box, { x: 100, y: -500 }), { x: 100, y: 0, angle: -90 });
  assert.deepEqual(leaves(box, { x: -300, y: 250 }), { x: 0, y: 100, angle: 153.43494882292202 });
});

test("P11: a sheet rests at the nearest height, or the next one if it is thrown", () => {
  assert.deepEqual([200, 400, 700].map((h) => rest(h, 0, 844)), ["low", "half", "tall"]);
  assert.deepEqual([rest(400, 1, 844), rest(200, 1, 844), rest(380, -1, 844), rest(700, -1, 844), rest(770, 1, 844)], ["tall", "half", "low", "half", "tall"]);
  assert.deepEqual(["low", "half", "tall"].map(next), ["half", "tall", "low"]);
});

const streets = new Streets(JSON.parse(readFileSync(new URL("../../internal/sim/liechtenstein.json", import.meta.url))));

test("a street is known by its name, and a field by none", () => {
  assert.equal(streets.at({ lat: 47.13929, lng: 9.5228 }), "Städtle");
  assert.equal(streets.at({ lat: 47.15, lng: 9.5 }), "");
});

test("names stand along their streets, none over another, none upside down", () => {
  const zoom = 16;
  const [x, y] = streets.from(47.1419, 9.5227).map((v) => v * 2 ** zoom);
  const view = { scale: 2 ** zoom, left: x - 500, top: y - 400, w: 1000, h: 800, gap: 18, wide: (name) => 7 * name.length, taken: [] };
  const names = streetNames(streets.road.flat().filter((r) => r.name), view);
  assert.ok(names.length > 8, `${names.length}`);
  for (const [i, a] of names.entries()) {
    assert.ok(Math.abs(a.angle) <= Math.PI / 2);
    for (const b of names.slice(i + 1)) assert.ok(Math.hypot(a.x - b.x, a.y - b.y) >= a.r + b.r);
  }
  const moved = streetNames(streets.road.flat().filter((r) => r.name), { ...view, left: view.left + 60, taken: [] });
  const both = names.filter((a) => moved.some((b) => b.name === a.name && Math.abs(a.x - b.x - 60) < 1e-6));
  assert.ok(both.length >= names.length * 0.7, "most stay where they are when the map moves");
});

test("T4: grid labels are distinct at every zoom, also far from the origin", async () => {
  globalThis.addEventListener = () => {};
  const { Grid } = await import("../src/grid.js");
  const size = { x: 1280, y: 800 };
  for (const [lat, lng] of [[0, 0], [52.5, 13.4], [-78, 166]]) {
    for (const away of [0, 0.02, 0.9]) {
      for (let zoom = 3; zoom <= 19; zoom += 0.25) {
        const centre = { lat: lat - away, lng: lng + away };
        const perLng = (256 * 2 ** zoom) / 360;
        const perLat = perLng / Math.cos((lat * Math.PI) / 180);
        const [w, h] = [size.x / 2 / perLng, size.y / 2 / perLat];
        const map = {
          getCenter: () => centre,
          getBounds: () => ({ getWest: () => centre.lng - w, getEast: () => centre.lng + w, getSouth: () => centre.lat - h, getNorth: () => centre.lat + h }),
          latLngToContainerPoint: ([a, b]) => ({ x: size.x / 2 + (b - centre.lng) * perLng, y: size.y / 2 - (a - centre.lat) * perLat }),
        };
        const labels = [];
        const ctx = { beginPath() {}, moveTo() {}, lineTo() {}, stroke() {}, fillText: (label) => labels.push(label) };
        new Grid()[zoom < 8 ? "degrees" : "metric"](ctx, map, size, { unit: 1, gridText: "grey" }, { lat, lng });
        assert.ok(labels.length > 2);
        assert.deepEqual(labels, [...new Set(labels)], `zoom ${zoom}`);
      }
    }
  }
});
