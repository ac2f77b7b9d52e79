import assert from "node:assert/strict";
import { test } from "node:test";
import { ShareTaps } from "../src/sharetaps.js";

/** Returns the share after some taps, as "mode" or "mode>then". A number is a pause in minutes. */
function after(t, first, ...all) {
  t.mock.timers.enable({ apis: ["Date"], now: 1e12 });
  const taps = new ShareTaps(new Map());
  let share = { mode: first };
  for (const tap of all) {
    if (typeof tap === "number") {
      t.mock.timers.tick(tap * 60_000);
      continue;
    }
    const mode = tap === "time" ? share.mode : tap;
    const then = tap === "time" ? taps.afterDuration("bob", share) : share.until ? taps.afterMode("bob", share) : mode;
    const next = then === mode ? { mode } : { mode, until: 1, then };
    taps.note("bob", share, next);
    share = next;
  }
  t.mock.timers.reset();
  return share.until ? `${share.mode}>${share.then}` : share.mode;
}

test("a mode and a duration give the same share in either order", (t) => {
  const modes = ["exact", "area", "none"];
  for (const older of modes) {
    for (const was of modes) {
      for (const mode of modes.filter((other) => other !== was)) {
        assert.equal(after(t, older, was, 60, mode, "time"), `${mode}>${was}`);
        assert.equal(after(t, older, was, 60, "time", mode), `${mode}>${was}`);
      }
    }
  }
});

test("a duration belongs to the mode that follows at once, also soon after another change", (t) => {
  assert.equal(after(t, "none", "exact", 0.5, "time", "none"), "none>exact");
  assert.equal(after(t, "none", "exact", 0.5, "time", 0.5, "none"), "none");
});

test("a mode that was meant for a limited time does not become the lasting one", (t) => {
  assert.equal(after(t, "area", "exact", "time", "none"), "none>area");
  assert.equal(after(t, "exact", "time", 30, "none"), "none");
  assert.equal(after(t, "none", "exact", "time", "none"), "none");
});
