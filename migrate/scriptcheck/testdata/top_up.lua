-- Credits each payment once, and counts the payments.
if redis.call('SADD', KEYS[2], ARGV[2]) == 0 then return -1 end
redis.call('INCR', 'top-ups')
return redis.call('INCRBY', KEYS[1], ARGV[1])
