-- What only newer releases have. A file like newer-redis-8.8.rdb is what that release saved after:
-- redis-cli --eval newer.lua && redis-cli SAVE

for size, value in pairs({ packed = 'x', wide = string.rep('x', 65) }) do
  for name, milliseconds in pairs({ expiring = '3000000000000', expired = '5000' }) do
    redis.call('hset', name .. ':' .. size, 'stays', 1, 'goes', value)
    redis.call('hpexpire', name .. ':' .. size, milliseconds, 'FIELDS', 1, 'goes')
  end
end

-- Valkey has none of the commands that may fail.
redis.pcall('arset', 'array', 0, 'a', 1, 3.5, 'a string that is not small')
redis.pcall('arinsert', 'array:inserted', 'a')
redis.pcall('xadd', 'producers', 'IDMP', 'producer', 'id', '*', 'a', 'b')
redis.call('xadd', 'released', '1-1', 'a', 'b')
redis.call('xgroup', 'create', 'released', 'group', 0)
redis.call('xreadgroup', 'GROUP', 'group', 'reader', 'STREAMS', 'released', '>')
redis.pcall('xnack', 'released', 'group', 'FAIL', 'IDS', 1, '1-1')
