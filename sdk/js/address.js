// Addresses of a node, and whom a token is for.

// React Native's URL class cannot be changed, and in older versions not even read.
const PARTS = /^(?:http|ws)(s?:\/\/[^/?#]+)([^?#]*)([^#]*)/i;

/** The address of the WebSocket that an option `url` means. */
export function socketURL(given) {
  const parts = PARTS.exec(given) ?? PARTS.exec(new URL(given, globalThis.location?.href));
  if (!parts) throw new TypeError("url must begin with ws://, wss://, http:// or https://");
  const [, host, path, query] = parts;
  return `ws${host.toLowerCase()}${(path || "/").replace(/\/$/, "/v1/ws")}${query}`;
}

/** Where the same node answers a path below /v1. */
export function apiURL(socket, below) {
  const [, host, path] = PARTS.exec(socket);
  return `http${host}${path.replace(/ws$/, "")}${below}`;
}

/** Where the same node answers /v1/me, or a path below it. @param {string} socket @param {string[]} [below] @param {string} [cursor] */
export function meURL(socket, below = [], cursor = undefined) {
  const url = apiURL(socket, ["me", ...below.map(encodeURIComponent)].join("/"));
  return cursor === undefined ? url : `${url}?cursor=${encodeURIComponent(cursor)}`;
}

/** The user that a token speaks of, or undefined if it cannot be read here. */
export function userOf(token) {
  try {
    const payload = token.split(".")[1].replaceAll("-", "+").replaceAll("_", "/");
    const { sub } = JSON.parse(atob(payload));
    return typeof sub === "string" ? sub : undefined;
  } catch {
    return undefined;
  }
}
