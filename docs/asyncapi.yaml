asyncapi: 3.0.0
info:
  title: Kith WebSocket
  version: 1.0.0
  license:
    name: Apache-2.0
    url: https://www.apache.org/licenses/LICENSE-2.0
  description: |
    Live positions among friends. Each text frame is one JSON object with `type`.

    Times are unix milliseconds, distances and accuracies metres, speeds m/s, angles degrees,
    positions WGS84 decimal degrees. Members that are not known are ignored; a `type` that is
    not known gets an `error` and the connection stays. Optional members may be null.

    The first message is `connect`, within 10 s. What carries an `id` is answered with the same
    `id`: by `ok`, by a message of its own, or by `error`. An error never closes the connection;
    `x-close-codes` lists what does, and what a client should do then. Clients back off with full
    jitter, 500 ms to 20 s, and begin anew after 60 s without a break.

    The HTTP API is described in openapi.json. A test compares this file with
    what package wire reads and writes.
defaultContentType: application/json
servers:
  local:
    host: localhost:8080
    protocol: ws
    description: A node started with `kith dev`; behind TLS the protocol is wss.
channels:
  socket:
    address: /v1/ws
    title: One device of one user
    bindings:
      ws:
        method: GET
        headers:
          type: object
          properties:
            Sec-WebSocket-Protocol:
              type: string
              const: kith.v1.json
              description: Optional; none is the same.
        bindingVersion: 0.1.0
    messages:
      connect: {$ref: '#/components/messages/connect'}
      connectGuest: {$ref: '#/components/messages/connectGuest'}
      fix: {$ref: '#/components/messages/fix'}
      fixes: {$ref: '#/components/messages/fixes'}
      still: {$ref: '#/components/messages/still'}
      radius: {$ref: '#/components/messages/radius'}
      friend: {$ref: '#/components/messages/friend'}
      friendGreet: {$ref: '#/components/messages/friendGreet'}
      share: {$ref: '#/components/messages/share'}
      far: {$ref: '#/components/messages/far'}
      sos: {$ref: '#/components/messages/sos'}
      lead: {$ref: '#/components/messages/lead'}
      view: {$ref: '#/components/messages/view'}
      strangers: {$ref: '#/components/messages/strangers'}
      roomCreate: {$ref: '#/components/messages/roomCreate'}
      roomJoin: {$ref: '#/components/messages/roomJoin'}
      roomLeave: {$ref: '#/components/messages/roomLeave'}
      roomPosition: {$ref: '#/components/messages/roomPosition'}
      roomSend: {$ref: '#/components/messages/roomSend'}
      roomSignal: {$ref: '#/components/messages/roomSignal'}
      roomInvite: {$ref: '#/components/messages/roomInvite'}
      roomPin: {$ref: '#/components/messages/roomPin'}
      roomUnpin: {$ref: '#/components/messages/roomUnpin'}
      roomRevoke: {$ref: '#/components/messages/roomRevoke'}
      roomKick: {$ref: '#/components/messages/roomKick'}
      roomClose: {$ref: '#/components/messages/roomClose'}
      token: {$ref: '#/components/messages/token'}
      pong: {$ref: '#/components/messages/pong'}
      connected: {$ref: '#/components/messages/connected'}
      friends: {$ref: '#/components/messages/friends'}
      me: {$ref: '#/components/messages/me'}
      people: {$ref: '#/components/messages/people'}
      farChanged: {$ref: '#/components/messages/farChanged'}
      strangersChanged: {$ref: '#/components/messages/strangersChanged'}
      ack: {$ref: '#/components/messages/ack'}
      ok: {$ref: '#/components/messages/ok'}
      error: {$ref: '#/components/messages/error'}
      request: {$ref: '#/components/messages/request'}
      friendChanged: {$ref: '#/components/messages/friendChanged'}
      place: {$ref: '#/components/messages/place'}
      sosChanged: {$ref: '#/components/messages/sosChanged'}
      offers: {$ref: '#/components/messages/offers'}
      self: {$ref: '#/components/messages/self'}
      expiring: {$ref: '#/components/messages/expiring'}
      ping: {$ref: '#/components/messages/ping'}
      drain: {$ref: '#/components/messages/drain'}
      roomState: {$ref: '#/components/messages/roomState'}
      roomPeer: {$ref: '#/components/messages/roomPeer'}
      roomLeft: {$ref: '#/components/messages/roomLeft'}
      roomAbsent: {$ref: '#/components/messages/roomAbsent'}
      roomPositions: {$ref: '#/components/messages/roomPositions'}
      roomMessage: {$ref: '#/components/messages/roomMessage'}
      roomSignalled: {$ref: '#/components/messages/roomSignalled'}
      roomPins: {$ref: '#/components/messages/roomPins'}
      roomMoved: {$ref: '#/components/messages/roomMoved'}
      roomEnding: {$ref: '#/components/messages/roomEnding'}
      roomClosed: {$ref: '#/components/messages/roomClosed'}
operations:
  fromClient:
    action: receive
    title: What a client sends
    channel: {$ref: '#/channels/socket'}
    messages:
      - {$ref: '#/channels/socket/messages/connect'}
      - {$ref: '#/channels/socket/messages/connectGuest'}
      - {$ref: '#/channels/socket/messages/fix'}
      - {$ref: '#/channels/socket/messages/fixes'}
      - {$ref: '#/channels/socket/messages/still'}
      - {$ref: '#/channels/socket/messages/radius'}
      - {$ref: '#/channels/socket/messages/friend'}
      - {$ref: '#/channels/socket/messages/friendGreet'}
      - {$ref: '#/channels/socket/messages/share'}
      - {$ref: '#/channels/socket/messages/far'}
      - {$ref: '#/channels/socket/messages/sos'}
      - {$ref: '#/channels/socket/messages/lead'}
      - {$ref: '#/channels/socket/messages/view'}
      - {$ref: '#/channels/socket/messages/strangers'}
      - {$ref: '#/channels/socket/messages/roomCreate'}
      - {$ref: '#/channels/socket/messages/roomJoin'}
      - {$ref: '#/channels/socket/messages/roomLeave'}
      - {$ref: '#/channels/socket/messages/roomPosition'}
      - {$ref: '#/channels/socket/messages/roomSend'}
      - {$ref: '#/channels/socket/messages/roomSignal'}
      - {$ref: '#/channels/socket/messages/roomInvite'}
      - {$ref: '#/channels/socket/messages/roomPin'}
      - {$ref: '#/channels/socket/messages/roomUnpin'}
      - {$ref: '#/channels/socket/messages/roomRevoke'}
      - {$ref: '#/channels/socket/messages/roomKick'}
      - {$ref: '#/channels/socket/messages/roomClose'}
      - {$ref: '#/channels/socket/messages/token'}
      - {$ref: '#/channels/socket/messages/pong'}
  toClient:
    action: send
    title: What the server sends
    channel: {$ref: '#/channels/socket'}
    messages:
      - {$ref: '#/channels/socket/messages/connected'}
      - {$ref: '#/channels/socket/messages/friends'}
      - {$ref: '#/channels/socket/messages/me'}
      - {$ref: '#/channels/socket/messages/people'}
      - {$ref: '#/channels/socket/messages/farChanged'}
      - {$ref: '#/channels/socket/messages/strangersChanged'}
      - {$ref: '#/channels/socket/messages/ack'}
      - {$ref: '#/channels/socket/messages/ok'}
      - {$ref: '#/channels/socket/messages/error'}
      - {$ref: '#/channels/socket/messages/request'}
      - {$ref: '#/channels/socket/messages/friendChanged'}
      - {$ref: '#/channels/socket/messages/place'}
      - {$ref: '#/channels/socket/messages/sosChanged'}
      - {$ref: '#/channels/socket/messages/offers'}
      - {$ref: '#/channels/socket/messages/self'}
      - {$ref: '#/channels/socket/messages/expiring'}
      - {$ref: '#/channels/socket/messages/ping'}
      - {$ref: '#/channels/socket/messages/drain'}
      - {$ref: '#/channels/socket/messages/roomState'}
      - {$ref: '#/channels/socket/messages/roomPeer'}
      - {$ref: '#/channels/socket/messages/roomLeft'}
      - {$ref: '#/channels/socket/messages/roomAbsent'}
      - {$ref: '#/channels/socket/messages/roomPositions'}
      - {$ref: '#/channels/socket/messages/roomMessage'}
      - {$ref: '#/channels/socket/messages/roomSignalled'}
      - {$ref: '#/channels/socket/messages/roomPins'}
      - {$ref: '#/channels/socket/messages/roomMoved'}
      - {$ref: '#/channels/socket/messages/roomEnding'}
      - {$ref: '#/channels/socket/messages/roomClosed'}
components:
  messages:
    connect:
      summary: Who I am; the first message
      description: Answered by `connected`, then by a full `friends` as soon as the user has a fix.
      payload:
        type: object
        required: [type, token]
        properties:
          type: {const: connect}
          id: {$ref: '#/components/schemas/id'}
          token: {type: string, description: 'A user token: a JWT with sub and exp. Or a browser key (kb_…), whose revocation closes the connection with 4001', examples: [eyJhbGciOiJIUzI1NiJ9.e30.c2ln]}
          device: {type: string, minLength: 1, maxLength: 64, default: default, description: 'No control characters; the same user and device twice closes the older', examples: [phone]}
          radius_m: {type: number, minimum: 100, description: 'Metres within which friends are shown, for as long as this connection is open', examples: [5000]}
          self: {type: boolean, default: false, description: 'Send `self` messages', examples: [true]}
          absent_events: {type: boolean, default: false, description: 'Send a room event `absent` for a changed absent member, instead of a new `state`. A guest can set it too', examples: [true]}
          rooms: {type: boolean, default: false, description: 'Enter all rooms that the user belongs to, even after the offline grace; a `state` of each follows', examples: [true]}
          ack_delay_ms: {$ref: '#/components/schemas/ackDelay'}
          ping_s: {$ref: '#/components/schemas/askedPing'}
          view: {type: boolean, default: true, examples: [false], description: 'With false, the connection starts in the background; see `view`'}
    connectGuest:
      name: connect
      summary: I come into a room by an invite, without an account
      description: |
        Answered by `connected` with the room and a token, then by the room's `state`. With
        that token in an ordinary `connect` the same guest comes back; the invite is not used
        again. A refused invite closes 4001. A guest may send positions and is in that room only.
        The secret of a follow link begins with `kl_`, and needs no name. Its viewer gets the room events
        `state`, `positions` and `closed`, about the sharer alone. Only `pong`, `view` and a `join` of that room are accepted.
      payload:
        type: object
        required: [type, invite]
        properties:
          type: {const: connect}
          id: {$ref: '#/components/schemas/id'}
          invite: {type: string, examples: [K3WJ5QTCHYI7DOZM2VBN6XARSE]}
          name: {type: string, maxLength: 64, description: How the others see the guest, examples: [Sam]}
          device: {type: string, minLength: 1, maxLength: 64, default: default, examples: [phone]}
          radius_m: {type: number, minimum: 100, examples: [5000]}
          self: {type: boolean, default: false, examples: [true]}
          ack_delay_ms: {$ref: '#/components/schemas/ackDelay'}
          ping_s: {$ref: '#/components/schemas/askedPing'}
          view: {type: boolean, default: true, examples: [false], description: 'With false, the connection starts in the background; see `view`'}
    fix:
      summary: Where I am
      description: Answered by `ack` once it is durable, or by an `error` with its seq.
      payload:
        type: object
        required: [type, lat, lng, seq]
        properties: &fixProperties
          type: {const: fix}
          id: {$ref: '#/components/schemas/id'}
          lat: {type: number, minimum: -90, maximum: 90, examples: [51.5]}
          lng: {type: number, minimum: -180, maximum: 180, examples: [-0.12]}
          seq: {type: integer, minimum: 0, maximum: 9007199254740991, description: Rising per device, examples: [7]}
          ts: {type: integer, description: 'Absent = the server''s time. Needed for exactly-once history', examples: [1799999990000]}
          acc: {type: number, description: 'Radius of 68 %', examples: [12]}
          alt: {type: number, examples: [40]}
          speed: {type: number, examples: [1.5]}
          heading: {type: number, examples: [270]}
          battery: {type: number, minimum: 0, maximum: 1, examples: [0.87]}
          mock: {type: boolean, description: A program made this position up, examples: [false]}
          more: {$ref: '#/components/schemas/more'}
    fixes:
      summary: Where I was while there was no network
      description: In any order. One `ack` for all that are accepted, an `error` for each that is not.
      payload:
        type: object
        required: [type, fixes]
        properties:
          type: {const: fixes}
          id: {$ref: '#/components/schemas/id'}
          fixes:
            type: array
            minItems: 1
            maxItems: 1000
            items: {$ref: '#/components/schemas/fix'}
            examples: [[{lat: 51.5, lng: -0.12, seq: 7}]]
          more: {$ref: '#/components/schemas/more'}
    still:
      summary: I have not moved
      description: >-
        Keeps the user present without a position. Acknowledged if it has a seq. After a
        `connected` with another `session`, add the fields of the last fix, with its own `ts`: that session
        knows no position. They are not stored in history.
      payload:
        type: object
        required: [type]
        dependencies: {lat: [lng], lng: [lat]}
        properties:
          type: {const: still}
          id: {$ref: '#/components/schemas/id'}
          seq: {type: integer, minimum: 0, maximum: 9007199254740991, examples: [8]}
          lat: {type: number, minimum: -90, maximum: 90, examples: [51.5]}
          lng: {type: number, minimum: -180, maximum: 180, examples: [-0.12]}
          ts: {type: integer, examples: [1799999990000]}
          acc: {type: number, examples: [12]}
          mock: {type: boolean, examples: [false]}
    radius:
      summary: How far I want to see
      description: Answered by `ok`, then by `friends`.
      payload:
        type: object
        required: [type, radius_m]
        properties:
          type: {const: radius}
          id: {$ref: '#/components/schemas/id'}
          radius_m: {type: number, minimum: 100, description: Ends with this connection, examples: [2000]}
    friend:
      summary: Something about another user
      description: |
        Answered by `ok`. `remove` and `unblock` are answered so of any `user`, also of one who
        does not exist. 100 at once, then one each 6 seconds. With `auth.client_friends: false`,
        `request` and `accept` get `forbidden`.
      payload:
        type: object
        required: [type, op, user]
        properties:
          type: {const: friend}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          op: {enum: [request, accept, decline, remove, block, unblock], examples: [request]}
          user: {$ref: '#/components/schemas/user'}
    friendGreet:
      name: friend
      summary: Something about a stranger
      description: |
        A `request` is a greeting; see `POST /v1/strangers/{id}/greet`. Answered by `ok`. A
        friendship that begins so shares `area` both ways until each of the two changes it.
        With `auth.client_friends: false`, a greeting causes only the webhook `stranger.greeted`.
      payload:
        type: object
        required: [type, op, stranger]
        properties:
          type: {const: friend}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          op: {enum: [request, block], description: 'block holds for good, whatever id they have later', examples: [request]}
          stranger:
            description: An id that I was shown within 48 hours, or the user of a greeting that I received
            anyOf: [{$ref: '#/components/schemas/stranger'}, {$ref: '#/components/schemas/user'}]
            examples: [s~k3VvQ0m1x2Yb7RtA]
          text: {type: string, maxLength: 280, description: The text of a greeting, examples: [Hello]}
    share:
      summary: How precisely I let somebody see me
      description: Without user it is for everyone. Answered by `ok`.
      payload:
        type: object
        required: [type, mode]
        properties:
          type: {const: share}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          user: {$ref: '#/components/schemas/user'}
          mode: {enum: [exact, area, none], examples: [area]}
          until: {type: integer, description: When it ends; absent = it does not, examples: [1900000000000]}
          then: {enum: [exact, area, none], description: 'The mode after until. Absent = none; of none, what was shared before it', examples: [area]}
    far:
      summary: Start or stop watching friends beyond the radius
      description: |
        Answered by `ok` and then a full `far`, which is empty for `on: false`. It ends with
        the connection. Without `config.far` in `connected`, the answer is `unavailable`.
      payload:
        type: object
        required: [type, 'on']
        properties:
          type: {const: far}
          id: {$ref: '#/components/schemas/id'}
          'on': {type: boolean, examples: [true]}
    sos:
      summary: Start or end my SOS
      description: |
        Answered by `ok` with `friends` and, at a start, `reachable`. The SOS follows this device, and outlasts
        the connection. Starting one that is on notifies friends again, at most once a minute.
        Starting is limited to once every 6 s with a burst of 10, together with POST /v1/me/sos;
        that limit does not apply to ending. Room guests get `forbidden`.
      payload:
        type: object
        required: [type, 'on']
        properties:
          type: {const: sos}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          'on': {type: boolean, examples: [true]}
    lead:
      summary: Make this the device whose position counts
      description: |
        Answered by `ok`. Send it when the user asks for it, since a device at rest does not otherwise
        replace another. It has no effect during an SOS, and causes no arrival or departure.
      payload:
        type: object
        required: [type]
        properties:
          type: {const: lead}
          id: {$ref: '#/components/schemas/id'}
    view:
      summary: Whether somebody looks at the map
      description: |
        Answered by `ok`. `on: false` stops `friends`, `far`, `strangers` and rooms' `positions` on this
        connection. Everything else still arrives, and the user stays visible. `on: true` is followed by the
        full state of each: for a room, its `state`. Friends cannot tell whether a view is on.
      payload:
        type: object
        required: [type, on]
        properties:
          type: {const: view}
          id: {$ref: '#/components/schemas/id'}
          on: {type: boolean, examples: [false]}
    strangers:
      summary: Whether I want to see strangers and be seen by them
      description: |
        Answered by `ok`, which says until when, and then by `strangers`. It goes on over
        reconnects. A node that does not serve this answers `unavailable`.
      payload:
        type: object
        required: [type, on]
        properties:
          type: {const: strangers}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          on: {type: boolean, examples: [true]}
          for_s: {type: number, minimum: 1, maximum: 86400, default: 3600, description: Seconds, examples: [600]}
          name: {type: string, maxLength: 64, description: 'What strangers are to call me. Absent = as before; at first they are told none', examples: [Kim]}
          card: {type: object, description: 'Up to 512 bytes that strangers see with the name. {} removes it; absent = as before during an opt-in', examples: [{text: Hello}]}
          linger: {type: boolean, description: 'Stay listed at the last cell while offline. Absent = as before during an opt-in', examples: [false]}
          pool: {type: string, maxLength: 64, description: "Only its members see each other; the token's kith_pools must list it. Absent = the last pool, for up to a day after that opt-in ended; if the token does not list that pool, forbidden until ten minutes after the end, and then public. An empty string leaves the pool, and drops the name and card unless they are given", examples: ['']}
    roomCreate:
      name: room
      summary: Open a room
      description: Answered by `ok` with the room, then by its `state`. A user owns at most 20 rooms, and is in at most 20.
      payload:
        type: object
        required: [type, op]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: create}
          room: {type: string, pattern: '^[A-Za-z0-9._~@-]{1,64}$', description: Absent = one that nobody can guess, examples: [ride]}
          name: {type: string, maxLength: 64, examples: [Sunday ride]}
          open: {type: boolean, default: true, description: Who knows the id may join, examples: [true]}
          keep: {type: boolean, default: false, description: "Store the last 100 messages and each member's last position until the room ends", examples: [true]}
          capacity: {type: integer, minimum: 2, maximum: 1000, default: 100, description: How many may be there at a time, examples: [20]}
          until: {type: integer, description: 'When it ends; absent = in 24 hours, at most 30 days ahead', examples: [1900000000000]}
    roomJoin:
      name: room
      summary: Enter a room, or be told its state again
      description: Answered by `ok`, then by `state`. Sent again after a gap in `v` or `n`. Who was offline for longer than the grace sends it too. It needs `room`, `invite` or both; `ok` names the room.
      payload:
        type: object
        required: [type, op]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          op: {const: join}
          room: {$ref: '#/components/schemas/room'}
          invite: {type: string, description: 'Needed in a private room and after a kick. A newcomer uses it in an open room too, so it must be valid', examples: [K3WJ5QTCHYI7DOZM2VBN6XARSE]}
          name: {type: string, maxLength: 64, description: Renames a guest, examples: [Sam]}
    roomLeave:
      name: room
      summary: Leave a room, with all devices
      description: The member who has been there longest owns a room whose owner has left.
      payload:
        type: object
        required: [type, op, room]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          op: {const: leave}
          room: {$ref: '#/components/schemas/room'}
    roomPosition:
      name: room
      summary: Whether my positions are shown in a room
      description: It holds until it is changed, also over a new connection.
      payload:
        type: object
        required: [type, op, room, on]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          op: {const: position}
          room: {$ref: '#/components/schemas/room'}
          on: {type: boolean, examples: [false]}
    roomSend:
      name: room
      summary: Write to everybody in a room
      description: Text, data or both. Answered by `ok` with the message's `n`, then by the message. With `keep`, the message is durable by then.
      payload:
        type: object
        required: [type, op, room]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: send}
          key: {type: string, maxLength: 64, description: "A repeat gets the first `n` and adds no message, while the first is among the room's last messages", examples: [m7]}
          room: {$ref: '#/components/schemas/room'}
          text: {type: string, description: At most 4096 bytes, examples: [At the bridge]}
          data: {description: 'Any JSON, at most 16384 bytes, passed on byte for byte', examples: [{colour: red}]}
    roomSignal:
      name: room
      summary: Pass something on to one peer, or to the room's actor
      description: For the signalling of a call, for instance. `not_found` if the peer has left. By default 10 per second, burst 300; each 2 KiB counts as one.
      payload:
        type: object
        required: [type, op, room, to, data]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: signal}
          room: {$ref: '#/components/schemas/room'}
          to:
            anyOf:
              - {$ref: '#/components/schemas/peer'}
              - {type: string, pattern: '^#[a-z][a-z0-9_]*$', description: "The room's actor: `#` followed by the room's kind"}
            examples: [bob]
          data: {description: 'Any JSON; the whole frame has at most 65000 bytes', examples: [{sdp: v=0}]}
    roomInvite:
      name: room
      summary: Make an invite
      description: Answered by `ok` with the invite and a url that opens the map page in the room. With `until` or `uses`, the url does not contain the room's id. Members only.
      payload:
        type: object
        required: [type, op, room]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: invite}
          room: {$ref: '#/components/schemas/room'}
          role: {enum: [guest, member], default: guest, description: Of users who come into a room that is not open, examples: [guest]}
          until: {type: integer, description: 'Absent = until the room ends', examples: [1900000000000]}
          uses: {type: integer, minimum: 1, description: Absent = as many as come, examples: [5]}
    roomPin:
      name: room
      summary: Put a point into a room
      description: Where to meet, for instance. The one with the same key is replaced. At most 20. Members only.
      payload:
        type: object
        required: [type, op, room, key, lat, lng]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: pin}
          room: {$ref: '#/components/schemas/room'}
          key: {type: string, minLength: 1, maxLength: 64, examples: [meet]}
          lat: {type: number, minimum: -90, maximum: 90, examples: [51.5]}
          lng: {type: number, minimum: -180, maximum: 180, examples: [-0.12]}
          name: {type: string, maxLength: 64, examples: [Meet here]}
    roomUnpin:
      name: room
      summary: Take a point out of a room
      payload:
        type: object
        required: [type, op, room, key]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: pin}
          room: {$ref: '#/components/schemas/room'}
          key: {type: string, minLength: 1, maxLength: 64, examples: [meet]}
    roomRevoke:
      name: room
      summary: Revoke all invites
      description: The owner only. Also sets `open` to false, because a link reveals the room's id. Peers stay.
      payload:
        type: object
        required: [type, op, room]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: revoke}
          room: {$ref: '#/components/schemas/room'}
    roomKick:
      name: room
      summary: Send somebody out
      description: The owner only. The person may also be offline or have left, and returns only by an invite that is made later. Their messages are removed; if there were any, the peers get a new state.
      payload:
        type: object
        required: [type, op, room, user]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: kick}
          room: {$ref: '#/components/schemas/room'}
          user: {$ref: '#/components/schemas/peer'}
    roomClose:
      name: room
      summary: End a room
      description: The owner only. All that was kept of it is deleted.
      payload:
        type: object
        required: [type, op, room]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: close}
          room: {$ref: '#/components/schemas/room'}
    token:
      summary: A fresh token of the same user
      description: The connection goes on past the end of the one before. Answered by `ok`.
      payload:
        type: object
        required: [type, token]
        properties:
          type: {const: token}
          id: {$ref: '#/components/schemas/id'}
          token: {type: string, examples: [eyJhbGciOiJIUzI1NiJ9.e30.c2ln]}
    pong:
      summary: I am here
      description: Within 8 s of a `ping`; any other message does as well.
      payload:
        type: object
        required: [type]
        properties:
          type: {const: pong}
    connected:
      summary: You are in
      payload:
        type: object
        required: [type, user, node, session, now, share, config]
        properties:
          type: {const: connected}
          id: {$ref: '#/components/schemas/id'}
          user: {$ref: '#/components/schemas/user'}
          node: {type: string}
          session: {type: integer}
          now: {type: integer, description: The server's clock}
          share: {$ref: '#/components/schemas/share'}
          name: {$ref: '#/components/schemas/name'}
          color: {$ref: '#/components/schemas/color'}
          room: {type: string, description: Of a guest}
          token: {type: string, description: 'Of a guest, who comes back with it'}
          config: {$ref: '#/components/schemas/config'}
    friends:
      summary: What changed in the view
      description: |
        State, not events: a slow reader gets the newest of each friend, never a backlog.
        A long change comes as several frames; only the first of a full one is full.
      payload:
        type: object
        required: [type, v, full, near, gone]
        properties:
          type: {const: friends}
          v: {type: integer, description: Rises by at least 1 within a connection}
          full: {type: boolean, description: Replaces all before}
          near: {type: array, items: {$ref: '#/components/schemas/near'}}
          gone: {type: array, items: {$ref: '#/components/schemas/gone'}}
    me:
      summary: What changed of my own settings and people
      description: |
        Sent to every device of the user, whichever of them made the change, or another
        user, the operator, or the end of a share. It is state, not events: a slow reader
        gets the newest of each row. `GET /v1/me` has the whole. Read that once after
        connecting, and apply again what came as `me` since the reading began.
      payload:
        type: object
        required: [type]
        properties:
          type: {const: me}
          share: {$ref: '#/components/schemas/share'}
          name: {type: string, description: Empty = removed}
          color: {type: string, description: Empty = removed}
          links: {const: true, description: My follow links may have changed. GET /v1/me/links lists them}
          signed_in: {const: true, description: Another browser has signed in with a link from POST /v1/me/invites. GET /v1/me/devices lists it}
          friends: {type: array, items: {$ref: '#/components/schemas/myFriend'}}
          requests: {type: array, description: Who asked me and has no answer, items: {$ref: '#/components/schemas/person'}}
          asked: {type: array, description: Whom I asked and who has not answered, items: {$ref: '#/components/schemas/person'}}
          blocked: {type: array, description: Whom I block, items: {$ref: '#/components/schemas/person'}}
    people:
      summary: Who these people are
      description: |
        Comes before the first message that shows somebody on this connection, and again
        when they change it. It replaces what was said of them before. Somebody who was
        never in it has neither name nor colour.
      payload:
        type: object
        required: [type, people]
        properties:
          type: {const: people}
          people: {type: array, items: {$ref: '#/components/schemas/card'}}
    farChanged:
      name: far
      summary: Changes of the friends beyond the radius
      description: |
        Lists every friend who shares and is not in `friends`, because of the distance or because
        one of the two has only fixes with an `acc` above 1000. With `presence.last_known` it also
        lists the last known positions of friends who are offline, stale or hiding, at any distance.
        It is conflated and split into frames like `friends`.
      payload:
        type: object
        required: [type, full, far, gone]
        properties:
          type: {const: far}
          full: {type: boolean, description: Replaces the list}
          far: {type: array, items: {$ref: '#/components/schemas/far'}}
          gone: {type: array, items: {$ref: '#/components/schemas/farGone'}}
    strangersChanged:
      name: strangers
      summary: What changed of the strangers near me
      description: |
        Comes at once after `strangers` with on, and again at `next`. Nobody's place is
        known here better than to about a square kilometre. Once it is off, it is full and
        empty, and has neither next nor until.
      payload:
        type: object
        required: [type, v, full, near, gone, min_people, status]
        properties:
          type: {const: strangers}
          v: {type: integer, description: Rises by 1 within a connection}
          full: {type: boolean, description: Replaces all before}
          near: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/someone'}}
          gone: {type: array, items: {$ref: '#/components/schemas/stranger'}}
          min_people: {type: integer, description: Of a square kilometre with fewer people nobody is shown}
          next: {type: integer, description: When it changes next}
          until: {type: integer, description: When it ends by itself}
          status:
            enum: [ok, 'off', no_fix, lingering, rough, hidden, limit, unavailable]
            description: 'My own state: listed, not opted in, without a position, without a position but still listed in the last cell, with too inaccurate a position, hiding from everyone, or past the daily limit of cells. With unavailable, the server could not complete the list'
          cause:
            enum: [database, timeout, settings]
            description: 'Why the list is unavailable: a read failed, a cell did not answer in time, or the nodes differ in the size of cells'
          cell_m: {type: integer, description: 'The side of a cell in metres; absent = 1000'}
          name: {type: string, description: My own name for strangers}
          card: {type: object, description: My own card}
          pool: {type: string, description: My pool}
          linger: {type: boolean, description: I stay listed while offline}
    ack:
      summary: Fixes are durable
      payload:
        type: object
        required: [type, seq, next_s]
        properties:
          type: {const: ack}
          seq: {type: integer, description: 'Every fix of this device up to this one is durable or was refused with an error'}
          next_s: {type: number, description: Seconds until the server would like the next fix}
    ok:
      summary: Done
      payload:
        type: object
        required: [type]
        properties:
          type: {const: ok}
          id: {$ref: '#/components/schemas/id'}
          room: {type: string, description: Of a room's create and join}
          n: {type: integer, description: Of a message to a room}
          invite: {type: string, description: To a room}
          url: {type: string, description: Of the invite}
          until: {type: integer, description: 'Of `strangers`: when it ends by itself'}
          friends: {type: integer, description: 'Of `sos`: the number of friends that receive it'}
          reachable: {type: integer, description: 'Of `sos`: how many of them are connected or have notifications'}
    error:
      summary: Not done
      payload:
        type: object
        required: [type, code, message, temporary]
        properties:
          type: {const: error}
          code:
            enum: [bad_json, unknown_type, not_connected, unauthorized, forbidden, bad_field, bad_coordinate, bad_time, too_many, too_large, not_found, conflict, unavailable, internal]
          message: {type: string, description: For a person}
          field: {type: string, description: The member at fault}
          id: {$ref: '#/components/schemas/id'}
          seq: {type: integer, description: Of the fix at fault}
          room: {type: string, description: 'With `too_many` after a `connect` with `rooms`: this room is full. Its `state` follows within 5 s of a seat becoming free'}
          temporary: {type: boolean, description: The same may succeed later}
    request:
      summary: Somebody wants to be your friend
      payload:
        type: object
        required: [type, user]
        properties:
          type: {const: request}
          user: {$ref: '#/components/schemas/user'}
          stranger: {const: true, description: They were shown you as a stranger. No `people` entry names them until you are friends}
          name: {type: string, description: The stranger's alias}
          text: {type: string, description: The text of the greeting}
    friendChanged:
      name: friend
      summary: A friendship began or ended
      payload:
        type: object
        required: [type, user, op]
        properties:
          type: {const: friend}
          user: {$ref: '#/components/schemas/user'}
          op: {enum: [accepted, removed]}
    place:
      summary: A friend arrived at or left one of their places
      description: |
        Sent to friends with an `exact` share; without `presence.far`, only to those
        in range. It never has the place's coordinates, and is not repeated after a reconnect.
        GET /v1/visits lists the friends who are at a place now.
      payload:
        type: object
        required: [type, user, place, name, event, ts]
        properties:
          type: {const: place}
          user: {$ref: '#/components/schemas/user'}
          place: {type: string, description: The id of the place among those of its owner}
          name: {type: string, description: The name of the place}
          event: {enum: [arrived, left]}
          ts: {type: integer, description: Of the first fix on that side}
    sosChanged:
      name: sos
      summary: An SOS started, moved or ended
      description: |
        Sent at any distance to friends with an `exact` or `area` share, and to the user's own
        devices. A message with `on: true` is repeated when the position changes, and replaces
        the previous one for that user. Every active SOS is sent after `connected`, so clear the
        list there; if they cannot be read, the connection is closed with 4104.
      payload:
        type: object
        required: [type, user, 'on', ts]
        properties:
          type: {const: sos}
          user: {$ref: '#/components/schemas/user'}
          'on': {type: boolean}
          ts: {type: integer, description: 'Of the position, or else of the change'}
          since: {type: integer, description: When it started; present if it is on}
          pressed: {type: integer, description: When it was last sent again}
          seen: {type: array, items: {$ref: '#/components/schemas/user'}, description: For its sender only; the friends who have seen it since it was last sent}
          lat: {type: number, description: Present if it is on and a position is known}
          lng: {type: number}
          acc: {type: number, description: Absent = unknown}
          precision: {enum: [exact, area], description: Present with lat and lng}
    offers:
      summary: The places that friends offer me have changed
      description: GET /v1/me/places lists them. It is not sent when an offer ends with its place or friendship.
      payload:
        type: object
        required: [type]
        properties:
          type: {const: offers}
    self:
      summary: Your own position, as the server has it
      description: |
        Only if `connect` had `self: true`: once after `connected`, then when a report changes or
        renews the position. It comes from the user's leading device, and is exact whatever the
        user shares. A slow reader gets the newest.
      payload:
        type: object
        required: [type]
        properties:
          type: {const: self}
          position:
            type: object
            description: Absent = the server has none
            required: [lat, lng, ts, state, this_device, mock, until]
            properties:
              lat: {type: number}
              lng: {type: number}
              ts: {type: integer}
              acc: {type: number}
              speed: {type: number}
              heading: {type: number}
              battery: {type: number}
              state: {type: string, enum: [live, idle]}
              device: {type: string, description: The leading device}
              this_device: {type: boolean, description: It is the device of this connection}
              mock: {type: boolean}
              until: {type: integer, description: When the position becomes stale without another report}
    expiring:
      summary: Your token ends in 60 s
      description: Without a fresh one the connection closes with 4002 at its end. After a renewal, it is not sent before half of the token's time has passed.
      payload:
        type: object
        required: [type]
        properties:
          type: {const: expiring}
    ping:
      summary: Are you here?
      description: After 25 s of silence.
      payload:
        type: object
        required: [type]
        properties:
          type: {const: ping}
    drain:
      summary: This node goes away
      description: The close follows. Obey retry_after_ms once.
      payload:
        type: object
        required: [type, retry_after_ms, reason]
        properties:
          type: {const: drain}
          retry_after_ms: {type: integer, minimum: 0, maximum: 60000}
          reason: {type: string}
    roomState:
      name: room
      summary: All that is in a room
      description: |
        `v` rises by exactly 1 with each `peer`, `left` and `pins`, and `n` with each `message`. Who
        finds a gap sends `join` and gets this again. After the server has begun anew both go on at a
        later number, which stands here.
      payload:
        type: object
        required: [type, room, event, v, n, name, role, until, capacity, peers, absent, pins, messages]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: state}
          v: {type: integer}
          n: {type: integer, description: Of the last message}
          name: {type: string}
          role: {enum: [owner, member, guest], description: My own}
          until: {type: integer}
          capacity: {type: integer}
          keep: {const: true, description: Messages and members' last positions are stored}
          kind: {type: string, description: Of the application's actor in the room}
          peers: {type: array, description: 'Who is there, with oneself', items: {$ref: '#/components/schemas/roomPeer'}}
          absent: {type: array, description: "People who belong to the room but are offline; with `keep`, members have their last position. A room lists 2,000 people at most. A change that no `peer` or `left` tells causes an `absent` event, or without `absent_events` a new `state`: at once if a position is withdrawn, and otherwise at most every 10 s", items: {$ref: '#/components/schemas/roomPeer'}}
          hidden: {const: true, description: My position is turned off in this room}
          pins: {type: array, items: {$ref: '#/components/schemas/pin'}}
          messages: {type: array, description: 'The last 100, 256 KiB at most, oldest first', items: {$ref: '#/components/schemas/message'}}
    roomPeer:
      name: room
      summary: Somebody is there who was not, or has another role
      payload:
        type: object
        required: [type, room, event, v, peer]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: peer}
          v: {type: integer}
          peer: {$ref: '#/components/schemas/roomPeer'}
    roomLeft:
      name: room
      summary: Somebody is there no more
      description: |
        `offline` only when they did not come back within the grace; `absent` is then their entry in
        that list, until a `peer` names them. The other reasons also remove a person who is absent.
      payload:
        type: object
        required: [type, room, event, v, user, reason]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: left}
          v: {type: integer}
          user: {$ref: '#/components/schemas/peer'}
          reason: {enum: [left, offline, kicked]}
          absent: {$ref: '#/components/schemas/roomPeer'}
    roomAbsent:
      name: room
      summary: An absent member has changed
      description: |
        Only with `absent_events` in `connect`. The entry replaces that user's entry in `absent`, or adds
        one; an entry without `lat` has no position. The event does not change `v`, because members show
        different positions to different peers. `left` and `peer` remove an entry.
      payload:
        type: object
        required: [type, room, event, absent]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: absent}
          absent: {$ref: '#/components/schemas/roomPeer'}
    roomPositions:
      name: room
      summary: Where peers are now
      description: |
        State, not events: the newest of each who moved. What a peer shows is at most what they share
        with everyone, and with a friend to whom they show less, that.
      payload:
        type: object
        required: [type, room, event, peers]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: positions}
          peers: {type: array, items: {$ref: '#/components/schemas/roomPosition'}}
    roomMessage:
      name: room
      summary: Somebody has written
      description: |
        To all, the writer too.
      payload:
        type: object
        required: [type, room, event, n, user, ts]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: message}
          n: {type: integer}
          user: {$ref: '#/components/schemas/peer'}
          name: {type: string, description: Set if the author is a guest}
          ts: {type: integer}
          text: {type: string}
          data: {description: As it was sent}
    roomSignalled:
      name: room
      summary: A peer passes something on to me
      payload:
        type: object
        required: [type, room, event, user, data]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: signal}
          user: {$ref: '#/components/schemas/peer'}
          data: {description: As it was sent}
    roomPins:
      name: room
      summary: The points of a room have changed
      payload:
        type: object
        required: [type, room, event, v, pins]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: pins}
          v: {type: integer}
          pins: {type: array, items: {$ref: '#/components/schemas/pin'}}
    roomMoved:
      name: room
      summary: A room was taken over by another node, or restarted
      description: '`state` follows; it has the earlier messages only in a room with `keep`. The jump in `v` is not a gap; clients need to do nothing.'
      payload:
        type: object
        required: [type, room, event, v]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: moved}
          v: {type: integer}
    roomEnding:
      name: room
      summary: A room ends in 5 minutes
      payload:
        type: object
        required: [type, room, event, until]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: ending}
          until: {type: integer}
    roomClosed:
      name: room
      summary: I am in a room no more
      payload:
        type: object
        required: [type, room, event, reason]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: closed}
          reason: {enum: [closed, ended, kicked]}
  schemas:
    choiceKey:
      type: string
      minLength: 1
      maxLength: 64
      examples: ['k7Qp#3']
      description: |
        A repeat of the choice with this key changes nothing, for 30 days. Keys of the form CLIENT#NUMBER
        also order the choices of one client.
    choiceAge:
      type: number
      minimum: 0
      examples: [23000]
      description: |
        Milliseconds since the user made the choice. It gets `conflict` if the user has since chosen otherwise, or
        if it would reveal more than the current setting. A timed share that has ended meanwhile gets `ok`.
        In both cases, friends are not told of the visits in the fixes that waited behind it.
    choiceAwaited:
      type: boolean
      examples: [true]
      description: The user still waits for the result, so the choice may reveal more despite `age_ms`
    more:
      type: boolean
      examples: [false]
      description: The device has newer fixes to send, so none of this message is shown as its position
    askedPing:
      type: number
      exclusiveMinimum: 0
      examples: [300]
      description: Seconds of silence before a `ping`, instead of 25. The server grants from 1 to `gateway.max_ping`, and states the result in `config.ping_s`
    ackDelay:
      type: number
      minimum: 0
      maximum: 30000
      default: 0
      description: |
        Milliseconds for which the `ack` of a single fix may wait. Up to a second of it is spent on a
        longer group commit, except for a connection's first fix, a fix with `more`, and during the
        user's SOS. Any further message, such as a `pong`, ends that wait. For the rest of the time the ack
        waits to share a packet with the next message. The ack of a second fix, or of several, does not wait.
      examples: [1000]
    id:
      type: string
      maxLength: 64
      description: Made by the client; its answer has the same
      examples: [q1]
    user:
      type: string
      pattern: '^(?!guest~|s~)[A-Za-z0-9._~@|+:=''-]{1,128}$'
      examples: [bob, 'auth0|5f7c8ec7']
    stranger:
      type: string
      pattern: '^s~[A-Za-z0-9_-]{16}$'
      description: Somebody whom I am shown as a stranger. It is another one for each viewer, and after a day
      examples: [s~k3VvQ0m1x2Yb7RtA]
    someone:
      type: object
      required: [id, bucket, seen]
      properties:
        id: {$ref: '#/components/schemas/stranger'}
        name: {type: string, maxLength: 64, description: Absent = they have not said one}
        card: {type: object, description: Their card. Treat its content as untrusted text}
        bucket: {enum: ['<1', 1-2, 2-5, '<5', 5-8], description: 'Kilometres between my cell and theirs; with 4 km cells, <5 or 5-8'}
        seen: {enum: [10m, 1h, today], description: Within what time they last reported}
    fix:
      type: object
      required: [lat, lng, seq]
      properties: *fixProperties
    config:
      type: object
      required: [radius_m, exit_radius_m, fix_s, stale_s, ping_s, max_frame_bytes]
      properties:
        radius_m: {type: number, description: A friend within it enters the view}
        exit_radius_m: {type: number, description: A friend beyond it leaves the view}
        fix_s: {type: number, description: Seconds between fixes}
        stale_s: {type: number, description: Seconds without a report after which a friend disappears}
        ping_s: {type: number, description: Seconds of silence before a ping}
        max_frame_bytes: {type: integer}
        far: {const: true, description: Absent = friends are visible only within the radius}
        strangers: {const: true, description: Absent = this node does not serve `strangers`}
        cell_m: {type: integer, description: 'The side of a cell for strangers, in metres; absent = 1000'}
    name: {type: string, maxLength: 64, description: Absent = none; show the id}
    color: {type: string, pattern: '^#[0-9a-f]{6}$', description: Absent = none; choose one}
    card:
      type: object
      required: [user]
      properties:
        user: {$ref: '#/components/schemas/user'}
        name: {$ref: '#/components/schemas/name'}
        color: {$ref: '#/components/schemas/color'}
    share:
      type: object
      description: How I share, with everyone or with one friend. Both hold, and the less revealing wins.
      required: [mode]
      properties:
        mode: {enum: [exact, area, none]}
        until: {type: integer, description: When it ends; absent = it does not}
        then: {enum: [exact, area, none], description: 'The mode from until on; of none without an end, what was shared before it, where absent = exact'}
    myFriend:
      type: object
      required: [user]
      properties:
        user: {$ref: '#/components/schemas/user'}
        share: {$ref: '#/components/schemas/share'}
        removed: {const: true, description: No longer a friend; then there is no share}
    person:
      type: object
      required: [user]
      properties:
        user: {$ref: '#/components/schemas/user'}
        stranger: {const: true, description: I know them only by a greeting}
        name: {type: string, description: The stranger's alias}
        text: {type: string, description: The text of the greeting; only in requests}
        removed: {const: true, description: No longer in this list}
    near:
      type: object
      required: [user, lat, lng, ts, state, precision, distance_m, bearing_deg]
      properties:
        user: {$ref: '#/components/schemas/user'}
        lat: {type: number}
        lng: {type: number}
        ts: {type: integer, description: 'Of the fix; of an area in steps of five minutes'}
        acc: {type: number}
        speed: {type: number}
        heading: {type: number}
        battery: {type: number}
        state: {enum: [live, idle]}
        precision: {enum: [exact, area], description: 'area: lat and lng are the middle of about a square kilometre, and all that is said here changes every five minutes at most'}
        distance_m: {type: number}
        bearing_deg: {type: number}
        entered: {const: true, description: Only on the transition}
    far:
      type: object
      required: [user, lat, lng, ts, state, precision, error_m]
      properties:
        user: {$ref: '#/components/schemas/user'}
        lat: {type: number}
        lng: {type: number}
        ts: {type: integer, description: 'Of the fix; of an area in steps of five minutes'}
        acc: {type: number, description: 'An area has it only if it exceeds 1000, rounded up to whole kilometres'}
        speed: {type: number}
        heading: {type: number}
        battery: {type: number}
        state: {enum: [live, idle, offline], description: 'offline: the last known position; all fields describe the fix at ts'}
        precision: {enum: [exact, area], description: 'An area changes every five minutes at most, as in `friends`'}
        distance_m: {type: number, description: 'Absent, as is bearing_deg, if the viewer has no position. Sent again when the viewer has moved by 1 % of it'}
        bearing_deg: {type: number}
        error_m: {type: number, description: 'Upper bound of the distance to the position last shared: 500 m or 5 % of distance_m, whichever is more, and at least acc plus the radius of an area. Travel since ts is not included'}
    farGone:
      type: object
      required: [user, reason]
      properties:
        user: {$ref: '#/components/schemas/user'}
        reason: {enum: [near, stale, offline, hidden, unfriended], description: 'near: the friend is now in `friends`. stale: also the expiry of a last known position'}
    gone:
      type: object
      required: [user, reason]
      properties:
        user: {$ref: '#/components/schemas/user'}
        reason: {enum: [away, stale, offline, hidden, unfriended]}
    room:
      type: string
      pattern: '^[A-Za-z0-9._~@-]{1,64}$'
      examples: [ride]
    peer:
      type: string
      description: Somebody in a room, a user or a guest. The room's actor sends as its kind with a leading number sign.
      pattern: '^#?[A-Za-z0-9._~@|+:=''-]{1,128}$'
      examples: [bob, 'guest~k3wj5qtchyi7']
    roomPeer:
      type: object
      description: Without lat and lng it is not known where they are, or they do not show it.
      required: [user, role]
      properties:
        user: {$ref: '#/components/schemas/peer'}
        name: {type: string, description: Absent = none}
        role: {enum: [owner, member, guest]}
        lat: {type: number}
        lng: {type: number}
        ts: {type: integer}
        acc: {type: number}
        speed: {type: number}
        heading: {type: number}
        battery: {type: number}
        state: {enum: [live, idle]}
        precision: {enum: [exact, area]}
    roomPosition:
      type: object
      required: [user]
      properties:
        user: {$ref: '#/components/schemas/peer'}
        hidden: {const: true, description: They do not show where they are; then there is nothing else}
        lat: {type: number}
        lng: {type: number}
        ts: {type: integer}
        acc: {type: number}
        speed: {type: number}
        heading: {type: number}
        battery: {type: number}
        state: {enum: [live, idle]}
        precision: {enum: [exact, area]}
    pin:
      type: object
      required: [key, lat, lng]
      properties:
        key: {type: string}
        lat: {type: number}
        lng: {type: number}
        name: {type: string}
    message:
      type: object
      required: [n, user, ts]
      properties:
        n: {type: integer}
        user: {$ref: '#/components/schemas/peer'}
        name: {type: string, description: Set if the author is a guest}
        ts: {type: integer}
        text: {type: string}
        data: {description: As it was sent}
x-close-codes:
  # 4000-4099: do not retry as is. 4100-4199: retry with backoff. 4200-4299: retry at once.
  '1000': normal
  '1002': broken_framing
  '1007': bad_utf8
  '1009': too_big
  '4000': bad_request
  '4001': unauthorized
  '4002': token_expired
  '4003': replaced
  '4004': connect_timeout
  '4005': rate_limited
  '4100': draining
  '4101': slow
  '4102': no_pong
  '4103': internal
  '4104': overloaded
  '4200': moved
