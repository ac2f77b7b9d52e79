// @ts-check
// Calls of the node's HTTP API.

import { KithError } from "./errors.js";

/**
 * Makes a request as the user. It is rejected with the server's code.
 * @param {typeof globalThis.fetch} fetch
 * @param {string} url
 * @param {string | undefined} token
 * @param {{method?: string, body?: object, signal?: AbortSignal, renew?: () => Promise<string | undefined>}} [request]
 *   After a 401, the request is repeated once with the token that `renew` returns, if any.
 * @returns {Promise<Response>}
 */
export async function callAPI(fetch, url, token, { method, body, signal, renew } = {}) {
  const headers = { ...(body && { "Content-Type": "application/json" }), ...(token && { Authorization: `Bearer ${token}` }) };
  const answer = await fetch(url, { ...(method && { method }), ...(body && { body: JSON.stringify(body) }), ...(signal && { signal }), headers });
  if (answer.ok) return answer;
  const { code, detail, field } = await answer.json().catch(() => ({}));
  const renewed = answer.status === 401 ? await renew?.() : undefined;
  if (renewed !== undefined) return callAPI(fetch, url, renewed, { method, body, signal });
  throw new KithError(code ?? "internal", detail ?? `the server answered ${answer.status}`, { field, temporary: answer.status >= 500 });
}
