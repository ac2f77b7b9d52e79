// Types that several modules share.
import type { KithClient } from "../../sdk/js/kith.js";
import type { Live as Connection } from "./live.js";

/** The constructor always opens a client, which the compiler cannot infer. */
export type Live = Connection & { client: KithClient };

/** Sends an operation on a room. Resolves to null after showing an error. */
export type AskRoom = (op: string, fields: Record<string, unknown>) => Promise<{ url: string } | null>;

export type FieldEvent = Event & { currentTarget: HTMLInputElement };
