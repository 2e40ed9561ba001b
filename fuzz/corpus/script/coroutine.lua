pcall(function() local c = coroutine.create(function(a) return coroutine.yield(a + 1) * 2 end) return {{coroutine.resume(c, 1)}, coroutine.status(c), {coroutine.resume(c, 5)}, {coroutine.resume(c)}} end)
pcall(function() local f = coroutine.wrap(function() for i = 1, 3 do coroutine.yield(redis.call('INCR', KEYS[1])) end end) return {f(), f(), f()} end)
pcall(function() return {pcall(function() coroutine.wrap(function() error('inside') end)() end)} end)
pcall(function() coroutine.yield() end)
