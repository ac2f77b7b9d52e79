// A storage for tests, in memory or in one file.

import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";

/** @import { Fix, FixStorage, StoredChoice } from "../kith.js" */
/** @typedef {{fixes: Record<number, Fix>, seq: number, choices: Record<string, StoredChoice>}} Queue */

/**
 * A save is complete when it returns, so the process can be killed at any time.
 * @param {string} [file]
 * @returns {Required<FixStorage>}
 */
export function testStorage(file) {
  /** @type {Record<string, Queue>} */
  const queues = file && existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
  /** @param {string} user @param {string} device */
  const queue = (user, device) => (queues[JSON.stringify([user, device])] ??= { fixes: {}, seq: 0, choices: {} });
  const persist = () => {
    if (!file) return;
    writeFileSync(`${file}.new`, JSON.stringify(queues));
    renameSync(`${file}.new`, file);
  };
  return {
    load: async (user, device) => structuredClone({ fixes: Object.values(queue(user, device).fixes), seq: queue(user, device).seq }),
    loadChoices: async (user, device) => structuredClone(Object.values(queue(user, device).choices)).reverse(),
    async save(user, device, { put, remove, seq }) {
      const own = queue(user, device);
      for (const n of remove) delete own.fixes[n];
      for (const fix of put) own.fixes[fix.seq] = structuredClone(fix);
      own.seq = Math.max(own.seq, seq);
      persist();
    },
    async saveChoices(user, device, { put, remove }) {
      const { choices } = queue(user, device);
      for (const key of remove) delete choices[key];
      for (const choice of put) choices[choice.key] = structuredClone(choice);
      persist();
    },
  };
}
