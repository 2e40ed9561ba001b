pcall(function() return {redis.sha1hex(''), redis.sha1hex('abc'), redis.sha1hex(12)} end)
pcall(function() return redis.sha1hex() end)
pcall(function() return {redis.LOG_DEBUG, redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING, redis.log(redis.LOG_DEBUG, 'text')} end)
pcall(function() return redis.log(9, 'text') end)
