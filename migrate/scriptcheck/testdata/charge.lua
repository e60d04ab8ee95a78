-- Takes ARGV[1] if there is enough.
local stored = redis.call('GET', KEYS[1])
if not stored then return false end
local had = tonumber(stored)
if had < tonumber(ARGV[1]) then return {0, had} end
return {1, redis.call('DECRBY', KEYS[1], ARGV[1]), had}
