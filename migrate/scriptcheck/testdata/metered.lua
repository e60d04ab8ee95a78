-- Takes from a balance by SET, and adds as much to a counter of usage by INCRBY.
local left = (redis.call('GET', KEYS[1]) or 0) - ARGV[1]
if left < 0 then return -1 end
redis.call('INCRBY', KEYS[2], ARGV[1])
redis.call('SET', KEYS[1], left)
return left
