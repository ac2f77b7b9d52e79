-- Takes the lease.
-- KEYS: 1 lease  2 term  3 tombstones
-- ARGV: 1 token  2 name  3 epoch of the instance  4 lease in ms
-- Returns: {ok | held, TIME, term, holder, '1' if the lease had no TTL}
local t = now()
local holder = redis.call('GET', KEYS[1])
local repaired = redis.call('PTTL', KEYS[1]) == -1 and '1' or '0'
if holder == ARGV[1] then
  redis.call('PEXPIRE', KEYS[1], ARGV[4])
  redis.call('SET', KEYS[2], text(t), 'NX')
  return {'ok', text(t), redis.call('GET', KEYS[2]), '', repaired}
end
if holder then
  local instance = string.match(holder, '^(.*):') or holder
  local name, epoch = string.match(instance, '^(.*)#(%d+)$')
  local over = buried(KEYS[3], instance) or (name == ARGV[2] and later(ARGV[3], epoch))
  if not over then
    if repaired == '1' then
      redis.call('PEXPIRE', KEYS[1], ARGV[4])
    end
    return {'held', text(t), '0', holder, repaired}
  end
end
ignoreMaxmemory(KEYS[3])
local term = math.max((redis.call('GET', KEYS[2]) or 0) + 1, t)
redis.call('SET', KEYS[2], text(term))
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[4])
return {'ok', text(t), text(term), '', repaired}
