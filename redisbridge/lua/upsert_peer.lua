-- Puts a peer into a room. What the peer, and the guest, had before goes first.
-- KEYS: 1 registry of the name  2 tombstones  3 room
--       4 peers of the room  5 guests  6 guests' state  7 index of the caller's peers
--       8 index of the peers of whoever owns the peer's row  9 of whoever owns the guest's peer
-- ARGV: 1 instance  2 epoch  3 boot  4 room  5 peer  6 guest  7 version  8 data
--       9 expected owner of the peer's row or ''  10 of the guest's peer or ''  11 epoch of the room that is meant
-- Returns: {ok | fenced | gone | changed, TIME, and if fenced the epoch of another process or 0}, or {again, TIME, owner, owner}: expect those
local t = text(now())
local code, other = refused(KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3])
if code then
  return {code, t, other}
end
local made = redis.call('HGET', KEYS[3], 'made')
if not made or later(made, ARGV[11]) then
  return {'gone', t}
end
local peer, guest, version = ARGV[5], ARGV[6], ARGV[7]
local row = redis.call('HGET', KEYS[4], peer)
local rowGuest, rowOwner
if row then
  local v, g, o = stamp(row)
  if later(v, version) or (v == version and g ~= guest) then
    return {'changed', t}
  end
  rowGuest, rowOwner = g, o
end
local before = redis.call('HGET', KEYS[5], guest)
local beforeRow = before and redis.call('HGET', KEYS[4], before)
local beforeOwner
if beforeRow then
  local v, _, o = stamp(beforeRow)
  if later(v, version) or (v == version and before ~= peer) then
    return {'changed', t}
  end
  beforeOwner = before ~= peer and o
end
if (row and rowOwner ~= ARGV[9]) or (beforeOwner and beforeOwner ~= ARGV[10]) then
  return {'again', t, rowOwner or '', beforeOwner or ''}
end
ignoreMaxmemory(KEYS[2])
-- What the guest had goes first; then what stood under this peer.
if beforeOwner then
  redis.call('HDEL', KEYS[4], before)
  redis.call('SREM', KEYS[9], ARGV[4] .. '/' .. before)
end
if row then
  redis.call('SREM', KEYS[8], ARGV[4] .. '/' .. peer)
  if rowGuest ~= guest and redis.call('HGET', KEYS[5], rowGuest) == peer then
    redis.call('HDEL', KEYS[5], rowGuest)
    redis.call('HDEL', KEYS[6], rowGuest)
  end
end
redis.call('HSET', KEYS[4], peer, version .. ' ' .. guest .. ' ' .. ARGV[1])
redis.call('HSET', KEYS[5], guest, peer)
redis.call('HSET', KEYS[6], guest, ARGV[8])
redis.call('SADD', KEYS[7], ARGV[4] .. '/' .. peer)
return {'ok', t}
