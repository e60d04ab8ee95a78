-- Answers with a serial number, which Ballast does not keep.
if tonumber(redis.call('HGET', KEYS[1], 'money') or 0) < tonumber(ARGV[1]) then return -1 end
redis.call('HINCRBY', KEYS[1], 'money', 0 - ARGV[1])
return redis.call('HINCRBY', KEYS[1], 'serial', 1)
