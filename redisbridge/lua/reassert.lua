-- Registers an instance again whose entry was lost.
-- KEYS: 1 registry of the name  2 tombstones  3 instances  4 heartbeat  5 marker  6 greatest epoch
-- ARGV: 1 instance  2 epoch  3 boot  4 '1' if draining  5 TTL of the heartbeat in ms
--       6 TIME of the last acknowledged beat  7 window in ms  8 public  9 link  10 gossip
-- Returns: {ok | fenced, TIME, marker or '', epoch of another process or 0}
local t = now()
local marker = redis.call('GET', KEYS[5]) or ''
local code, detail = refused(KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3])
if code == 'fenced' then
  return {code, text(t), marker, detail}
end
if t - ARGV[6] >= tonumber(ARGV[7]) then
  return {'fenced', text(t), marker, '0'}
end
ignoreMaxmemory(KEYS[2])
local state = ARGV[4] == '1' and 'draining' or 'live'
if detail == 'left' then
  state = 'left'
end
if code then
  redis.call('UNLINK', KEYS[1]) -- of an earlier epoch
end
redis.call('HSET', KEYS[1], 'epoch', ARGV[2], 'boot', ARGV[3], 'state', state,
  'public', ARGV[8], 'link', ARGV[9], 'gossip', ARGV[10])
redis.call('HINCRBY', KEYS[1], 'seq', code and 0 or 1)
if later(ARGV[2], redis.call('GET', KEYS[6]) or '0') then
  redis.call('SET', KEYS[6], ARGV[2])
end
redis.call('ZADD', KEYS[3], text(t), ARGV[1])
redis.call('SET', KEYS[4], ARGV[3], 'PX', ARGV[5])
return {'ok', text(t), marker, '0'}
