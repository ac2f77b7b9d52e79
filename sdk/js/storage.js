// Where fixes and choices are kept while the server has not answered them.

// Choices share the object store of the fixes, under an owner that 0.5 does not read.
// A new store would need a new version, which closes the database in a tab of 0.5.
const VERSION = 1;
const CHOICES = "choices";
const FORBIDDEN = ["SecurityError", "InvalidStateError"];

/**
 * A storage in IndexedDB. Fixes lie under [user, device, seq], so neither another
 * user of this browser nor another device of the user gets them; beside them the
 * last seq of each user and device.
 */
export function indexedDBStorage(name = "kith", indexedDB = globalThis.indexedDB) {
  const index = choiceIndex(name);
  const transact = connect(name, indexedDB, index.empty);
  return {
    async load(user, device) {
      const [rows, seq] = await transact("readonly", (fixes, seqs) => [fixes.index("owner").getAll([user, device]), seqs.get([user, device])]);
      return { fixes: (rows ?? []).map((row) => row.fix), seq: seq ?? 0 };
    },
    async save(user, device, { put, remove, seq }) {
      await transact("readwrite", (fixes, seqs) => {
        for (const n of remove) fixes.delete([user, device, n]);
        for (const fix of put) fixes.put({ owner: [user, device], fix }, [user, device, fix.seq]);
        const last = seqs.get([user, device]);
        // Another tab may have written a higher one.
        last.onsuccess = () => seqs.put(Math.max(seq, last.result ?? 0), [user, device]);
      });
    },
    async loadChoices(user, device) {
      const [rows] = await transact("readonly", (store) => [store.index("owner").getAll([user, device, CHOICES])]);
      return (rows ?? []).map((row) => row.choice);
    },
    async saveChoices(user, device, { put, remove }) {
      const id = (key) => JSON.stringify([user, device, key]);
      await transact("readwrite", (store) => {
        index.update(put.filter(({ message }) => message).map(({ key }) => id(key)), []);
        for (const key of remove) store.delete([user, device, CHOICES, key]);
        for (const choice of put) store.put({ owner: [user, device, CHOICES], choice }, [user, device, CHOICES, choice.key]);
      });
      index.update([], remove.map(id));
    },
  };
}

/**
 * Lists the stored choices in localStorage. A database that cannot be opened holds back all fixes,
 * unless this list shows that no choice waits in it.
 */
function choiceIndex(name) {
  const entry = `kith.choices.${name}`;
  const attempt = (use) => {
    try {
      return globalThis.document && use(globalThis.localStorage); // that of Node.js is for all programs
    } catch {
      return undefined;
    }
  };
  return {
    empty: () => attempt((local) => local.getItem(entry) === null) === true,
    update: (put, remove) => attempt((local) => {
      const ids = [...new Set([...JSON.parse(local.getItem(entry) ?? "[]"), ...put])].filter((id) => !remove.includes(id));
      if (ids.length > 0) local.setItem(entry, JSON.stringify(ids));
      else local.removeItem(entry);
    }),
  };
}

/**
 * Returns a function that runs one transaction, and resolves with the results of the requests
 * that its callback returns. After a failure the database is opened again.
 */
function connect(name, indexedDB, hasNoChoices) {
  let opening = null;
  let opened = false;
  return async (mode, use) => {
    const attempt = (opening ??= open(name, indexedDB));
    try {
      const tx = (await attempt).transaction(["fixes", "seqs"], mode);
      opened = true;
      const over = new Promise((resolve, reject) => {
        tx.oncomplete = () => resolve();
        tx.onabort = () => reject(tx.error ?? new Error("the transaction was aborted"));
      });
      const requests = use(tx.objectStore("fixes"), tx.objectStore("seqs")) ?? [];
      await over;
      return requests.map((request) => request.result);
    } catch (error) {
      if (opening === attempt) opening = null;
      attempt.then((db) => db.close(), () => {});
      // Where the browser forbids IndexedDB, no choice can be waiting in it.
      if (mode === "readonly" && !opened && (FORBIDDEN.includes(error?.name) || hasNoChoices())) return [];
      throw error;
    }
  };
}

function open(name, indexedDB) {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(name, VERSION);
    request.onupgradeneeded = () => {
      request.result.createObjectStore("fixes").createIndex("owner", "owner");
      request.result.createObjectStore("seqs");
    };
    request.onerror = () => reject(request.error);
    request.onsuccess = () => {
      const db = request.result;
      db.onversionchange = () => db.close();
      resolve(db);
    };
  });
}
