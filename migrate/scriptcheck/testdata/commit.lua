-- Keeps ARGV[1] of what was set aside, and gives the rest back.
local reserved = tonumber(redis.call('GET', KEYS[2]))
if not reserved then return 0 end
if reserved < tonumber(ARGV[1]) then return -1 end
redis.call('DEL', KEYS[2])
return redis.call('INCRBY', KEYS[1], reserved - ARGV[1])
