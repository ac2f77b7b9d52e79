// Runs tsc, and omits its reports on the untyped files that tsconfig.json excludes.
// tsc checks an excluded file whenever an included one imports it.
import { spawnSync } from "node:child_process";
import config from "./tsconfig.json" with { type: "json" };

/** @param {string} report */
function isAboutUntypedFile(report) {
  const [, file, code] = report.match(/^(.+?)\(\d+,\d+\): error TS(\d+):/) ?? [];
  // After a syntax error in any file, tsc checks no types at all, so that report must stay.
  const isSyntaxError = /^(1\d{3}|8\d{3}|17\d{3})$/.test(code);
  return config.exclude.includes(file) && !isSyntaxError;
}

const tsc = spawnSync(process.execPath, ["node_modules/typescript/bin/tsc", "--pretty", "false"], { cwd: import.meta.dirname, encoding: "utf8", maxBuffer: Infinity });
if (tsc.error) throw tsc.error;

// The further lines of a report are indented.
const reports = tsc.stdout.split(/^(?=\S)/m).filter(Boolean);
const kept = reports.filter((report) => !isAboutUntypedFile(report));
process.stderr.write(kept.join("") + tsc.stderr);

const failedSilently = tsc.status !== 0 && reports.length === 0;
const crashed = tsc.signal !== null || tsc.stderr !== "" || failedSilently;
if (crashed) console.error(`tsc ended with ${tsc.signal ?? `status ${tsc.status}`}`);
process.exitCode = crashed || kept.length > 0 ? 1 : 0;
