-- Adds ARGV[1] to what was used today, this week and this month. Returns whether the hash exists.
if redis.call('EXISTS', KEYS[1]) == 0 then return 0 end
for _, field in ipairs({'day', 'week', 'month'}) do
  redis.call('HINCRBYFLOAT', KEYS[1], field, ARGV[1])
end
return 1
