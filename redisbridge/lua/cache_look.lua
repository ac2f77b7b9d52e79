-- Says which dataset a cache server has, its term (standby.go), and when it may last
-- have gone back in time (cache_rollback.go). It always writes, so that a server that
-- takes no writes answers with an error.
-- KEYS[1] cache:shard
-- ARGV[1] a name for the dataset, if it has none yet
-- ARGV[2] the term that the caller knows, 0 or more
-- ARGV[3] the run id of the server, '' = unknown
-- ARGV[4] the number of the caller's last look, 0 = none
-- Returns {marker, term, number of this look, TIME of the rollback in ms or 0, TIME in ms}.
local function text(n)
	return string.format('%.0f', n)
end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)

local stored = redis.call('HMGET', KEYS[1], 'marker', 'term', 'served', 'run', 'looked', 'rollback')
local marker = stored[1] or ARGV[1]
local term = math.max(tonumber(stored[2] or '0') or 0, tonumber(ARGV[2]))
-- The term at the last look; nodes of release 0.12 raise the term without this script.
local served = tonumber(stored[3] or '') or term
local run = stored[4] or ''
local looked = tonumber(stored[5] or '0') or 0
local rollback = tonumber(stored[6] or '0') or 0

local wasStandby = term > served
local anotherProcess = run ~= '' and ARGV[3] ~= '' and run ~= ARGV[3]
local lostALook = looked < tonumber(ARGV[4])
local hadData = stored[1] ~= false
if hadData and (wasStandby or anotherProcess or lostALook) then
	rollback = math.max(now, rollback + 1)
end
if ARGV[3] ~= '' then
	run = ARGV[3]
end
-- Following the clock puts it above the numbers that other nodes have seen before a rollback.
looked = math.max(now, looked + 1, tonumber(ARGV[4]))

redis.call('HSET', KEYS[1], 'marker', marker, 'term', text(term), 'served', text(term), 'run', run,
	'looked', text(looked), 'rollback', text(rollback))
return {marker, text(term), text(looked), text(rollback), text(now)}
