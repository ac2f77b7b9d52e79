// Calls to the node's HTTP API that the SDK does not cover.

const timeoutMs = 60_000;

/** An error whose message can be shown to the user. */
export class APIError extends Error {
  /** @param {number} status 0 if there was no response @param {string} message */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/**
 * @param {string} method
 * @param {string} path relative to /v1/
 * @param {{token?: string, body?: object, signal?: AbortSignal}} [options] signal replaces the default timeout
 * @throws {APIError} unless the status is 2xx
 */
export async function call(method, path, { token, body, signal = AbortSignal.timeout(timeoutMs) } = {}) {
  const headers = new Headers();
  if (token) headers.set("Authorization", `Bearer ${token}`);
  if (body) headers.set("Content-Type", "application/json");
  const response = await fetch(`./v1/${path}`, { method, headers, signal, body: body && JSON.stringify(body) }).catch(() => {
    throw new APIError(0, "The server cannot be reached. Check your connection and try again.");
  });
  if (response.ok) return response;
  const { detail } = await response.json().catch(() => ({}));
  throw new APIError(response.status, detail ?? `The server returned status ${response.status}. Try again later.`);
}

/** @param {unknown} error */
export function messageOf(error) {
  const text = error instanceof Error ? error.message : String(error);
  return text.charAt(0).toUpperCase() + text.slice(1);
}
