// Values that outlast the tab. If localStorage is blocked or full, nothing is kept.

/** @param {string} key @returns {any} null if absent or unreadable */
export function load(key) {
  try {
    return JSON.parse(localStorage.getItem(key) ?? "null");
  } catch {
    return null;
  }
}

/** @param {string} key @param {unknown} value null removes the entry @returns {boolean} whether the storage took it */
export function save(key, value) {
  try {
    if (value === null) localStorage.removeItem(key);
    else localStorage.setItem(key, JSON.stringify(value));
    return true;
  } catch {
    return false; // the page works without it until the tab closes
  }
}
