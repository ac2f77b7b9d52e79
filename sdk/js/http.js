// @ts-check
// Calls of the node's HTTP API.

import { KithError } from "./rules.js";

/**
 * Makes a request as the user. It is rejected with the server's code.
 * @param {typeof globalThis.fetch} fetch
 * @param {string} url
 * @param {string} token
 * @param {{method?: string, body?: object}} [request]
 * @returns {Promise<Response>}
 */
export async function callAPI(fetch, url, token, { method, body } = {}) {
  const headers = { ...(body && { "Content-Type": "application/json" }), Authorization: `Bearer ${token}` };
  const answer = await fetch(url, { ...(method && { method }), ...(body && { body: JSON.stringify(body) }), headers });
  if (answer.ok) return answer;
  const { code, detail, field } = await answer.json().catch(() => ({}));
  throw new KithError(code ?? "internal", detail ?? `the server answered ${answer.status}`, { field, temporary: answer.status >= 500 });
}
