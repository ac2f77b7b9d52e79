// Signs a user token, as your backend would after its own login. Usage: node token.mjs USER [POOL ...]
// Keep the secret on the server: it can sign a token for any user.
import { createHmac } from "node:crypto";

const [user, ...pools] = process.argv.slice(2);
const secret = process.env.KITH_AUTH_HS256_SECRET;
if (!user || !secret) {
  console.error("usage: KITH_AUTH_HS256_SECRET=SECRET node token.mjs USER [POOL ...]");
  process.exit(2);
}

/** @param {object} value */
const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");

const now = Math.floor(Date.now() / 1000);
const claims = { sub: user, iat: now, exp: now + 3600, kith_pools: pools.length > 0 ? pools : undefined };
const content = `${encode({ alg: "HS256", typ: "JWT" })}.${encode(claims)}`;
console.log(`${content}.${createHmac("sha256", secret).update(content).digest("base64url")}`);
