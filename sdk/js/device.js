import { keepsChoices } from "./owner.js";
import { indexedDBStorage } from "./storage.js";

const KEY = "kith.device"; // in localStorage
const DEFAULT = "default"; // the name of every unnamed device in the first release

/** The device and the storage that a client's options mean. */
export function identify({ device, storage, name, clock }, page) {
  if (storage === undefined) storage = globalThis.indexedDB ? indexedDBStorage(name, globalThis.indexedDB, clock) : null;
  if ((device ?? null) !== null || storage === null) return { device: device ?? deviceOf(page), storage };
  // Outside a page a random name cannot be kept, and the next run would not find the queue.
  if (!page?.document) return { device: DEFAULT, storage };
  return { device: deviceOf(page), storage: inheriting(storage) };
}

/** A storage that adds the queue of DEFAULT to a device's own. Each fix stays there until it is acknowledged. */
function inheriting(storage) {
  const inherited = new Map(); // by user
  return {
    ...(keepsChoices(storage) && {
      loadChoices: (user, device) => storage.loadChoices(user, device),
      saveChoices: (user, device, change) => storage.saveChoices(user, device, change),
      knownChoices: (user, device) => storage.knownChoices?.(user, device),
    }),
    async load(user, device) {
      const { fixes = [], seq = 0 } = (await storage.load(user, device)) ?? {};
      const old = (await storage.load(user, DEFAULT))?.fixes ?? [];
      const own = new Set(fixes.map((fix) => fix?.seq));
      inherited.set(user, new Set(old.map((fix) => fix?.seq)));
      return { fixes: [...old.filter((fix) => !own.has(fix?.seq)), ...fixes], seq };
    },
    async save(user, device, change) {
      await storage.save(user, device, change);
      const remove = change.remove.filter((seq) => inherited.get(user)?.has(seq));
      if (remove.length > 0) await storage.save(user, DEFAULT, { put: [], remove, seq: change.seq });
    },
  };
}

/** 32 random bits as text. They are not a secret, and React Native has no global crypto. */
export function randomName() {
  return (globalThis.crypto?.getRandomValues(new Uint32Array(1))[0] ?? Math.floor(Math.random() * 2 ** 32)).toString(36);
}

/**
 * The name of this browser among a person's devices, so that two browsers do not end
 * each other's connection. All its tabs are one device: what one of them could not
 * send, the next one finds. Where nothing can be kept, each call makes another name.
 */
function deviceOf(page) {
  const fresh = `js-${randomName()}`;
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
