-- Keys in every encoding of Redis, with every form of a packed element. Each file beside this one is what that release of
-- Redis saved after: redis-cli --eval keys.lua && redis-cli --rdb FILE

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

redis.call('mset', '', 'empty', 'text', string.rep('compress me ', 50), 'int:8', -99, 'int:16', -9999, 'int:32', -99999)
for _, key in ipairs({ 'text', 'hash:packed', 'list', 'set:16', 'zset:wide', 'stream' }) do
  redis.call('pexpireat', key, '4102444850000')
end
redis.call('select', 5)
redis.call('set', 'other', '\0\255')
redis.call('rpush', 'list', 'other')
