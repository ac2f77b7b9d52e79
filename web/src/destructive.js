// Each destructive action of the page, with what it ends and what stays. confirm.js makes the confirmations from these.
// They describe the server: see "What ends what" in docs/privacy.md, and "What ends access" in docs/backend.md.

/**
 * @typedef {object} Consequences A falsy item of a list does not apply.
 * @property {string} title The question.
 * @property {string} action The label of the button that confirms.
 * @property {unknown} [warning] What the user must know besides the two lists.
 * @property {unknown[]} ends
 * @property {unknown[]} stays
 */

/** The most people that a confirmation names. */
const mostNamed = 10;

/** @param {string[]} names */
const some = (names) => names.slice(0, mostNamed).join(", ") + (names.length > mostNamed ? ` and ${names.length - mostNamed} more` : "");

const friendship = "Your friendship, with each other’s location, alerts and SOS calls as friends";
const followLinks = "Your live links, which show your location to anyone who has one";
const greetingsDropped = (/** @type {string} */ whom) => `For 30 days, your new greetings to ${whom} look sent, but do not arrive`;

/** @satisfies {Record<string, (facts: any) => Consequences>} */
export const destructive = {
  // Friends.

  /** @param {{name: string, met: boolean}} facts met: the friendship began with a greeting */
  removeFriend: ({ name, met }) => ({
    title: `Remove ${name}?`,
    action: "Remove",
    ends: [friendship, met && "Writing to each other in Discover. For 30 days, their new greetings do not reach you"],
    stays: ["What they see of you in rooms", followLinks, "They can send you a new friend request"],
  }),

  /** @param {{name: string, met: boolean}} facts */
  blockFriend: ({ name, met }) => ({
    title: `Block ${name}?`,
    action: "Block",
    ends: [friendship, "Your location for them in rooms, and their greetings and friend requests, until you unblock them", met && "Your copy of your conversation in Discover"],
    stays: ["Messages in rooms that you are both in", followLinks],
  }),

  // Discover.

  /** @param {{name: string}} facts */
  withdrawGreeting: ({ name }) => ({
    title: `Withdraw your greeting to ${name}?`,
    action: "Withdraw",
    ends: ["The greeting, and your copy of its messages", greetingsDropped("this person")],
    stays: ["They can still read any message that has reached them, and can greet you"],
  }),

  /** @param {{name: string}} facts */
  declineGreeting: ({ name }) => ({
    title: `Decline the greeting from ${name}?`,
    action: "Decline",
    ends: ["The greeting, and your copy of its messages", "For 30 days, their new greetings do not reach you"],
    stays: ["Their copy of the messages. They are not told", "They can still see your listing"],
  }),

  /** @param {{name: string, isFriend: boolean, accepted: boolean}} facts Deleting a greeting that was never accepted also declines it. */
  deleteConversation: ({ name, isFriend, accepted }) => ({
    title: `Delete your conversation with ${name}?`,
    action: "Delete",
    ends: ["Your copy of the messages", isFriend && "Writing to each other in Discover", !accepted && "For 30 days, their new greetings do not reach you"],
    stays: [isFriend && `${name} stays your friend under People, and what you share does not change`, "Their copy of the messages. They are not told"],
  }),

  /** @param {{name: string}} facts */
  blockStranger: ({ name }) => ({
    title: `Block ${name}?`,
    action: "Block",
    ends: ["Your copy of the messages, even if you undo the block", "Seeing and greeting each other in Discover, and your location for them in rooms, until you unblock them"],
    stays: ["Their copy of the messages", followLinks],
  }),

  /** @param {{name: string}} facts */
  report: ({ name }) => ({
    title: `Report ${name}?`,
    action: "Report and block",
    warning: "This blocks them, and tells the operator of this service who you both are and what you wrote to each other.",
    ends: ["Any friendship with them, and your copy of your conversation"],
    stays: ["Messages in rooms, and your live links"],
  }),

  /**
   * @param {{pool?: string, matches: string, links: number, linksUntil: string, greeted: string[]}} facts
   *   matches names those whose shares would outlast Discover, and greeted those whose greetings are withdrawn.
   */
  leaveDiscover: ({ pool, matches, links, linksUntil, greeted }) => {
    const shares = Boolean(matches) || links > 0;
    const [verb, andStop] = pool ? ["Leave", "Leave and stop sharing"] : ["Stop", "Stop, and end the sharing"];
    return {
      title: `${verb} ${pool || "Discover"}?`,
      action: shares ? andStop : verb,
      warning: [
        matches && `You also share your location with ${matches}. A share without a time limit lasts until you stop it.`,
        links > 0 && `Anyone who has ${links > 1 ? `one of your ${links} live links` : "your live link"} sees your name and location until ${linksUntil}, unless you stop sharing.`,
      ].filter(Boolean).join(" "),
      ends: [
        "Your listing, and each share that lasts only until Discover ends",
        shares && `Unless you keep sharing: ${[matches && `your share with ${matches}`, links > 0 && "your live links"].filter(Boolean).join(", and ")}`,
        greeted.length > 0 && `Your ${greeted.length > 1 ? "greetings" : "greeting"} to ${some(greeted)}, with your copy of the messages`,
        greeted.length > 0 && greetingsDropped("them"),
      ],
      stays: ["Your friends, your rooms and your other conversations"],
    };
  },

  // Rooms.

  /** @param {{name: string, invitees?: string[]}} facts invitees is absent if they could not be read */
  kick: ({ name, invitees }) => ({
    title: `Remove ${name}?`,
    action: "Remove",
    warning: invitees ? invitees.length > 0 && `These people came in through the links of ${name}, and will be removed too: ${some(invitees)}. You can invite them again.`
      : `Anybody who came in through the links of ${name} will be removed too.`,
    ends: [`The place of ${name} in the room, and all messages from ${name} in it`, "All invite links to the room"],
    stays: ["Everybody else’s messages, and the marked spots", "Any friendship with them", "They can return with a new link"],
  }),

  /** @param {{name: string, owner: boolean, hasHeir: boolean, guest: boolean}} facts hasHeir: another member can own the room. guest: the user has no account. */
  leaveRoom: ({ name, owner, hasHeir, guest }) => {
    const keepsRoom = owner && !hasHeir;
    return {
      title: `Leave “${name}”?`,
      action: "Leave",
      warning: owner && hasHeir && "You will no longer own the room, even if you return.",
      ends: [
        "Your location in the room, and your view of its people and messages",
        owner && hasHeir && "Your ownership, which passes to the member with an account who has been here longest",
        !keepsRoom && (guest ? "Your place as a guest. To return, you need a link" : "Your place in the room. To return to a private room, you need a link"),
      ],
      stays: [
        "The room and its invite links, and your messages in it",
        keepsRoom && "You still own the room, and can enter or end it under Rooms. A member who joins meanwhile becomes its owner",
        !guest && "What you share with friends",
      ],
    };
  },

  /** @param {{name: string}} facts */
  endRoom: ({ name }) => ({
    title: `End “${name}”?`,
    action: "End room",
    ends: ["The room, for everyone", "Its messages, stored locations, marked spots and invite links"],
    stays: ["Friendships between its people"],
  }),

  /** @param {{name: string}} facts */
  endRoomLinks: ({ name }) => ({
    title: `End all links to “${name}”?`,
    action: "End all links",
    ends: ["All invite links to the room, including those of other members", "Joining with the room’s ID alone"],
    stays: ["Everyone who is in the room, and its messages"],
  }),

  /** @param {{replaces: boolean}} facts */
  markSpot: ({ replaces }) => ({
    title: "Meet at your location?",
    action: "Mark this spot",
    warning: "Everyone in the room sees this exact spot, even people whom you hide from or have blocked.",
    ends: [replaces && "The room’s earlier meeting point"],
    stays: ["This spot, even after you leave, until somebody removes it"],
  }),

  /** @param {{name: string}} facts */
  removeSpot: ({ name }) => ({
    title: `Remove “${name}”?`,
    action: "Remove",
    ends: ["This marked spot, for everyone in the room"],
    stays: ["The room’s people, messages and other spots"],
  }),

  // Places. keepsArrivals is whether the server stores arrivals.

  /** @param {{name: string, keepsArrivals: boolean}} facts */
  deletePlace: ({ name, keepsArrivals }) => ({
    title: `Delete “${name}”?`,
    action: "Delete",
    ends: ["The place, and your friends’ alerts when you arrive or leave", keepsArrivals && "Your recent arrivals there", "Offers of it that nobody has answered"],
    stays: ["Your track", "The copies that friends have accepted"],
  }),

  /** @param {{name: string, keepsArrivals: boolean}} facts */
  movePlace: ({ name, keepsArrivals }) => ({
    title: `Move “${name}”?`,
    action: "Move",
    ends: [keepsArrivals && "Your recent arrivals there", "Offers of it that nobody has answered"],
    stays: ["Your track", "The copies that friends have accepted, at the old position"],
  }),

  /** @param {{name: string, keepsArrivals: boolean}} facts */
  resizePlace: ({ name, keepsArrivals }) => ({
    title: `Change the radius of “${name}”?`,
    action: "Change radius",
    ends: ["Offers of it that nobody has answered"],
    stays: [keepsArrivals && "Your recent arrivals there", "The copies that friends have accepted, with the old radius"],
  }),

  // Devices and the account.

  /** @param {{name: string, isBrowser: boolean}} facts */
  disconnectDevice: ({ name, isBrowser }) => ({
    title: `Disconnect “${name}”?`,
    action: "Disconnect",
    ends: ["Its access to your account, immediately", isBrowser && "Its notifications, and the unused sign-in invites that it has created"],
    stays: ["The locations that it has reported", "Your other devices, live links and room invites"],
  }),

  /** @param {{names: string[]}} facts */
  disconnectOthers: ({ names }) => ({
    title: "Sign out all other devices?",
    action: "Sign out all",
    ends: [`The access and notifications of ${names.join(", ")}, immediately`, "Your live links and room invites", "Unused invites for your account, or from those devices"],
    stays: ["This browser stays signed in", "Your friends, your rooms, and the guests who are already in them"],
  }),

  /** @param {{name: string, host: string, renews: boolean}} facts renews: it belongs to another browser, which may still be signed in */
  endSubscription: ({ name, host, renews }) => ({
    title: `End notifications through ${host}?`,
    action: "End",
    ends: [`${name} gets no more notifications through ${host}, not even of an SOS`],
    stays: ["Alerts on an open page", renews && "That browser subscribes again when Kith is opened there, unless you disconnect it under Your devices"],
  }),

  /** @param {{label: string, unsent: string, hasKey: boolean}} facts unsent names what the server has not confirmed. hasKey: an invite has signed this browser in. */
  signOut: ({ label, unsent, hasKey }) => ({
    title: `${label}?`,
    action: label,
    warning: unsent && `The server has not confirmed ${unsent}. Signing out discards that.`,
    ends: ["This browser’s location updates, notifications and drafts", hasKey && "Its sign-in, and the unused invites that it has created. To sign in here again, you need a new invite link"],
    stays: ["Signing out does not end Discover, your rooms or your live links. End them first, or they keep showing where you were"],
  }),

  /** @param {{label: string, unsent: string}} facts */
  endGuestVisit: ({ label, unsent }) => ({
    title: `${label}?`,
    action: label,
    warning: unsent && `The server has not confirmed ${unsent}. This discards that.`,
    ends: ["This browser’s location updates and drafts", "Your visit as this guest. To return, you need a link"],
    stays: ["Your messages in the room", "Your name in its list. To remove that too, leave the room instead"],
  }),

  deleteTrack: () => ({
    title: "Delete your track?",
    action: "Delete my track",
    warning: "This cannot be undone.",
    ends: ["Your track and your arrivals, for all days"],
    stays: ["Friends still see your latest location", "Your places", "New locations are still recorded"],
  }),

  deleteAccount: () => ({
    title: "Delete your account?",
    action: "Delete my account",
    warning: "This cannot be undone.",
    ends: ["Your track, places, friendships, conversations and live links", "The access of your browsers and tracking apps", "Your own rooms, unless another member can take them over"],
    stays: ["Other people’s blocks of you", "The server’s backups, until its operator deletes them"],
  }),
};
