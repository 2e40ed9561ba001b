-- Keys in every encoding of Redis, with every form of a packed element. A file like redis-7.2.rdb is what that release
-- saved after: redis-cli --eval keys.lua && redis-cli SAVE

local short = { '', 'a', '\0\255\r\n', '007', '-0', '1.5', '0', '12', '13', '127', '128', '-1', '-128', '4095', '-4096',
  '4096', '32767', '-32769', '8388607', '-8388609', '2147483647', '-2147483649', '9223372036854775807', '-9223372036854775808' }
local scores = { '0', '-1', '0.1', '-2.5e-300', '1e21', '3.0000000000000004', 'inf', '-inf', '4503599627370497' }
local long = string.rep('x', 65)

for n, word in ipairs(short) do
  for _, size in ipairs({ 'packed', 'wide' }) do
    redis.call('hset', 'hash:' .. size, word, short[#short + 1 - n])
    redis.call('sadd', 'set:' .. size, word)
    redis.call('zadd', 'zset:' .. size, scores[n % #scores + 1], word)
  end
  redis.call('rpush', 'list', word)
  -- Entries with the fields of the first one, and with others. Sequence numbers also fall.
  redis.call('xadd', 'stream', n .. '-' .. (9 - n % 4), n % 3 == 0 and word or 'field', word, 'n', n)
end

-- One long member ends the packed encoding.
redis.call('hset', 'hash:wide', long, long)
redis.call('sadd', 'set:wide', long)
redis.call('zadd', 'zset:wide', 1, long)
for _, len in ipairs({ 63, 64, 125, 126, 300, 4096, 16377, 16378, 16384 }) do
  redis.call('rpush', 'list', string.rep('x', len), len)
  redis.call('xadd', 'stream:long', len, 'text', string.rep('x', len), 'len', len)
end
redis.call('sadd', 'set:16', 1, -2, 32767)
redis.call('sadd', 'set:32', 1, -2, 32768)
redis.call('sadd', 'set:64', 1, -2, '-9223372036854775808')

redis.call('xdel', 'stream', '2-7', '24-9')
redis.call('xadd', 'stream:empty', 'MAXLEN', 0, '5-5', 'a', 'b')
redis.call('xadd', 'stream:groups', '1-1', 'a', 'b')
redis.call('xadd', 'stream:groups', '18446744073709551615-18446744073709551615', 'a', 'b')
redis.call('xgroup', 'create', 'stream:groups', 'group', 0)
redis.call('xreadgroup', 'GROUP', 'group', 'reader', 'STREAMS', 'stream:groups', '>')
redis.call('xgroup', 'create', 'stream:new', 'group', '$', 'MKSTREAM')

-- Pending entries of two consumers. Some are trimmed, and in one stream some are deleted.
for _, key in ipairs({ 'stream:trimmed', 'stream:deleted' }) do
  for n = 1, 8 do redis.call('xadd', key, n * 70000, 'job', n) end
  redis.call('xgroup', 'create', key, 'workers', 0)
  redis.call('xgroup', 'create', key, 'late', '$')
  redis.call('xgroup', 'createconsumer', key, 'workers', 'idle')
  redis.call('xreadgroup', 'GROUP', 'workers', 'first', 'COUNT', 7, 'STREAMS', key, '>')
  redis.call('xack', key, 'workers', 210000)
  redis.call('xclaim', key, 'workers', '\0\255', 0, 140000, 280000, 'TIME', '1500000050000', 'RETRYCOUNT', 300)
  redis.call('xtrim', key, 'MAXLEN', 6)
end
redis.call('xdel', 'stream:deleted', 350000, 490000, 560000)

redis.call('pfadd', 'hll:sparse', 'a', 'b', 'c')
for n = 1, 2000 do redis.call('pfadd', 'hll:dense', n) end

-- From Redis 7.4 and Valkey 9 on, this changes the encoding.
for _, key in ipairs({ 'hash:packed', 'hash:wide' }) do
  redis.call('copy', key, key .. ':persisted')
  redis.pcall('hexpire', key .. ':persisted', 1000, 'FIELDS', 1, 'a')
  redis.pcall('hpersist', key .. ':persisted', 'FIELDS', 1, 'a')
end

redis.call('mset', '', 'empty', 'text', string.rep('compress me ', 50), 'int:8', -99, 'int:16', -9999, 'int:32', -99999)
for _, key in ipairs({ 'text', 'hash:packed', 'list', 'set:16', 'zset:wide', 'stream' }) do
  redis.call('pexpireat', key, '4102444850000')
end
redis.call('select', 5)
redis.call('set', 'other', '\0\255')
redis.call('rpush', 'list', 'other')
