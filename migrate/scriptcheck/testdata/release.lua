-- Gives back what was set aside.
local reserved = redis.call('GETDEL', KEYS[2])
if not reserved then return 0 end
redis.call('INCRBY', KEYS[1], reserved)
return 1
