// Says why the user is no longer in a room.

/** @param {string} reason as the server gives it @param {string} [name] */
export function roomEndText(reason, name) {
  const room = name ? `room “${name}”` : "room";
  /** @type {Record<string, string | undefined>} */
  const texts = {
    kicked: `The owner removed you from the ${room}.`,
    closed: `The ${room} has been ended by its owner.`,
    ended: `The ${room} has ended.`,
    too_many: `The ${room} is full.`,
  };
  return texts[reason] ?? `You are no longer in the ${room}.`;
}
