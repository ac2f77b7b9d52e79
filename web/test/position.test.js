import assert from "node:assert/strict";
import { test } from "node:test";
import { distance } from "../src/geo.js";
import { Places } from "../src/places.js";
import { cellOf, coordinatesOf, directionText, directionsLink, distanceText, extentOf } from "../src/precision.js";
import { spread } from "../src/spread.js";

const home = { lat: 52.520008, lng: 13.404954 };

test("T2: cells are about a kilometre wide, and tile the globe as the server's do", () => {
  for (const lat of [0.004, 47.14, -33.9, 78.2]) {
    const [a, b] = cellOf({ lat, lng: 179.999 });
    for (const side of [distance(a, { ...a, lat: b.lat }), distance(a, { ...a, lng: b.lng })]) assert.ok(side >= 1000 && side < 1002, `${side} m at ${lat}°`);
    const columns = 360 / (b.lng - a.lng);
    assert.ok(Math.abs(columns - Math.round(columns)) < 1e-3);
  }
  assert.deepEqual([{}, { precision: "area" }, { acc: 2000 }].map((more) => extentOf({ ...home, ...more }).length), [1, 2, 4]);
});

test("T4: distance, direction and coordinates claim no more than is known", () => {
  /** @param {number} distance_m @param {object} more */
  const told = (distance_m, more) => {
    const item = { ...home, distance_m, bearing_deg: 90, ...more };
    return [distanceText(item), directionText(item), coordinatesOf(item)?.join()];
  };
  assert.deepEqual(told(240, { acc: 10 }), ["240 m", "east", "52.52001,13.40495"]);
  assert.deepEqual(told(4, {}), ["4 m", "", "52.52001,13.40495"]);
  assert.deepEqual(told(240, { acc: 150 }), ["240 m", "", "52.520,13.405"]);
  assert.deepEqual(told(240, { acc: 2000 }), ["within 3 km", "", "52.52,13.40"]);
  assert.deepEqual(told(240, { precision: "area" }), ["within 1 km", "", undefined]);
  assert.deepEqual(told(12_340, { precision: "area" }), ["about 12 km", "east", undefined]);
  assert.deepEqual(["Linux; Android 14", "iPhone", "Windows"].map((agent) => directionsLink(["1.5", "-2.5"], agent)),
    ["geo:1.5,-2.5?q=1.5,-2.5", "https://maps.apple.com/?daddr=1.5,-2.5", "https://www.openstreetmap.org/directions?to=1.5,-2.5"]);
});

test("T3: no pin covers another, and one that has room stays in place", () => {
  const me = { x: 0, y: 0 };
  for (const count of [1, 2, 3, 7, 60]) {
    for (const apart of [0, 1, 9, 30]) {
      const alone = { x: -62, y: 0 };
      const drawn = spread([...Array.from({ length: count }, (_, i) => ({ x: (i % 5) * apart, y: (i % 3) * apart })), alone], 48, [me]);
      assert.equal(drawn.at(-1), alone);
      for (const [i, a] of drawn.entries()) for (const b of [me, ...drawn.slice(0, i)]) assert.ok(Math.hypot(a.x - b.x, a.y - b.y) > 47.9, `${count} pins, ${apart} px apart`);
    }
  }
  assert.deepEqual(spread([{ x: 3, y: -2 }, { x: -4, y: 1 }], 48, [me]), spread([{ x: -5, y: 4 }, { x: 2, y: 2 }], 48, [me]), "GPS noise does not swap pins");
});

test("a friend keeps one position while passing between the near and far lists", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const lists = { near: new Map(), far: new Map() };
  const expired = /** @type {string[]} */ ([]);
  const places = new Places((user) => lists.near.get(user) ?? lists.far.get(user), (user) => expired.push(user));
  const states = () => [...places.all.values()].map((place) => place.state).join();
  /** @param {"near" | "far"} list @param {string} state */
  const enter = (list, state) => {
    places.apply({ entered: [lists[list].set("gran", { user: "gran", state }).get("gran")], updated: [], gone: [] }, true);
    return states();
  };
  /** @param {"near" | "far"} list @param {string} reason */
  const leave = (list, reason, hasFar = true) => {
    lists[list].delete("gran");
    places.apply({ entered: [], updated: [], gone: [{ user: "gran", reason }] }, hasFar);
    return states();
  };
  assert.deepEqual([enter("near", "live"), leave("near", "stale"), enter("far", "offline")], ["live", "offline", "offline"]);
  t.mock.timers.tick(60_000);
  assert.deepEqual([states(), leave("far", "near"), enter("near", "live")], ["offline", "offline", "live"]);
  assert.deepEqual([enter("far", "offline"), leave("near", "offline"), enter("near", "idle"), leave("far", "near")], ["live", "offline", "idle", "idle"]);
  assert.deepEqual(expired, []);

  leave("near", "offline");
  t.mock.timers.tick(60_000);
  assert.deepEqual([states(), expired], ["", ["gran"]], "the server keeps no last known position");
  assert.deepEqual([enter("far", "offline"), leave("far", "unfriended"), enter("near", "live"), leave("near", "offline", false)], ["offline", "", "live", ""]);
});

test("a device says how many points were dropped, and why", async () => {
  Object.assign(globalThis, { document: { querySelector: () => null } });
  const { droppedText } = await import("../src/devices.js");
  const dropped = { count: 12, at: 0, code: "bad_time", message: "the time is in the future" };
  assert.equal(droppedText(dropped, 300_000), "12 points dropped, most recently 5 min ago. The time is in the future.");
  assert.equal(droppedText({ ...dropped, count: 1, message: "No latitude." }, 300_000), "1 point dropped 5 min ago. No latitude.");
});
