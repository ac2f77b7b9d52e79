// @ts-check
// The errors of the client. kith.d.ts documents their fields.

/** What a promise of the client is rejected with, and what "error" events carry. */
export class KithError extends Error {
  /**
   * @param {string} code
   * @param {string} message
   * @param {{field?: string | undefined, temporary?: boolean, seq?: number, room?: string}} [more]
   */
  constructor(code, message, { field, temporary = false, seq, room } = {}) {
    super(message);
    this.name = "KithError";
    this.code = code;
    this.field = field;
    this.temporary = temporary;
    this.seq = seq;
    if (room) this.room = room;
  }
}

/** The error is temporary if the storage was only slow. @param {unknown} thrown What a storage threw. */
export function storageError(thrown) {
  const error = /** @type {Partial<Error> | null | undefined} */ (thrown);
  return new KithError("storage", error?.message ?? String(error), { temporary: error?.name === "TimeoutError" });
}

/** An error after which the same may succeed later. @param {string} code @param {string} message */
export const temporaryError = (code, message) => new KithError(code, message, { temporary: true });
