import { indexedDBStorage } from "./storage.js";

const KEY = "kith.device"; // in localStorage
const DEFAULT = "default"; // the name of every unnamed device in the first release

/** The device and the storage that a client's options mean. */
export function identify({ device, storage, name }, page) {
  if (storage === undefined) storage = globalThis.indexedDB ? indexedDBStorage(name) : null;
  if ((device ?? null) !== null || storage === null) return { device: device ?? deviceOf(page), storage };
  // Outside a page a random name cannot be kept, and the next run would not find the queue.
  if (!page?.document) return { device: DEFAULT, storage };
  return { device: deviceOf(page), storage: inheriting(storage) };
}

/** A storage that adds the queue of DEFAULT to a device's own. Each fix stays there until it is acknowledged. */
function inheriting(storage) {
  let inherited = new Set();
  return {
    async load(user, device) {
      const { fixes = [], seq = 0 } = (await storage.load(user, device)) ?? {};
      const old = (await storage.load(user, DEFAULT))?.fixes ?? [];
      const own = new Set(fixes.map((fix) => fix?.seq));
      inherited = new Set(old.map((fix) => fix?.seq));
      return { fixes: [...old.filter((fix) => !own.has(fix?.seq)), ...fixes], seq };
    },
    async save(user, device, change) {
      await storage.save(user, device, change);
      const remove = change.remove.filter((seq) => inherited.delete(seq));
      if (remove.length > 0) await storage.save(user, DEFAULT, { put: [], remove, seq: change.seq });
    },
  };
}

/**
 * The name of this browser among a person's devices, so that two browsers do not end
 * each other's connection. All its tabs are one device: what one of them could not
 * send, the next one finds. Where nothing can be kept, each call makes another name.
 */
function deviceOf(page) {
  // Node.js 18 has no global crypto. The name is not a secret.
  const random = globalThis.crypto?.getRandomValues(new Uint32Array(1))[0] ?? Math.floor(Math.random() * 2 ** 32);
  const fresh = `js-${random.toString(36)}`;
  try {
    const storage = page.document && page.localStorage; // that of Node.js is for all programs, and warns
    const kept = storage.getItem(KEY);
    if (kept) return kept;
    storage.setItem(KEY, fresh);
  } catch {
    // There is none, or it is forbidden or full.
  }
  return fresh;
}
