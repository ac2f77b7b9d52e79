// A guest of a room may take any name, including a member's, so the name is shown with a mark.

/** A guest has that role, or no account. Of a message's author or an invitee, only the id may be known. @param {{user: string, role?: string}} peer */
export const isGuest = ({ user, role }) => role === "guest" || user.startsWith("guest~");

/** Drops the characters with which a name could reverse or displace its mark. @param {string} name */
export const markedAsGuest = (name) => `${name.replace(/\p{Bidi_Control}/gu, "")} (guest)`;
