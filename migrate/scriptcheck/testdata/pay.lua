-- Moves ARGV[3] between two fields of one hash.
local both = redis.call('HMGET', 'bank', ARGV[1], ARGV[2])
if not both[1] then return -2 end
if not both[2] then return -3 end
local left, reached = both[1] - ARGV[3], both[2] + ARGV[3]
if left < 0 then return -1 end
redis.call('HSET', 'bank', ARGV[1], left, ARGV[2], reached)
return {left, reached}
