-- Says that an instance lives.
-- KEYS: 1 registry of the name  2 tombstones  3 instances  4 heartbeat  5 marker
-- ARGV: 1 instance  2 epoch  3 boot  4 '1' if draining  5 marker  6 TTL of the heartbeat in ms
-- Returns: {ok | fenced | gone, TIME, marker or '', seq, epoch of another process or 0}
local t = now()
local code, detail = refused(KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3])
if code then
  return {code, text(t), redis.call('GET', KEYS[5]) or '', '0', detail}
end
ignoreMaxmemory(KEYS[2])
if detail ~= 'left' then
  redis.call('HSET', KEYS[1], 'state', ARGV[4] == '1' and 'draining' or 'live')
end
local seq = redis.call('HINCRBY', KEYS[1], 'seq', 1)
redis.call('ZADD', KEYS[3], text(t), ARGV[1])
redis.call('SET', KEYS[4], ARGV[3], 'PX', ARGV[6])
if ARGV[5] ~= '' then
  redis.call('SET', KEYS[5], ARGV[5], 'NX')
end
return {'ok', text(t), redis.call('GET', KEYS[5]) or '', text(seq), '0'}
