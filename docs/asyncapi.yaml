asyncapi: 3.0.0
info:
  title: Kith WebSocket
  version: 1.0.0
  license:
    name: Apache-2.0
    url: https://www.apache.org/licenses/LICENSE-2.0
  description: |
    Live positions among friends. Each text frame is one JSON object with `type`.

    Times are in Unix milliseconds, distances and accuracies in metres, speeds in m/s, angles in degrees, and
    positions in WGS84 decimal degrees. Unknown fields are ignored. An unknown `type` gets an `error`. Optional fields
    may be null.

    The client must send `connect` within 10 s. If a request has an `id`, the response repeats it; the response is
    `ok`, `error` or a message that is specific to the request. An `error` does not close the connection.
    `x-close-codes` lists the close codes, and says whether to reconnect. Clients should back off with full jitter,
    from 500 ms to 20 s, and reset the delay after 60 s of connection.

    The HTTP API is described in openapi.json.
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
              description: Optional.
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
      link: {$ref: '#/components/messages/link'}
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
      allowed: {$ref: '#/components/messages/allowed'}
      expiring: {$ref: '#/components/messages/expiring'}
      ping: {$ref: '#/components/messages/ping'}
      drain: {$ref: '#/components/messages/drain'}
      roomState: {$ref: '#/components/messages/roomState'}
      roomPeer: {$ref: '#/components/messages/roomPeer'}
      roomLeft: {$ref: '#/components/messages/roomLeft'}
      roomAbsent: {$ref: '#/components/messages/roomAbsent'}
      roomRetracted: {$ref: '#/components/messages/roomRetracted'}
      roomEdited: {$ref: '#/components/messages/roomEdited'}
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
      - {$ref: '#/channels/socket/messages/link'}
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
      - {$ref: '#/channels/socket/messages/allowed'}
      - {$ref: '#/channels/socket/messages/expiring'}
      - {$ref: '#/channels/socket/messages/ping'}
      - {$ref: '#/channels/socket/messages/drain'}
      - {$ref: '#/channels/socket/messages/roomState'}
      - {$ref: '#/channels/socket/messages/roomPeer'}
      - {$ref: '#/channels/socket/messages/roomLeft'}
      - {$ref: '#/channels/socket/messages/roomAbsent'}
      - {$ref: '#/channels/socket/messages/roomRetracted'}
      - {$ref: '#/channels/socket/messages/roomEdited'}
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
      summary: Authenticate; the first message of a connection
      description: Answered by `connected`, then by a full `friends` as soon as the user has a fix.
      examples:
        - payload: {"type": "connect", "token": "eyJhbGciOiJIUzI1NiJ9.e30.c2ln", "device": "phone"}
      payload:
        type: object
        required: [type, token]
        properties:
          type: {const: connect}
          id: {$ref: '#/components/schemas/id'}
          token: {type: string, description: 'A user token: a JWT with sub and exp. Or a browser key (kb_…), whose revocation closes the connection with 4001', examples: [eyJhbGciOiJIUzI1NiJ9.e30.c2ln]}
          device: {type: string, minLength: 1, maxLength: 64, default: default, description: No control characters. A second connection with the same user and device closes the first, examples: [phone]}
          radius_m: {type: number, minimum: 100, description: 'Metres within which friends are shown, for as long as this connection is open', examples: [5000]}
          self: {type: boolean, default: false, description: 'Send `self` messages', examples: [true]}
          allowed: {type: boolean, default: false, description: 'Send `allowed` messages', examples: [true]}
          absent_events: {type: boolean, default: false, description: 'Send a room event `absent` for a changed absent member, instead of a new `state`. A guest can set it too', examples: [true]}
          short_events: {type: boolean, default: false, description: 'Send the room events `retracted` and `edited` instead of a new `state`, which is large in a large room. A guest can set it too', examples: [true]}
          rooms: {type: boolean, default: false, description: 'Enter all rooms that the user belongs to, even after the offline grace; a `state` of each follows', examples: [true]}
          ack_delay_ms: {$ref: '#/components/schemas/ackDelay'}
          ping_s: {$ref: '#/components/schemas/askedPing'}
          view: {type: boolean, default: true, examples: [false], description: 'With false, the connection starts in the background; see `view`'}
    connectGuest:
      name: connect
      summary: 'Join a room as a guest, with an invite instead of an account'
      description: |
        Answered by `connected` with the room and a token, then by the room's `state`. To return as the same guest,
        send that token in an ordinary `connect`. A refused invite closes the connection with 4001. A guest may send
        positions, which are not stored, and exists only in that room.
        The secret of a follow link begins with `kl_`, and needs no name. Its viewer gets the room events
        `state`, `positions` and `closed`, about the sharer alone. Only `pong`, `view` and a `join` of that room are accepted.
      examples:
        - payload: {"type": "connect", "invite": "K3WJ5QTCHYI7DOZM2VBN6XARSE", "name": "Sam"}
      payload:
        type: object
        required: [type, invite]
        properties:
          type: {const: connect}
          id: {$ref: '#/components/schemas/id'}
          invite: {type: string, examples: [K3WJ5QTCHYI7DOZM2VBN6XARSE]}
          name: {type: string, maxLength: 64, description: The guest's display name, examples: [Sam]}
          device: {type: string, minLength: 1, maxLength: 64, default: default, examples: [phone]}
          radius_m: {type: number, minimum: 100, examples: [5000]}
          self: {type: boolean, default: false, examples: [true]}
          allowed: {type: boolean, default: false, description: A viewer of a follow link gets none, examples: [true]}
          ack_delay_ms: {$ref: '#/components/schemas/ackDelay'}
          ping_s: {$ref: '#/components/schemas/askedPing'}
          view: {type: boolean, default: true, examples: [false], description: 'With false, the connection starts in the background; see `view`'}
    fix:
      summary: Report a position
      description: Answered by `ack` once it is durable, or by an `error` with its seq.
      examples:
        - payload: {"type": "fix", "seq": 7, "lat": 51.5, "lng": -0.12, "ts": 1799999990000, "acc": 12}
      payload:
        type: object
        required: [type, lat, lng, seq]
        properties: &fixProperties
          type: {const: fix}
          id: {$ref: '#/components/schemas/id'}
          lat: {type: number, minimum: -90, maximum: 90, examples: [51.5]}
          lng: {type: number, minimum: -180, maximum: 180, examples: [-0.12]}
          seq: {type: integer, minimum: 0, maximum: 9007199254740991, description: Increases with each fix of a device, examples: [7]}
          ts: {type: integer, description: 'Unix milliseconds, or a string in RFC 3339 with an offset. By default the server''s time. Without it, a resent fix is stored twice', examples: [1799999990000]}
          acc: {type: number, description: 'Accuracy: the radius that contains the device with 68 % probability', examples: [12]}
          alt: {type: number, examples: [40]}
          speed: {type: number, examples: [1.5]}
          heading: {type: number, examples: [270]}
          battery: {type: number, minimum: 0, maximum: 1, examples: [0.87]}
          mock: {type: boolean, description: The position was simulated or set by hand, examples: [false]}
          more: {$ref: '#/components/schemas/more'}
    fixes:
      summary: Report the positions that were queued while offline
      description: 'The fixes may be in any order. One `ack` covers all accepted fixes, and each refused fix gets an `error`.'
      examples:
        - payload: {"type": "fixes", "fixes": [{"seq": 8, "lat": 51.5, "lng": -0.12, "ts": 1799999960000},{"seq": 9, "lat": 51.501, "lng": -0.12, "ts": 1799999990000}]}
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
      summary: Report that the device has not moved
      description: >-
        Keeps the user present without a position. Acknowledged if it has a seq. After a
        `connected` with another `session`, add the fields of the last fix, with its own `ts`: the server
        may not know that position. They are not stored in history.
      examples:
        - payload: {"type": "still"}
        - summary: The first of a new session
          payload: {"type": "still", "lat": 51.5, "lng": -0.12, "ts": 1799999990000, "acc": 12}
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
      summary: Set the radius of the view
      description: Answered by `ok`, then by `friends`.
      examples:
        - payload: {"type": "radius", "id": "q1", "radius_m": 2000}
      payload:
        type: object
        required: [type, radius_m]
        properties:
          type: {const: radius}
          id: {$ref: '#/components/schemas/id'}
          radius_m: {type: number, minimum: 100, description: Applies while this connection is open, examples: [2000]}
    friend:
      summary: Change a friendship or a block
      description: |
        Answered by `ok`. `remove` and `unblock` succeed even if `user` does not exist. The rate limit is one per 6 s,
        with a burst of 100. With `auth.client_friends: false`, `request` and `accept` get `forbidden`.
        `user` may be the id of a received greeting: `request` then only accepts, and `block` blocks its sender as a stranger.
      examples:
        - summary: Ask for a friendship
          payload: {"type": "friend", "id": "q1", "op": "request", "user": "bob"}
        - summary: Block a user
          payload: {"type": "friend", "id": "q2", "op": "block", "user": "bob", "key": "k7Qp#1", "age_ms": 0}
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
      summary: Greet or block a stranger
      description: |
        A `request` is a greeting; see `POST /v1/strangers/{id}/greet`. Answered by `ok`. If it is accepted, each of
        the two shares `area` with the other, by default until their own opt-in ends.
        With `auth.client_friends: false`, a greeting causes the webhook `stranger.greeted`, but no friend request.
      examples:
        - payload: {"type": "friend", "id": "q1", "op": "request", "stranger": "s~k3VvQ0m1x2Yb7RtA", "text": "Hello"}
      payload:
        type: object
        required: [type, op, stranger]
        properties:
          type: {const: friend}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          op: {enum: [request, block], description: A block also applies to the stranger's later ids, examples: [request]}
          stranger:
            description: 'An id that the user was shown within 48 hours, or the id of a greeting'
            anyOf: [{$ref: '#/components/schemas/stranger'}, {$ref: '#/components/schemas/user'}]
            examples: [s~k3VvQ0m1x2Yb7RtA]
          text: {type: string, maxLength: 280, description: The text of a greeting, examples: [Hello]}
    share:
      summary: Set the precision with which the user is shown
      description: 'Without `user`, it sets the share with everyone. Answered by `ok`, or by `not_found` if the two are not friends. A restriction then still applies if they become friends.'
      examples:
        - summary: Hide from everyone
          payload: {"type": "share", "id": "q1", "mode": "none", "key": "k7Qp#2", "age_ms": 0}
        - summary: End the hide
          payload: {"type": "share", "id": "q2", "mode": "exact"}
        - summary: Show one friend only the area, for a time
          payload: {"type": "share", "id": "q3", "user": "bob", "mode": "area", "until": 1900000000000, "then": "exact", "key": "k7Qp#3", "age_ms": 0}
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
          until: {type: integer, description: The end of the share; absent = no end, examples: [1900000000000]}
          then: {enum: [exact, area, none], description: 'The mode after `until`. By default, exact and area end in none, and none ends in the previous mode', examples: [area]}
    far:
      summary: Start or stop watching friends beyond the radius
      description: |
        Answered by `ok` and then a full `far`, which is empty for `on: false`. It ends with
        the connection. Without `config.far` in `connected`, the answer is `unavailable`.
      examples:
        - payload: {"type": "far", "id": "q1", "on": true}
      payload:
        type: object
        required: [type, 'on']
        properties:
          type: {const: far}
          id: {$ref: '#/components/schemas/id'}
          'on': {type: boolean, examples: [true]}
    sos:
      summary: Start or end the user's SOS
      description: |
        Answered by `ok` with `friends` and, at a start, `reachable`. The SOS follows this device, and outlasts
        the connection. Starting one that is on notifies friends again, at most once a minute.
        Starting is limited to once every 6 s with a burst of 10, together with POST /v1/me/sos;
        that limit does not apply to ending. Room guests get `forbidden`.
      examples:
        - summary: Start it
          payload: {"type": "sos", "id": "q1", "on": true, "key": "k7Qp#4", "age_ms": 0}
        - summary: End it
          payload: {"type": "sos", "id": "q2", "on": false}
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
    link:
      summary: End a follow link
      description: |
        Answered by `ok`, or by `not_found` if the user has no such active link. A repeat with the same `key` gets `ok`.
        Room guests get `forbidden`.
      examples:
        - payload: {"type": "link", "id": "q1", "op": "end", "link": "5f0c2a9e41d7b3860c1e9a7d42f6b8a3", "key": "k7Qp#5", "age_ms": 0}
      payload:
        type: object
        required: [type, op, link]
        properties:
          type: {const: link}
          id: {$ref: '#/components/schemas/id'}
          key: {$ref: '#/components/schemas/choiceKey'}
          age_ms: {$ref: '#/components/schemas/choiceAge'}
          awaited: {$ref: '#/components/schemas/choiceAwaited'}
          op: {const: end}
          link: {type: string, description: The link's id, examples: [5f0c2a9e41d7b3860c1e9a7d42f6b8a3]}
    lead:
      summary: Make this the device whose position counts
      description: |
        Answered by `ok`. Send it when the user asks for it, since a device at rest does not otherwise
        replace another. If the device's last report is older than the position, its next report counts.
        It has no effect during an SOS, and causes no arrival or departure.
      examples:
        - payload: {"type": "lead", "id": "q1"}
      payload:
        type: object
        required: [type]
        properties:
          type: {const: lead}
          id: {$ref: '#/components/schemas/id'}
    view:
      summary: Turn position updates on or off for this connection
      description: |
        Answered by `ok`. `on: false` stops `friends`, `far`, `strangers` and rooms' `positions` on this
        connection. Everything else still arrives, and the user stays visible. `on: true` is followed by the
        full state of each: for a room, its `state`. Friends cannot tell whether a view is on.
      examples:
        - payload: {"type": "view", "id": "q1", "on": false}
      payload:
        type: object
        required: [type, on]
        properties:
          type: {const: view}
          id: {$ref: '#/components/schemas/id'}
          on: {type: boolean, examples: [false]}
    strangers:
      summary: 'Opt in to strangers, or opt out'
      description: |
        Answered by `ok` with the end of the opt-in, and then by `strangers`. The opt-in survives reconnects. If the
        feature is turned off, the answer is `unavailable`.
      examples:
        - summary: Opt in for two hours
          payload: {"type": "strangers", "id": "q1", "on": true, "for_s": 7200, "name": "Kim"}
        - summary: Opt out
          payload: {"type": "strangers", "id": "q2", "on": false, "key": "k7Qp#5", "age_ms": 0}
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
          name: {type: string, maxLength: 64, description: The alias that strangers see. Absent = unchanged; initially there is none, examples: [Kim]}
          card: {type: object, description: 'Up to 512 bytes that strangers see with the name. {} removes it; absent = as before during an opt-in', examples: [{text: Hello}]}
          linger: {type: boolean, description: 'Stay listed at the last cell while offline. Absent = as before during an opt-in', examples: [false]}
          end_matches: {type: boolean, default: false, description: 'Only in an opt-out. Also sets the share with each match to none', examples: [false]}
          pool: {type: string, maxLength: 64, description: "Only its members see each other; the token's kith_pools must list it. Absent = the last pool, for up to a day after that opt-in ended; if the token does not list that pool, forbidden until ten minutes after the end. Without a last pool, a new opt-in is forbidden for a member of pools, and public for others. An empty string leaves the pool, and drops the name and card unless they are given", examples: ['']}
    roomCreate:
      name: room
      summary: Create a room
      description: Answered by `ok` with the room, then by its `state`. A user owns at most 20 rooms, and is in at most 20.
      examples:
        - payload: {"type": "room", "id": "q1", "op": "create", "room": "ride", "name": "Sunday ride"}
      payload:
        type: object
        required: [type, op]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: create}
          room: {type: string, pattern: '^[A-Za-z0-9._~@-]{1,64}$', description: Absent = the server generates an unguessable id, examples: [ride]}
          name: {type: string, maxLength: 64, examples: [Sunday ride]}
          open: {type: boolean, default: false, description: Anyone who knows the id may join, examples: [true]}
          keep: {type: boolean, default: false, description: "Store the last 100 messages and each member's last position until the room ends", examples: [true]}
          capacity: {type: integer, minimum: 2, maximum: 1000, default: 100, description: The maximum number of peers, examples: [20]}
          until: {type: integer, description: 'When it ends; absent = in 24 hours, at most 30 days ahead', examples: [1900000000000]}
    roomJoin:
      name: room
      summary: 'Enter a room, or request its state again'
      description: 'Needs `room`, `invite` or both. Answered by `ok`, which names the room, then by `state`. Send it with `rooms` after a gap in `v` or `n`, and after being offline for longer than the grace period. Without `rooms`, it turns on the position of an owner whose room a scoped key has created.'
      examples:
        - payload: {"type": "room", "id": "q1", "op": "join", "room": "ride", "invite": "K3WJ5QTCHYI7DOZM2VBN6XARSE"}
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
          rooms: {type: boolean, description: 'The user has not asked for this join. Like `rooms` in `connect`, it enters only a room that the user belongs to, and does not turn the position on', examples: [true]}
    roomLeave:
      name: room
      summary: Leave a room, with all devices
      description: 'If the owner leaves, the longest-standing member becomes the owner.'
      examples:
        - payload: {"type": "room", "id": "q1", "op": "leave", "room": "ride", "key": "k7Qp#6", "age_ms": 0}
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
      summary: Show or hide the user's position in a room
      description: 'The setting lasts until it is changed, even across connections.'
      examples:
        - payload: {"type": "room", "id": "q1", "op": "position", "room": "ride", "on": false, "key": "k7Qp#7", "age_ms": 0}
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
      summary: Send a message to everyone in a room
      description: Text, data or both. Answered by `ok` with the message's `n`, then by the message. With `keep`, the message is durable by then.
      examples:
        - payload: {"type": "room", "id": "q1", "op": "send", "room": "ride", "key": "m7", "text": "At the bridge"}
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
      summary: 'Send data to one peer, or to the room''s actor'
      description: For the signalling of a call, for instance. `not_found` if the peer has left. By default 10 per second, burst 300; each 2 KiB counts as one.
      examples:
        - payload: {"type": "room", "id": "q1", "op": "signal", "room": "ride", "to": "bob", "data": {"sdp": "v=0"}}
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
      summary: Create an invite
      description: Answered by `ok` with the invite and a url that opens the map page in the room. With `until` or `uses`, the url does not contain the room's id. Members only.
      examples:
        - payload: {"type": "room", "id": "q1", "op": "invite", "room": "ride", "role": "member", "uses": 5}
      payload:
        type: object
        required: [type, op, room]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: invite}
          room: {$ref: '#/components/schemas/room'}
          role: {enum: [guest, member], default: guest, description: The role of users who join a private room with this invite, examples: [guest]}
          until: {type: integer, description: 'Absent = until the room ends', examples: [1900000000000]}
          uses: {type: integer, minimum: 1, description: Absent = unlimited, examples: [5]}
    roomPin:
      name: room
      summary: Set a pin in a room
      description: 'A pin marks a point, such as where to meet. It replaces the pin with the same key. A room has at most 20. Members only.'
      examples:
        - payload: {"type": "room", "id": "q1", "op": "pin", "room": "ride", "key": "meet", "lat": 51.5, "lng": -0.12, "name": "Meet here"}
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
      summary: Remove a pin from a room
      examples:
        - payload: {"type": "room", "id": "q1", "op": "pin", "room": "ride", "key": "meet"}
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
      examples:
        - payload: {"type": "room", "id": "q1", "op": "revoke", "room": "ride"}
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
      summary: Remove a person from a room
      description: The owner only. The person may also be offline or have left. All invites are revoked, and the person returns only by one that is made later. Their messages are removed; if there were any, the peers get a new state, or `retracted`. Those who are in the room only through the person's invites are removed too, but are not banned and keep their messages.
      examples:
        - payload: {"type": "room", "id": "q1", "op": "kick", "room": "ride", "user": "bob"}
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
      summary: Close a room
      description: The owner only. The room's stored data is deleted.
      examples:
        - payload: {"type": "room", "id": "q1", "op": "close", "room": "ride"}
      payload:
        type: object
        required: [type, op, room]
        properties:
          type: {const: room}
          id: {$ref: '#/components/schemas/id'}
          op: {const: close}
          room: {$ref: '#/components/schemas/room'}
    token:
      summary: Renew the token
      description: 'The token must belong to the same user. The connection then outlasts the previous token. Answered by `ok`.'
      examples:
        - payload: {"type": "token", "id": "q1", "token": "eyJhbGciOiJIUzI1NiJ9.e30.c2ln"}
      payload:
        type: object
        required: [type, token]
        properties:
          type: {const: token}
          id: {$ref: '#/components/schemas/id'}
          token: {type: string, examples: [eyJhbGciOiJIUzI1NiJ9.e30.c2ln]}
    pong:
      summary: Answer a ping
      description: 'Send it within 8 s of a `ping`. Any other message also counts as an answer.'
      examples:
        - payload: {"type": "pong"}
      payload:
        type: object
        required: [type]
        properties:
          type: {const: pong}
    connected:
      summary: The connection is authenticated
      examples:
        - payload: {"type": "connected", "user": "alice", "node": "n1", "session": 3, "now": 1799999990000, "share": {"mode": "exact"}, "config": {"radius_m": 8047, "exit_radius_m": 8449, "fix_s": 30, "stale_s": 600, "ping_s": 25, "max_frame_bytes": 65536}}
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
          room: {type: string, description: 'For a guest, the room'}
          token: {type: string, description: 'For a guest, the token with which to reconnect'}
          config: {$ref: '#/components/schemas/config'}
    friends:
      summary: Changes of the view
      description: |
        A slow client gets the latest state of each friend, never a backlog. A large change is split into several
        frames. If it replaces the view, only its first frame has `full: true`.
        A report that leaves the user without a position, such as an outdated fix, is answered by an empty view.
      examples:
        - payload: {"type": "friends", "v": 2, "full": false, "near": [{"user": "bob", "lat": 51.5, "lng": -0.12, "ts": 1799999990000, "acc": 12, "state": "live", "precision": "exact", "distance_m": 594, "bearing_deg": 90, "entered": true}], "gone": [{"user": "carol", "reason": "away"}]}
      payload:
        type: object
        required: [type, v, full, near, gone]
        properties:
          type: {const: friends}
          v: {type: integer, description: Increases by at least 1 with each frame of a connection}
          full: {type: boolean, description: Replaces the previous list}
          near: {type: array, items: {$ref: '#/components/schemas/near'}}
          gone: {type: array, items: {$ref: '#/components/schemas/gone'}}
    me:
      summary: Changes of the user's settings and contacts
      description: |
        Sent to all of the user's devices after a change by the user, another user or the operator, and when a timed
        share ends. A slow client gets the latest state of each entry. `GET /v1/me` returns the full state. Call it
        once after connecting, and then reapply the `me` messages that arrived during the call.
      examples:
        - payload: {"type": "me", "share": {"mode": "none"}}
      payload:
        type: object
        required: [type]
        properties:
          type: {const: me}
          share: {$ref: '#/components/schemas/share'}
          name: {type: string, description: Empty = removed}
          color: {type: string, description: Empty = removed}
          links: {const: true, description: The user's follow links may have changed. GET /v1/me/links lists them}
          signed_in: {const: true, description: Another browser has signed in with a link from POST /v1/me/invites. GET /v1/me/devices lists it}
          introductions: {const: true, description: The friend requests that the user is offered may have changed. GET /v1/me/introductions lists them}
          greetings: {type: array, items: {type: string}, description: 'The ids of greetings that were added, changed or removed. GET /v1/me/greetings lists them'}
          friends: {type: array, items: {$ref: '#/components/schemas/myFriend'}}
          requests: {type: array, description: Unanswered incoming friend requests, items: {$ref: '#/components/schemas/person'}}
          asked: {type: array, description: Unanswered outgoing friend requests, items: {$ref: '#/components/schemas/person'}}
          blocked: {type: array, description: Blocked users, items: {$ref: '#/components/schemas/person'}}
    people:
      summary: Names and colours of other users
      description: |
        Sent before the first message that shows a person on this connection, and again when their name or colour
        changes. An entry replaces that person's previous one. A person without an entry has neither name nor colour, or is only in `asked` or `blocked`.
      examples:
        - payload: {"type": "people", "people": [{"user": "bob", "name": "Bob", "color": "#3b62c4"}]}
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
        an `acc` above 1000 leaves that unclear. With `presence.last_known` it also
        lists the last known positions of friends who are offline or stale, at any distance.
        It is conflated and split into frames like `friends`.
      examples:
        - payload: {"type": "far", "full": true, "far": [{"user": "bob", "lat": 51.5, "lng": -0.12, "ts": 1799999990000, "acc": 12, "state": "live", "precision": "exact", "distance_m": 84000, "bearing_deg": 90, "error_m": 4200}], "gone": []}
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
      summary: Changes of the list of strangers
      description: |
        Sent right after an opt-in, and again at `next`. It reveals no position more precisely than its cell. After an
        opt-out, the list is full and empty, and has neither `next` nor `until`.
      examples:
        - payload: {"type": "strangers", "v": 1, "full": true, "near": [{"id": "s~k3VvQ0m1x2Yb7RtA", "name": "Lee", "bucket": "<1", "seen": "10m"}], "gone": [], "min_people": 3, "next": 1800000000000, "until": 1800007190000, "status": "ok"}
      payload:
        type: object
        required: [type, v, full, near, gone, min_people, status]
        properties:
          type: {const: strangers}
          v: {type: integer, description: Increases by 1 with each frame of a connection}
          full: {type: boolean, description: Replaces the previous list}
          near: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/someone'}}
          gone: {type: array, items: {$ref: '#/components/schemas/stranger'}}
          min_people: {type: integer, description: A cell with fewer people is not shown}
          next: {type: integer, description: The time of the next update}
          until: {type: integer, description: The end of the opt-in}
          status:
            enum: [ok, 'off', no_fix, lingering, rough, hidden, limit, unavailable]
            description: 'The user''s own state: listed, not opted in, without a position, without a position but still listed in the last cell, with too inaccurate a position, hiding from everyone, or past the daily limit of cells. With unavailable, the server could not complete the list'
          cause:
            enum: [database, timeout, settings, unconfirmed]
            description: 'Why the list is unavailable: a read failed, a cell did not answer in time, or the nodes differ in the size of cells. With no_fix, unconfirmed asks for a second fix, at least 5 s after the first in a new cell'
          cell_m: {type: integer, description: 'The side of a cell in metres; absent = 1000'}
          name: {type: string, description: The user's own alias}
          card: {type: object, description: The user's own card}
          pool: {type: string, description: The user's pool}
          linger: {type: boolean, description: The user stays listed while offline}
    ack:
      summary: Fixes are durable
      examples:
        - payload: {"type": "ack", "seq": 7, "next_s": 30}
      payload:
        type: object
        required: [type, seq, next_s]
        properties:
          type: {const: ack}
          seq: {type: integer, description: 'Every fix of this device up to this one is durable or was refused with an error'}
          next_s: {type: number, description: Seconds until the server would like the next fix}
    ok:
      summary: A request succeeded
      examples:
        - payload: {"type": "ok", "id": "q1"}
      payload:
        type: object
        required: [type]
        properties:
          type: {const: ok}
          id: {$ref: '#/components/schemas/id'}
          room: {type: string, description: 'After create or join, the room''s id'}
          n: {type: integer, description: 'After send, the message''s number'}
          invite: {type: string, description: 'After invite, the invite'}
          url: {type: string, description: 'After invite, its link'}
          until: {type: integer, description: 'After `strangers`, the end of the opt-in'}
          friends: {type: integer, description: 'After `sos`, the number of friends who receive it'}
          reachable: {type: integer, description: 'After `sos`, how many of those friends are connected or have a subscription that is not failing'}
    error:
      summary: A request failed
      examples:
        - payload: {"type": "error", "id": "q1", "code": "bad_field", "field": "mode", "message": "mode must be exact, area or none.", "temporary": false}
      payload:
        type: object
        required: [type, code, message, temporary]
        properties:
          type: {const: error}
          code:
            enum: [bad_json, unknown_type, not_connected, unauthorized, forbidden, bad_field, bad_coordinate, bad_time, too_many, too_large, not_found, conflict, unavailable, internal]
          message: {type: string, description: 'A description for people; match on `code` instead'}
          field: {type: string, description: The invalid field}
          id: {$ref: '#/components/schemas/id'}
          seq: {type: integer, description: The sequence number of the refused fix}
          room: {type: string, description: 'With `too_many` after a `connect` with `rooms`: this room is full. Its `state` follows within 5 s of a seat becoming free'}
          temporary: {type: boolean, description: The same request may succeed later}
    request:
      summary: A friend request
      examples:
        - payload: {"type": "request", "user": "bob"}
      payload:
        type: object
        required: [type, user]
        properties:
          type: {const: request}
          user: {$ref: '#/components/schemas/user'}
          stranger: {const: true, description: 'The request is a stranger''s greeting, and `user` is the greeting''s id. Nothing names the sender until it is accepted'}
          name: {type: string, description: The stranger's alias}
          text: {type: string, description: The text of the greeting}
          via: {type: string, description: The user's friend who has introduced the sender}
    friendChanged:
      name: friend
      summary: A friendship began or ended
      examples:
        - payload: {"type": "friend", "user": "bob", "op": "accepted"}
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
      examples:
        - payload: {"type": "place", "user": "bob", "place": "home", "name": "Home", "event": "arrived", "ts": 1799999990000}
      payload:
        type: object
        required: [type, user, place, name, event, ts]
        properties:
          type: {const: place}
          user: {$ref: '#/components/schemas/user'}
          place: {type: string, description: The id of the place among those of its owner}
          name: {type: string, description: The name of the place}
          event: {enum: [arrived, left]}
          ts: {type: integer, description: The time of the first fix inside or outside the place}
    sosChanged:
      name: sos
      summary: An SOS started, moved or ended
      description: |
        Sent at any distance to friends with an `exact` or `area` share, and to the user's own
        devices. A message with `on: true` is repeated when the position changes, and replaces
        the previous one for that user. Every active SOS is sent after `connected`, so clear the
        list there; if they cannot be read, the connection is closed with 4104.
      examples:
        - payload: {"type": "sos", "user": "bob", "on": true, "ts": 1799999990000, "since": 1799999985000, "lat": 51.5, "lng": -0.12, "acc": 12, "precision": "exact"}
      payload:
        type: object
        required: [type, user, 'on', ts]
        properties:
          type: {const: sos}
          user: {$ref: '#/components/schemas/user'}
          'on': {type: boolean}
          ts: {type: integer, description: 'The time of the position, or without one the time of the change'}
          since: {type: integer, description: When it started; present if it is on}
          pressed: {type: integer, description: When it was last sent again}
          seen: {type: array, items: {$ref: '#/components/schemas/user'}, description: For its sender only; the friends who have seen it since it was last sent}
          lat: {type: number, description: Present if it is on and a position is known}
          lng: {type: number}
          acc: {type: number, description: Absent = unknown}
          precision: {enum: [exact, area], description: Present with lat and lng}
    offers:
      summary: The places that friends offer to the user have changed
      description: GET /v1/me/places lists them. It is not sent when an offer ends with its place or friendship.
      examples:
        - payload: {"type": "offers"}
      payload:
        type: object
        required: [type]
        properties:
          type: {const: offers}
    self:
      summary: 'The user''s own position, as the server has it'
      description: |
        Only if `connect` had `self: true`: once after `connected`, then when a report changes or
        renews the position. It comes from the user's leading device. It is exact, regardless of the
        user's shares. A slow reader gets the newest.
      examples:
        - payload: {"type": "self", "position": {"lat": 51.5, "lng": -0.12, "ts": 1799999990000, "state": "live", "device": "phone", "this_device": true, "mock": false, "until": 1800000590000}}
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
    allowed:
      summary: What the user allows others to see
      description: |
        Only if `connect` had `allowed: true`: once after `connected`, then whenever its content changes. Each message
        replaces the previous one, and a slow reader gets the newest. Each `mode` is the result of all the user's own rules.
        Other people's settings, presence and distance do not count, and neither do blocks of strangers.
        Exceptions beyond 100 come first, in messages with `more`, which have no other members.
      examples:
        - payload: {"type": "allowed", "friends": {"mode": "exact", "until": 1800003600000, "then": "area"}, "exceptions": [{"user": "bob", "mode": "area"}], "rooms": [{"room": "ride", "mode": "none"}], "links": [], "position": {"state": "current", "device": "phone", "this_device": true}}
      payload:
        type: object
        required: [type, exceptions]
        properties:
          type: {const: allowed}
          more: {type: boolean, description: These exceptions belong to the next `allowed` message without `more`}
          friends:
            type: object
            description: What a friend gets who is not among `exceptions`. For a guest, it is `none`
            required: [mode]
            properties:
              mode: {type: string, enum: [exact, area, none]}
              until: {type: integer, description: When the mode next changes by itself; absent = never}
              then: {type: string, enum: [exact, area, none], description: The mode from `until` on}
          exceptions:
            type: array
            description: 'The friends whose entry differs from `friends`, and the matches who get anything now or later'
            items:
              type: object
              required: [user, mode]
              properties:
                user: {type: string}
                mode: {type: string, enum: [exact, area, none]}
                until: {type: integer}
                then: {type: string, enum: [exact, area, none]}
                match: {type: boolean}
          rooms:
            type: array
            description: 'The rooms that the user belongs to. Single members get less if the user restricts or blocks them'
            items:
              type: object
              required: [room, mode]
              properties:
                room: {type: string}
                mode: {type: string, enum: [exact, area, none]}
                until: {type: integer}
                then: {type: string, enum: [exact, area, none]}
          links:
            type: array
            description: The user's follow links
            items:
              type: object
              required: [link, mode]
              properties:
                link: {type: string}
                mode: {type: string, enum: [exact, area, none]}
                until: {type: integer}
                then: {type: string, enum: [exact, area, none]}
          position:
            type: object
            required: [state]
            properties:
              state: {type: string, enum: [none, stale, withheld, current], description: '`withheld`: it is fresh, but somebody gets less of it than they are allowed'}
              device: {type: string, description: The leading device}
              this_device: {type: boolean, description: 'It is the device of this connection; absent with `none`'}
    expiring:
      summary: The token expires in 60 s
      description: 'Unless the client sends `token`, the connection closes with 4002 when the token expires. After a renewal, this message waits until half of the new token''s lifetime has passed.'
      examples:
        - payload: {"type": "expiring"}
      payload:
        type: object
        required: [type]
        properties:
          type: {const: expiring}
    ping:
      summary: A check that the client is alive
      description: 'Sent after `config.ping_s` seconds of silence. Answer with `pong`.'
      examples:
        - payload: {"type": "ping"}
      payload:
        type: object
        required: [type]
        properties:
          type: {const: ping}
    drain:
      summary: 'The node is busy, stopping, or moving the user'
      description: 'The connection closes next. Wait `retry_after_ms` before the first attempt to reconnect.'
      examples:
        - payload: {"type": "drain", "retry_after_ms": 500, "reason": "draining"}
      payload:
        type: object
        required: [type, retry_after_ms, reason]
        properties:
          type: {const: drain}
          retry_after_ms: {type: integer, minimum: 0, maximum: 60000}
          reason: {type: string}
    roomState:
      name: room
      summary: The full state of a room
      description: |
        `v` increases by exactly 1 with each `peer`, `left` and `pins` event, and `n` with each `message`. After a
        gap, send `join` to get a new `state`. When the room restarts or moves, both continue from the higher numbers
        in its new `state`.
      examples:
        - payload: {"type": "room", "room": "ride", "event": "state", "v": 1, "n": 0, "name": "Sunday ride", "role": "owner", "until": 1800086390000, "capacity": 100, "peers": [{"user": "alice", "role": "owner", "lat": 51.5, "lng": -0.12, "ts": 1799999990000, "acc": 12, "state": "live", "precision": "exact"}], "absent": [], "pins": [], "messages": []}
      payload:
        type: object
        required: [type, room, event, v, n, name, role, until, capacity, peers, absent, pins, messages]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: state}
          v: {type: integer}
          n: {type: integer, description: The number of the last message}
          name: {type: string}
          role: {enum: [owner, member, guest], description: The user's own role}
          until: {type: integer}
          capacity: {type: integer}
          keep: {const: true, description: Messages and members' last positions are stored}
          kind: {type: string, description: The kind of the application's actor in the room}
          peers: {type: array, description: 'The people who are online in the room, including the user', items: {$ref: '#/components/schemas/roomPeer'}}
          absent: {type: array, description: "People who belong to the room but are offline; with `keep`, members have their last position. A room lists 2,000 people at most. A change that no `peer` or `left` tells causes an `absent` event, or without `absent_events` a new `state`: at once if a position is withdrawn, and otherwise at most every 10 s", items: {$ref: '#/components/schemas/roomPeer'}}
          hidden: {const: true, description: The user's position is turned off in this room}
          pins: {type: array, items: {$ref: '#/components/schemas/pin'}}
          messages: {type: array, description: 'The last 100, 256 KiB at most, oldest first', items: {$ref: '#/components/schemas/message'}}
    roomPeer:
      name: room
      summary: 'A peer has entered, or has a new role'
      examples:
        - payload: {"type": "room", "room": "ride", "event": "peer", "v": 2, "peer": {"user": "bob", "role": "member"}}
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
      summary: A peer has left or gone offline
      description: |
        The reason `offline` means that the person did not return within the grace period. The field `absent` is then
        their entry in the room's list of absent people, until a `peer` event names them. The other reasons also
        remove an absent person.
      examples:
        - payload: {"type": "room", "room": "ride", "event": "left", "v": 3, "user": "bob", "reason": "left"}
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
      examples:
        - payload: {"type": "room", "room": "ride", "event": "absent", "absent": {"user": "bob", "role": "member"}}
      payload:
        type: object
        required: [type, room, event, absent]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: absent}
          absent: {$ref: '#/components/schemas/roomPeer'}
    roomRetracted:
      name: room
      summary: The messages of a kicked person are deleted
      description: |
        Only with `short_events` in `connect`. Remove every message of that user from the room. The event
        changes neither `v` nor `n`.
      examples:
        - payload: {"type": "room", "room": "ride", "event": "retracted", "user": "max"}
      payload:
        type: object
        required: [type, room, event, user]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: retracted}
          user: {$ref: '#/components/schemas/peer'}
    roomEdited:
      name: room
      summary: The name, end or capacity of a room has changed
      description: Only with `short_events` in `connect`. It has all three values, and changes neither `v` nor `n`.
      examples:
        - payload: {"type": "room", "room": "ride", "event": "edited", "name": "Sunday ride", "until": 1790086400000, "capacity": 20}
      payload:
        type: object
        required: [type, room, event, name, until, capacity]
        properties:
          type: {const: room}
          room: {type: string}
          event: {const: edited}
          name: {type: string}
          until: {type: integer}
          capacity: {type: integer}
    roomPositions:
      name: room
      summary: New positions of peers
      description: |
        The latest position of each peer who has moved. It is no more precise than the peer's share with everyone, or
        than their share with the viewer.
      examples:
        - payload: {"type": "room", "room": "ride", "event": "positions", "peers": [{"user": "bob", "lat": 51.5, "lng": -0.12, "ts": 1799999990000, "acc": 12, "state": "live", "precision": "exact"},{"user": "carol", "hidden": true}]}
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
      summary: A message in a room
      description: |
        Sent to all peers, including the author.
      examples:
        - payload: {"type": "room", "room": "ride", "event": "message", "n": 1, "user": "bob", "ts": 1799999990000, "text": "At the bridge"}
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
      summary: A signal from a peer
      examples:
        - payload: {"type": "room", "room": "ride", "event": "signal", "user": "bob", "data": {"sdp": "v=0"}}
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
      summary: The pins of a room have changed
      examples:
        - payload: {"type": "room", "room": "ride", "event": "pins", "v": 4, "pins": [{"key": "meet", "lat": 51.5, "lng": -0.12, "name": "Meet here"}]}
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
      examples:
        - payload: {"type": "room", "room": "ride", "event": "moved", "v": 4294967296}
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
      examples:
        - payload: {"type": "room", "room": "ride", "event": "ending", "until": 1800000290000}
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
      summary: 'The room has ended, or the user was removed from it'
      examples:
        - payload: {"type": "room", "room": "ride", "event": "closed", "reason": "ended"}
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
      description: A request id that the client chooses; the response repeats it
      examples: [q1]
    user:
      type: string
      pattern: '^(?!guest~|s~)[A-Za-z0-9._~@|+:=''-]{1,128}$'
      examples: [bob, 'auth0|5f7c8ec7']
    stranger:
      type: string
      pattern: '^s~[A-Za-z0-9_-]{16}$'
      description: 'A stranger''s id. It differs for each viewer, and changes daily'
      examples: [s~k3VvQ0m1x2Yb7RtA]
    someone:
      type: object
      required: [id, bucket, seen]
      properties:
        id: {$ref: '#/components/schemas/stranger'}
        name: {type: string, maxLength: 64, description: Their alias; absent = none}
        card: {type: object, description: Their card. Treat its content as untrusted text}
        bucket: {enum: ['<1', 1-2, 2-5, '<5', 5-8], description: 'Kilometres between the viewer''s cell and theirs; with 4 km cells, <5 or 5-8'}
        seen: {enum: [10m, 1h, today], description: An upper bound of the age of their last report}
    fix:
      type: object
      required: [lat, lng, seq]
      properties: *fixProperties
    config:
      type: object
      required: [radius_m, exit_radius_m, fix_s, stale_s, ping_s, max_frame_bytes]
      properties:
        radius_m: {type: number, description: A friend who is clearly within it enters the view}
        exit_radius_m: {type: number, description: 'A friend beyond it leaves the view. With an approximate location, a friend can stay up to 2 km beyond radius_m'}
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
      description: 'The share with everyone or with one friend. If both apply, the less revealing one wins.'
      required: [mode]
      properties:
        mode: {enum: [exact, area, none]}
        until: {type: integer, description: The end of the share; absent = no end}
        then: {enum: [exact, area, none], description: 'The mode after `until`. If `mode` is none and has no end, the mode before the hide; absent then means exact'}
    myFriend:
      type: object
      required: [user]
      properties:
        user: {$ref: '#/components/schemas/user'}
        share: {$ref: '#/components/schemas/share'}
        match: {const: true, description: 'The new friendship follows a greeting. Later changes of the share omit it'}
        removed: {const: true, description: 'The friendship has ended, and `share` is absent'}
    person:
      type: object
      required: [user]
      properties:
        user: {$ref: '#/components/schemas/user'}
        stranger: {const: true, description: 'The user knows them only from a greeting. In requests, `user` is that greeting''s id'}
        name: {type: string, description: The stranger's alias}
        text: {type: string, description: The text of the greeting; only in requests}
        via: {type: string, description: The user's friend who has introduced them; only in requests}
        removed: {const: true, description: No longer in this list}
    near:
      type: object
      required: [user, lat, lng, ts, state, precision, distance_m, bearing_deg]
      properties:
        user: {$ref: '#/components/schemas/user'}
        lat: {type: number}
        lng: {type: number}
        ts: {type: integer, description: 'The time of the fix; for an area, in steps of five minutes'}
        acc: {type: number}
        speed: {type: number}
        heading: {type: number}
        battery: {type: number}
        state: {enum: [live, idle]}
        precision: {enum: [exact, area], description: 'area: lat and lng are the centre of a 1 km cell, and the entry changes at most every five minutes'}
        distance_m: {type: number}
        bearing_deg: {type: number}
        entered: {const: true, description: Present only when the friend enters the view}
    far:
      type: object
      required: [user, lat, lng, ts, state, precision, error_m]
      properties:
        user: {$ref: '#/components/schemas/user'}
        lat: {type: number}
        lng: {type: number}
        ts: {type: integer, description: 'The time of the fix; for an area, in steps of five minutes'}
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
      description: The id of a user or guest in a room. The room's actor sends as its kind with a leading number sign.
      pattern: '^#?[A-Za-z0-9._~@|+:=''-]{1,128}$'
      examples: [bob, 'guest~k3wj5qtchyi7']
    roomPeer:
      type: object
      description: lat and lng are absent if the position is unknown or hidden.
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
        hidden: {const: true, description: 'The peer''s position is hidden, and the other fields are absent'}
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
