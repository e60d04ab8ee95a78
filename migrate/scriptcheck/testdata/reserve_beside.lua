-- Leaves the total as it is, and counts beside it what is set aside.
if redis.call('EXISTS', KEYS[2]) == 1 then return -1 end
local left = (redis.call('HGET', KEYS[1], 'total') or 0) - (redis.call('HGET', KEYS[1], 'held') or 0) - ARGV[1]
if left < 0 then return -2 end
redis.call('HINCRBY', KEYS[1], 'held', ARGV[1])
redis.call('SET', KEYS[2], ARGV[1])
return left
